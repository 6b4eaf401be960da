import { expect, it } from 'vitest';
import { keptSeals } from '../../../src/node/results/index.js';
import { rmSync } from '../../../src/system/files.js';
import { TableCluster } from '../bank/table-cluster.js';

function epochsAt(cluster: TableCluster, bank: string): number[] {
  const node = cluster.node(bank);
  return node.computer.operate(() => keptSeals.epochs(node.path('results')));
}

/** Returns four banks that have sealed epoch 0, of which d is down. */
async function withoutD(): Promise<TableCluster> {
  const cluster = new TableCluster({ config: { epochs: { gatherMs: 1000 } } });
  await cluster.start();
  await cluster.seal(0);
  cluster.kill('d');
  return cluster;
}

/** Starts a bank with its results and without its state folder, as after `node restore`. */
async function restoreWithoutState(cluster: TableCluster, bank: string): Promise<void> {
  const node = cluster.node(bank);
  node.replaceDisk(node.backUp());
  node.computer.operate(() => rmSync(node.path('state'), { recursive: true }));
  await node.start();
}

it.each([
  [1, [0, 1]],
  [3, [0, 1, 2, 3]],
])('a bank that is down up to epoch %i and during a change has %j', async (last, epochs) => {
  const cluster = await withoutD();
  for (let epoch = 1; epoch <= last; epoch++) await cluster.seal(epoch, 'abc');
  await cluster.change('abc', { rotate: ['a'] });
  await cluster.scheduler.advance(20_000);

  await cluster.start('d');
  await cluster.until('d', () => cluster.about('d', last));
  expect(epochsAt(cluster, 'd')).toEqual(epochs);
  expect(cluster.about('d', last)).toMatchObject({
    state: 'complete',
    isFetched: true,
    notCompared: [{ bank: 'd', cause: 'left-out' }],
  });
  const seal = `results/00000${last}/seal.json`;
  expect(cluster.json('d', seal)).toEqual(cluster.json('a', seal));
});

it('a former member that rejoins gets no seal of its first membership, even after a restore', async () => {
  const cluster = await withoutD();
  await cluster.change('abc', { remove: ['d'] });
  await cluster.seal(1, 'abc');
  await cluster.change('abc', { add: ['d'] });
  const d = cluster.node('d');
  d.replaceDisk();
  d.statedLog = 'init';
  d.write('keystore.json', { crypto: cluster.generations.at(-1)!.keyNames.get('d') });
  d.copyReconfigurations(cluster.node('a'));
  await cluster.start('d');
  await cluster.seal(2);
  expect(epochsAt(cluster, 'd')).toEqual([2]);

  await restoreWithoutState(cluster, 'd');
  await cluster.scheduler.advance(5000);
  expect(epochsAt(cluster, 'd')).toEqual([2]);
  expect((await d.handle!.results().next()).value).toMatchObject({ epoch: 2 });
});

it('a restored bank still gets the seal that it missed before a change', async () => {
  const cluster = await withoutD();
  await cluster.seal(1, 'abc');
  await cluster.change('abc', {});
  cluster.node('d').copyReconfigurations(cluster.node('a'));
  await restoreWithoutState(cluster, 'd');
  await cluster.until('d', () => cluster.about('d', 1));
  expect(epochsAt(cluster, 'd')).toEqual([0, 1]);
});

it('the request of a restored bank names no epoch whose result it has', async () => {
  const cluster = await withoutD();
  cluster.kill();
  await restoreWithoutState(cluster, 'd');
  expect(await cluster.node('d').handle!.requestEpoch()).toBe(1);
});

it('--until succeeds for the epochs before a change that the bank has missed', async () => {
  const cluster = await withoutD();
  for (const epoch of [1, 2]) await cluster.seal(epoch, 'abc');
  await cluster.change('abc', {});
  cluster.node('d').copyReconfigurations(cluster.node('a'));
  const outcomes = [];
  for (const until of [1, 2, 0]) {
    const bank = await cluster.node('d').start({ until });
    await bank.closed;
    outcomes.push(await cluster.node('d').outcome);
  }
  expect([epochsAt(cluster, 'd'), outcomes]).toEqual([
    [0, 1, 2],
    [true, true, true],
  ]);
});

it('a member gets the last seal before each of two changes, and a new bank gets neither', async () => {
  const cluster = await withoutD();
  await cluster.seal(1, 'abc');
  await cluster.change('abc', {});
  await cluster.seal(2, 'abc');
  await cluster.change('abc', { add: ['e'] });

  for (const bank of 'de') cluster.node(bank).copyReconfigurations(cluster.node('a'));
  await cluster.start('de');
  await cluster.seal(3, 'abcde');
  expect(epochsAt(cluster, 'd')).toEqual([0, 1, 2, 3]);
  expect(epochsAt(cluster, 'e')).toEqual([3]);
});
