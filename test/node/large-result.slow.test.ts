import { expect, it } from 'vitest';
import { compareBytes } from '../../src/crypto/encoding/bytes.js';
import { memoryBases } from '../../src/data/base/base-store.js';
import { openBaseStore } from '../../src/host/storage/base-store.js';
import { basesPath } from '../../src/node/storage/store.js';
import { timeSource } from '../../src/system/time.js';
import { range, recordOf, SHARED, Table } from '../data/base/base-fixture.js';
import { sampleDataset } from '../protocol/fixtures/network.js';
import { allBut, DELTA, STORE, WatchedCluster } from './watched-cluster.js';

/** This many rows take two transactions. */
const ROWS = 17_000;
const LARGE = sampleDataset({}, ROWS);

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

/** Returns the number of rows in the latest base of bank 0. */
function storedRows(cluster: WatchedCluster): number {
  const node = cluster.node(0);
  return node.computer.operate(() => {
    const bases = openBaseStore(basesPath(node.path(STORE)), cluster.manifest, { readOnly: true });
    const { length } = [...bases.latest.rows()];
    bases.close();
    return length;
  });
}

it('closing a node interrupts its first base, which it writes after a restart', async () => {
  await using cluster = await new WatchedCluster({ size: 1 }).start([0]);
  const node = cluster.node(0);
  cluster.recordsOf = () => LARGE;
  // Computing takes no simulated time, so the pauses are lengthened to let the service act in one.
  const { process } = node.computer;
  const time = process.enter(timeSource);
  cluster.onOutput = (_, { type }) => {
    if (type === 'view') {
      process.substitute(timeSource, { ...time, defer: (callback) => process.after(DELTA / 10, callback) });
      void node.handle!.close();
    }
    // The first request to close waits for the epoch, and this one ends that wait.
    if (type === 'reconcile-by-rules') void node.handle!.close({ force: true });
  };
  await cluster.request(0, [0]);
  await cluster.until(() => !node.isRunning);
  expect([node.handle!.status().state, storedRows(cluster)]).toEqual(['closed', 0]);

  cluster.onOutput = () => {};
  await cluster.start([0]);
  const [sealed] = await cluster.sealed(0, [0]);
  expect(sealed!.outcome!.base.summary.rows).toBe(ROWS);
});

it('a node that is killed between two transactions of its first base seals after its restart', async () => {
  await using cluster = new WatchedCluster();
  const node = cluster.node(0);
  // With one bank down, the others can neither leave the killed one out nor seal without it.
  const banks = allBut(3);
  const own = sampleDataset({ 0: 7 }, ROWS);
  cluster.recordsOf = (bank) => (bank === 0 ? own : LARGE);
  let isComputing = false;
  let commits = 0;
  cluster.onOutput = (bank, { type }) => {
    isComputing ||= bank === 0 && type === 'reconcile-by-rules';
  };
  node.computer.onDiskChange = (path, operation) => {
    const isCommit = isComputing && path === basesPath(node.path(STORE)) && operation === 'write';
    if (isCommit && ++commits === 2) node.computer.crash('kill');
  };
  await cluster.start(banks);
  await cluster.request(0, banks);
  await cluster.until(() => !node.isRunning);
  expect([commits, storedRows(cluster)]).toEqual([2, 0]);

  await cluster.start([0]);
  const sealed = await cluster.sealed(0, banks);
  for (const { seal } of sealed) expect(seal.root).toEqual(sealed[0]!.seal.root);
  expect([storedRows(cluster), cluster.proven()]).toEqual([ROWS, []]);
  expect([...cluster.outputs(0, 'amnesia'), ...cluster.logged(0, 'epoch left to the others')]).toEqual([]);
});
