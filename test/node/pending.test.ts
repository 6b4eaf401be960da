import { expect, it } from 'vitest';
import { genesisChain } from '../../src/consortium/manifest/chain.js';
import { sampleDataset } from '../protocol/fixtures/network.js';
import { allBut, DELTA, WatchedCluster } from './watched-cluster.js';

it('a node begins no epoch that its host did not ask for', async () => {
  await using cluster = new WatchedCluster();
  const [absent, leader, self] = genesisChain(cluster.manifest).schedule as [number, number, number];
  // A draft has the banks' signatures only after view 0, so the first leader is absent.
  await cluster.start(allBut(absent));
  const node = cluster.node(self);
  const backup = node.backUp();
  await cluster.request(0, allBut(absent));
  const fromLeader = (type: string) =>
    cluster.sent.find(({ from, to, message }) => from === leader && to === self && message.type === type);
  await cluster.until(() => fromLeader('draft'));

  // Its disk comes back from a copy made before epoch 0, and its operator does not say so.
  node.replaceDisk(backup);
  node.statedLog = undefined;
  cluster.recordsOf = (bank) => sampleDataset({ [bank]: bank === self ? 99 : 7 });
  cluster.passes = ({ from, to }) => from !== self && to !== self;
  await cluster.start([self]);
  await cluster.until(() => cluster.logged(self, 'epoch begun').length === 2);
  cluster.deliver(fromLeader('new-view')!);
  cluster.deliver(fromLeader('draft')!);
  await cluster.until(() => cluster.outputs(self, 'amnesia').length > 0);

  // It recovers only after the others have sealed, so its run of epoch 0 is still waiting then.
  await cluster.start([absent]);
  await cluster.sealed(0, allBut(self));
  cluster.passes = () => true;
  await cluster.until(() => cluster.outputs(self, 'recovered').length > 0);
  await cluster.sealed(0, [self]);
  await cluster.scheduler.advance(10 * DELTA);
  expect(cluster.outputs(self, 'view').filter(({ epoch }) => epoch === 1)).toEqual([]);
});
