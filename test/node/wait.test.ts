import { beforeAll, describe, expect, it } from 'vitest';
import type { Manifest } from '../../src/consortium/manifest/manifest.js';
import { isConcordatError } from '../../src/crypto/encoding/error.js';
import { lingerMs, type WaitOptions } from '../../src/node/epochs/wait.js';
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

it('a node stays up for a message longer than a bank waits that learns that the epoch is sealed', () => {
  const { manifest } = fixture;
  expect(lingerMs(manifest)).toBe(58 * manifest.parameters.delta);
  const ten = { faults: 3, parameters: manifest.parameters };
  expect(lingerMs(ten as Manifest)).toBe(88 * manifest.parameters.delta);
});

describe('a wait for an epoch', () => {
  it('ends after its time when too few take part; the epoch goes on, and its seal comes when they do', async () => {
    const cluster = await opened();
    const { nodes, outputs } = cluster;
    let end: unknown;
    endOf(nodes[0]!.reconcile(datasetOf(0), { timeoutMs: 5000 })).then((it) => {
      end = it;
    });
    await cluster.run(() => end !== undefined);
    expect(end).toEqual({ code: 'NODE_WAIT_OVER', epoch: 0, by: 'timeout', began: true });
    expect(await endOf(nodes[0]!.reconcile(datasetOf(0)))).toEqual({ code: 'NODE_BUSY', epoch: 0 });
    expect((await cluster.epoch(datasetOf, [1, 2, 3])).length).toBe(3);
    await cluster.run(() => outputs[0]!.some(({ type }) => type === 'sealed'));
    expect(outputs[0]!.find(({ type }) => type === 'sealed')).toMatchObject({ epoch: 0 });
    // The node is no worse for it: all four seal the next epoch.
    expect((await cluster.epoch(datasetOf)).map(({ epoch }) => epoch)).toEqual([1, 1, 1, 1]);
  });

  it('ends when its signal is aborted, before it begins as well, and then nothing has begun', async () => {
    const cluster = await opened();
    const { nodes } = cluster;
    const late = new AbortController();
    const wait = endOf(nodes[0]!.reconcile(datasetOf(0), { signal: late.signal }));
    await cluster.settle();
    late.abort();
    expect(await wait).toEqual({ code: 'NODE_WAIT_OVER', epoch: 0, by: 'aborted', began: true });
    const early = await endOf(nodes[1]!.reconcile(datasetOf(1), { signal: AbortSignal.abort() }));
    expect(early).toEqual({ code: 'NODE_WAIT_OVER', epoch: 0, by: 'aborted', began: false });
    expect((await cluster.epoch(datasetOf, [1, 2, 3])).map(({ epoch }) => epoch)).toEqual([0, 0, 0]);
  });

  it('is none of an epoch that was sealed in time: an abort or a time that is over changes nothing then', async () => {
    const cluster = await opened();
    const control = new AbortController();
    const ends: unknown[] = [];
    for (const [bank, node] of cluster.nodes.entries())
      endOf(node!.reconcile(datasetOf(bank), { signal: control.signal, timeoutMs: 1_000_000 })).then((end) =>
        ends.push(end),
      );
    await cluster.run(() => ends.length === 4);
    control.abort();
    expect(ends).toEqual([0, 0, 0, 0]);
    expect((await cluster.epoch(datasetOf)).map(({ epoch }) => epoch)).toEqual([1, 1, 1, 1]);
  });

  it('has no time that is none', async () => {
    const cluster = await opened();
    for (const timeoutMs of [-1, Number.NaN, 2 ** 31, Number.POSITIVE_INFINITY, '5'])
      expect(await endOf(cluster.nodes[0]!.reconcile(datasetOf(0), { timeoutMs } as WaitOptions))).toEqual({
        code: 'NODE_WAIT_INVALID',
        timeoutMs,
      });
    expect((await cluster.epoch(datasetOf)).map(({ epoch }) => epoch)).toEqual([0, 0, 0, 0]);
  });
});
