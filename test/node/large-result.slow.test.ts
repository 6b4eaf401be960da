import { afterAll, expect, it } from 'vitest';
import { compareBytes } from '../../src/crypto/encoding/bytes.js';
import { memoryBases } from '../../src/data/base/base-store.js';
import { Folder } from '../cli/folder.js';
import { range, recordOf, SHARED, Table } from '../data/base/base-fixture.js';
import { consortium, sampleDataset } from '../protocol/fixtures/network.js';
import { Cluster } from './cluster.js';

/** This many rows take two transactions. */
const ROWS = 17_000;

const folder = new Folder();
afterAll(() => folder.remove());

it('a paused first base is invisible, and cannot damage one that was written during its pause', () => {
  const store = memoryBases(SHARED);
  const records = range(0, ROWS)
    .map((id) => recordOf(SHARED, id, 0))
    .sort((a, b) => compareBytes(a.keyDigest, b.keyDigest));
  const steps = store.empty.applyInSteps({ salt: new Uint8Array(32), records, removed: [], suspended: [] });
  expect(steps.next().done).toBe(false);
  expect(store.latest).toBe(store.empty);
  const other = new Table(store.empty).apply({ put: range(0, 100) });
  expect(() => steps.next()).toThrow('began another base');
  other.check();
});

it('closing a node interrupts its first base, which it writes after a restart', async () => {
  const cluster = new Cluster(await consortium(1, 0), () => ({ directory: folder.at('bank') }));
  const dataset = sampleDataset({}, ROWS);
  const failures: unknown[] = [];
  const node = await cluster.open(0, {
    log: 'new',
    onOutput: ({ type }) => type === 'reconcile-by-rules' && queueMicrotask(() => void node.close()),
    onFailure: (failure) => failures.push(failure),
  });
  await expect(Promise.all([node.reconcile(dataset), cluster.run()])).rejects.toMatchObject({
    code: 'NODE_CLOSED',
  });
  cluster.kill(0);
  const restarted = await cluster.open(0);
  expect([failures, restarted.node.bases.latest.summary.rows]).toEqual([[], 0]);
  const [sealed] = await cluster.epoch(() => dataset);
  expect(sealed!.outcome!.base.summary.rows).toBe(ROWS);
  await cluster.close();
});
