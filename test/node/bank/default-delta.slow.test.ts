import { expect, it } from 'vitest';
import { RECONCILING_DELTA_MS } from '../../../src/consortium/manifest/parameters.js';
import { ServedCluster } from './served-cluster.js';
import { BANKS } from './table-cluster.js';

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

it('the warning about a bank that a short Δ leaves out names Δ and gatherMs', async () => {
  const cluster = await sealWithSlowBank(500);
  expect(cluster.lastLine('a', 'not compared')!.advice).toMatch(/gatherMs" \(1000 ms\).* Δ \(500 ms\)/);
});

it.each([
  [9999, undefined],
  [10_000, expect.stringContaining('wait 50 seconds or more')],
])(
  'a log says what replacing its leader takes only from a Δ of ten seconds: %i ms',
  async (delta, reason) => {
    const cluster = new ServedCluster({ delta, machine: { kinds: { note: [1] }, execute: () => undefined } });
    await cluster.start('a');
    expect(cluster.lastLine('a', 'log failover slow')?.reason).toEqual(reason);
  },
);
