import { beforeAll, describe, expect, it } from 'vitest';
import type { Manifest } from '../../src/consortium/manifest/manifest.js';
import { isConcordatError } from '../../src/errors/error.js';
import { lingerMs } from '../../src/protocol/bank/sync/epoch-sync.js';
import { Disk } from '../host/storage/disk.js';
import { consortium, type Fixture, sampleDataset } from '../protocol/fixtures/network.js';
import { Cluster } from './cluster.js';

let fixture: Fixture;
beforeAll(async () => {
  fixture = await consortium(4, 1, { parameters: { statistics: 'none' } });
});

async function opened(): Promise<Cluster> {
  const disks = fixture.secrets.map(() => new Disk());
  const cluster = new Cluster(fixture, (bank) => ({ directory: '/bank', fileSystem: disks[bank]! }));
  return cluster.openAll();
}

/** The facts with which a wait ends, or the epoch that was sealed. */
const endOf = (wait: Promise<{ readonly epoch: number }>): Promise<unknown> =>
  wait.then(
    ({ epoch }) => epoch,
    (error) => (isConcordatError(error) ? error.detail : error),
  );
const datasetOf = (bank: number) => sampleDataset({ [bank]: 7 });

it('a node lingers after the seal for 58Δ with f = 1, and for 88Δ with f = 3', () => {
  const { manifest } = fixture;
  expect(lingerMs(manifest)).toBe(58 * manifest.parameters.delta);
  const ten = { faults: 3, parameters: manifest.parameters };
  expect(lingerMs(ten as Manifest)).toBe(88 * manifest.parameters.delta);
});

describe('a wait for an epoch', () => {
  it('continues while too few banks take part, and ends with the seal once enough do', async () => {
    const cluster = await opened();
    const node = cluster.nodes[0]!;
    const end = endOf(node.reconcile(datasetOf(0)));
    expect(await cluster.run(() => node.next.epoch > 0, 5000)).toBe(false);
    expect((await cluster.epoch(datasetOf, [1, 2, 3])).length).toBe(3);
    await cluster.run(() => node.next.epoch > 0);
    expect(await end).toBe(0);
    expect((await cluster.epoch(datasetOf)).map(({ epoch }) => epoch)).toEqual([1, 1, 1, 1]);
  });
});
