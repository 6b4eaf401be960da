import { describe, expect, it } from 'vitest';
import type { Manifest } from '../../src/consortium/manifest/manifest.js';
import { lingerMs } from '../../src/protocol/bank/sync/epoch-sync.js';
import { consortium } from '../protocol/fixtures/network.js';
import { allBut, DELTA, WatchedCluster } from './watched-cluster.js';

it('a node lingers after the seal for 58Δ with f = 1, and for 88Δ with f = 3', async () => {
  const { manifest } = await consortium(4, 1);
  expect(lingerMs(manifest)).toBe(58 * manifest.parameters.delta);
  const ten = { faults: 3, parameters: manifest.parameters };
  expect(lingerMs(ten as Manifest)).toBe(88 * manifest.parameters.delta);
});

describe('a wait for an epoch', () => {
  it('continues while too few banks take part, and ends with the seal once enough do', async () => {
    await using cluster = await new WatchedCluster().start();
    const bank = cluster.node(0).handle!;
    let hasEnded = false;
    const wait = bank.result(await bank.requestEpoch()).finally(() => {
      hasEnded = true;
    });
    expect(await cluster.within(5 * DELTA, () => hasEnded || bank.status().epoch > 0)).toBe(false);

    await cluster.seal(0, allBut(0));
    expect(await wait).toMatchObject({ epoch: 0, state: 'complete' });
    expect((await cluster.seal(1)).map(({ epoch }) => epoch)).toEqual([1, 1, 1, 1]);
  });
});
