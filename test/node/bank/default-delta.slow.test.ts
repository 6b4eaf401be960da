import { expect, it } from 'vitest';
import { RECONCILING_DELTA_MS } from '../../../src/consortium/manifest/parameters.js';
import { ServedCluster } from './served-cluster.js';
import { BANKS } from './table-cluster.js';

const SETTINGS = /gatherMs" \(1000 ms\).* Δ \(500 ms\)/;

/** Seals an epoch for which the export of bank d arrives eight seconds late. */
async function sealWithSlowBank(delta: number): Promise<ServedCluster> {
  const cluster = new ServedCluster({ delta, config: { epochs: {} } });
  await cluster.start();
  await cluster.request(0, 'abc');
  await cluster.scheduler.advance(8000);
  cluster.node('d').write('data.csv', cluster.node('a').read('data.csv')!);
  await cluster.until(BANKS, (bank) => cluster.about(bank, 0));
  return cluster;
}

it('the default Δ includes a bank that needs eight seconds longer', async () => {
  const cluster = await sealWithSlowBank(RECONCILING_DELTA_MS);
  expect(cluster.lastLine('a', 'epoch sealed')!.inputs).toEqual([...BANKS]);
});

it('a bank whose export is too late for a short Δ is told of Δ and gatherMs', async () => {
  const cluster = await sealWithSlowBank(500);
  expect(cluster.lastLine('d', 'not compared')!.advice).toMatch(SETTINGS);
  expect(cluster.lastLine('a', 'not compared')!.advice).toMatch(/^d could not offer its records/);
});

it('the warning about a bank whose link is too slow for a short Δ names Δ and gatherMs', async () => {
  const cluster = new ServedCluster({ delta: 500, config: { epochs: {} } });
  await cluster.start();
  await cluster.scheduler.advance(1000);
  cluster.network.setRate('d', { up: 1 });
  await cluster.request(0);
  await cluster.until('a', (bank) => cluster.about(bank, 0));
  expect(cluster.lastLine('a', 'not compared')!.advice).toMatch(SETTINGS);
});
