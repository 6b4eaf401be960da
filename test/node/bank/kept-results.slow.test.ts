import { expect, it, onTestFinished, vi } from 'vitest';
import { SqliteFile } from '../../../src/host/storage/sqlite-file.js';
import { readConfig } from '../../../src/node/service/config.js';
import { FileCalls } from '../../../src/testing/file-calls.js';
import { ServedCluster } from './served-cluster.js';
import { TableCluster } from './table-cluster.js';

const BANKS = 'ab';

type Counts = Record<string, number>;

/** Counts what all simulated nodes ask of their disks and databases. */
function countWork(): Counts {
  const counts = {
    listedNames: 0,
    filesOpened: 0,
    fileReads: 0,
    pathsProbed: 0,
    databaseKeys: 0,
    databaseReads: 0,
  };
  const count = (
    prototype: object,
    method: string,
    name: keyof typeof counts,
    size = (_result: unknown[]) => 1,
  ) => {
    const methods = prototype as Record<string, (...parameters: unknown[]) => unknown[]>;
    const original = methods[method]!;
    const spy = vi.spyOn(methods, method).mockImplementation(function (this: unknown, ...parameters) {
      const result = original.apply(this, parameters);
      counts[name] += size(result);
      return result;
    });
    onTestFinished(() => spy.mockRestore());
  };
  count(FileCalls.prototype, 'readdirSync', 'listedNames', (names) => names.length);
  count(FileCalls.prototype, 'openSync', 'filesOpened');
  count(FileCalls.prototype, 'readFileSync', 'filesOpened');
  count(FileCalls.prototype, 'readSync', 'fileReads');
  count(FileCalls.prototype, 'existsSync', 'pathsProbed');
  count(SqliteFile.prototype, 'keys', 'databaseKeys', (keys) => keys.length);
  count(SqliteFile.prototype, 'get', 'databaseReads');
  return counts;
}

/**
 * Restarts the nodes with a limit, and seals epochs in which a row and a break change. Meanwhile a program
 * follows the results, and Prometheus scrapes. Returns the least work of the last four epochs, since timers
 * tick more often in some.
 */
async function workOf(cluster: ServedCluster, counts: Counts, epochs: number, keepResults?: number) {
  for (const bank of BANKS)
    cluster.node(bank).write('node.json', { ...cluster.json(bank, 'node.json'), keepResults });
  await cluster.start(BANKS);
  const bank = cluster.node('a').handle!;
  const first = bank.status().epoch!;
  const results = bank.results({ after: first - 1 });
  const names = Object.keys(counts);
  const works: Counts[] = [];

  for (let epoch = first; epoch < first + epochs; epoch++) {
    for (const name of names) counts[name] = 0;
    const next = results.next();
    await cluster.sealRows([`1,${epoch}\n2,a${epoch}`, `1,${epoch}\n2,b${epoch}`]);
    await cluster.scheduler.advance(1000);
    expect([(await next).value!.epoch, (await bank.result()).epoch]).toEqual([epoch, epoch]);
    expect((await cluster.get('a', '/metrics')).body).toContain('concordat_ledger_readable 1');
    works.push({ ...counts });
  }
  return Object.fromEntries(
    names.map((name) => [name, Math.min(...works.slice(-4).map((work) => work[name]!))]),
  );
}

it.each([
  ['without a limit', undefined, undefined],
  ['while it prunes', 3, 27],
])('an epoch takes no more work if the node keeps more results, %s', async (_, lowLimit, highLimit) => {
  const cluster = new ServedCluster({ banks: BANKS });
  const counts = countWork();
  const few = await workOf(cluster, counts, 9, lowLimit);
  const many = await workOf(cluster, counts, 30, highLimit);

  // One more operation for each kept epoch, at even one of the banks, would add at least 24.
  for (const [name, count] of Object.entries(many)) expect(count - few[name]!, name).toBeLessThan(12);
  expect(Math.min(few.filesOpened!, few.databaseReads!)).toBeGreaterThan(0);
  expect(cluster.events.includes('results pruned')).toBe(lowLimit !== undefined);
});

/** Runs the nodes as nightly jobs up to an epoch, and returns the work of the last night, from start to end. */
async function workOfNight(cluster: TableCluster, counts: Counts, epoch: number, keepResults?: number) {
  for (const bank of BANKS)
    cluster.node(bank).write('node.json', { ...cluster.json(bank, 'node.json'), keepResults });
  for (const until of [epoch - 1, epoch]) {
    for (const name of Object.keys(counts)) counts[name] = 0;
    const handles = [];
    for (const bank of BANKS) handles.push(await cluster.node(bank).start({ until }));
    await Promise.all(handles.map(({ closed }) => closed));
  }
  return { ...counts };
}

it.each([
  ['without a limit', undefined, undefined],
  ['while it prunes', 3, 33],
])('a start and its first epoch only list the kept results once, %s', async (_, lowLimit, highLimit) => {
  const records = (bank: string, { epoch }: { epoch: number }) => [{ k: 1, v: `${bank}${epoch}` }];
  const cluster = new TableCluster({ banks: BANKS, records });
  const counts = countWork();
  const {
    listedNames: fewNames,
    databaseKeys: fewKeys,
    ...few
  } = await workOfNight(cluster, counts, 9, lowLimit);
  const {
    listedNames: manyNames,
    databaseKeys: manyKeys,
    ...many
  } = await workOfNight(cluster, counts, 39, highLimit);

  expect(manyNames! - fewNames!).toBeLessThanOrEqual(30 * BANKS.length);
  // Pruning also lists the versions of the breaks in one query. Each has two keys here.
  expect(manyKeys! - fewKeys!).toBeLessThanOrEqual(lowLimit ? 2 * 30 * BANKS.length : 0);
  // One more operation for each kept epoch, at even one of the banks, would add 30.
  for (const [name, count] of Object.entries(many)) expect(count - few[name]!, name).toBeLessThan(15);
  expect(cluster.about('a', 39).state).toBe('complete');
  expect(cluster.has('a', 'results/seals/000006')).toBe(lowLimit !== undefined);
});

it('a node has no limit on results or disclosure records unless its configuration sets one', () => {
  const value = { bank: 'a', keys: { keystore: 'keystore.json' } };
  const { keepResults, keepEpochs } = readConfig({ value, folder: '.' }).orThrow();
  expect([keepResults, keepEpochs]).toEqual([undefined, undefined]);
});

it('a node that sets no limit still issues receipts of its first epoch after 1,001 more', {
  tags: 'long',
}, async () => {
  const cluster = new TableCluster({ banks: 'a' });
  for (let epoch = 0; epoch <= 1001; epoch++) await cluster.sealRows([`1,${epoch}`]);
  await cluster.scheduler.advance(60_000);
  await expect(cluster.node('a').handle!.receipt({ epoch: 0, key: { k: 1 } })).resolves.toBeDefined();
  expect(cluster.events).not.toContain('results pruned');
});
