/** The epoch that `requestEpoch` names while another runs. */

import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { RecordReader } from '../../../src/node/records/record-reader.js';
import { BANKS, TableCluster } from '../bank/table-cluster.js';

const MINUTE_MS = 60_000;
type Row = { k: number; v: string };
const SEALED: Row[] = [0, 1, 2].map((k) => ({ k, v: 'old' }));
/** The table for which the banks have begun an epoch. It changes one row, and removes another. */
const READ: Row[] = [SEALED[0]!, { k: 1, v: 'read' }];

/** Returns four banks whose epoch 1 lost its links this long ago. `source` is what they would read now. */
async function interrupted(ms: number, options: { oprf?: { allowances: number[] } } = {}) {
  const source = { read: (): Row[] | Promise<Row[]> => SEALED, reads: 0 };
  const begun = new Set<string>();
  const cluster = new TableCluster({
    ...options,
    // The run does not time out within the hour.
    delta: 60_000,
    records: () => {
      source.reads++;
      return source.read();
    },
    onLog: (bank, _, event, { epoch }) => event === 'epoch begun' && epoch === 1 && begun.add(bank),
  });
  const request = () => Promise.all([...BANKS].map((bank) => cluster.node(bank).handle!.requestEpoch()));
  await cluster.start();
  await cluster.seal(0);
  await cluster.scheduler.advance(1000);

  source.read = () => READ;
  await request();
  while (begun.size < BANKS.length) await cluster.scheduler.advance(1);
  for (const one of BANKS)
    for (const other of BANKS) if (one < other) cluster.network.setCut(one, other, true);
  for (const { computer } of cluster.nodes.values()) computer.clockOffset += ms;
  source.reads = 0;
  expect(cluster.about('a', 1)).toBeNull();
  return { cluster, source, request };
}

const all = (epoch: number) => [...BANKS].map(() => epoch);

describe('a request', () => {
  it('gets the present books, although an epoch with those of 50 minutes ago is unfinished', async () => {
    const { cluster, source, request } = await interrupted(50 * MINUTE_MS);
    source.read = () => [{ k: 1, v: 'present' }];
    cluster.network.heal();
    const [epoch] = await request();
    const rows = [];
    for await (const { v } of (await cluster.node('a').handle!.result(epoch!)).rows!) rows.push(v);
    expect(rows).toEqual(['present']);
  });
});

describe('a request during an epoch', () => {
  it('joins it without a read if the last one is under a minute old', async () => {
    const { source, request } = await interrupted(50_000);
    source.read = () => SEALED;
    expect([await request(), source.reads]).toEqual([all(1), 0]);
  });

  it.each([
    ['shared', {}],
    ['private', { oprf: { allowances: [1000, 1000, 1000, 1000] } }],
  ])('joins it if one new read gives the same records, under the profile %s', async (_, options) => {
    const { source, request } = await interrupted(70_000, options);
    source.read = () => READ.toReversed();
    expect([await request(), await request(), source.reads]).toEqual([all(1), all(1), BANKS.length]);
  });

  it('joins it after a restart if the stored records are the present ones', async () => {
    const { cluster } = await interrupted(2 * MINUTE_MS);
    cluster.kill('a');
    await cluster.start('a');
    expect(await cluster.node('a').handle!.requestEpoch()).toBe(1);
  });

  it.each<[string, () => Row[] | Promise<Row[]>]>([
    ['a value has changed', () => READ.with(1, { k: 1, v: 'other' })],
    ['a change was undone', () => READ.with(1, SEALED[1]!)],
    ['a row was added', () => [...READ, { k: 3, v: 'new' }]],
    ['another row is the removed one', () => READ.with(0, SEALED[2]!)],
    ['the source fails', () => Promise.reject(new Error('down'))],
  ])('names the next one if %s', async (_, read) => {
    const { source, request } = await interrupted(70_000);
    source.read = read;
    expect(await request()).toEqual(all(2));
  });

  it('names the next one if the source hangs', async () => {
    const { cluster } = await interrupted(70_000);
    // Simulated time stands still during a call of `records`, so the hang is put before it.
    const reading = vi.spyOn(RecordReader.prototype, 'readPresent').mockReturnValue(new Promise(() => {}));
    onTestFinished(() => reading.mockRestore());
    cluster.kill('bcd');
    expect(await cluster.node('a').handle!.requestEpoch()).toBe(2);
  });

  it('names the next one after an hour, so that no bank whose records have changed waits alone', async () => {
    const { request } = await interrupted(61 * MINUTE_MS);
    expect(await request()).toEqual(all(2));
  });
});
