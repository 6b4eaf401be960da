import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { memoryBases } from '../../../src/data/base/base-store.js';
import { changesAgainstBase } from '../../../src/data/base/claims.js';
import { FedTable, type FedTableOptions } from '../../../src/node/records/fed-table.js';
import type { Feed } from '../../../src/node/records/feed.js';
import { ProgramFeed, type TableChange } from '../../../src/node/records/program-feed.js';
import { requestedRun } from '../../../src/protocol/bank/barrier/time.js';
import { datasetOf, schema, sealed, type Table, tableOf } from './tables.js';

const NOON = Date.UTC(2030, 0, 1, 12);
const CHECK_MS = 50_000;
beforeEach(() => void vi.useFakeTimers({ now: NOON + 30_000 }));
afterEach(() => void vi.useRealTimers());

function fed(options: Partial<FedTableOptions> = {}, other?: Feed) {
  const program = new ProgramFeed();
  const world = {
    source: { 1: 'a', 2: 'a' } as Table,
    base: memoryBases({ schema, oprf: null }).empty,
    errors: [] as unknown[],
    reads: 0,
    /** Holds up whole reads. */
    gate: Promise.resolve(),
    apply: (changes: TableChange[], watermark = Date.now()) =>
      program.apply(schema, changes, new Date(watermark)),
    read: async (run = requestedRun(Date.now()), signal = new AbortController().signal) =>
      tableOf((await table.read(run, world.base, signal)).claims),
  };
  const table = new FedTable(other ?? program, {
    schema,
    lateAfterMs: 1000,
    checkEveryMs: CHECK_MS,
    readWhole: async () => {
      world.reads++;
      await world.gate;
      return { claims: changesAgainstBase(world.base, datasetOf(world.source)) };
    },
    report: (error) => world.errors.push(error),
    ...options,
  });
  return Object.assign(world, { table });
}

const set = (k: number, v: string, at?: number) => ({
  upsert: { k, v },
  at: at === undefined ? at : new Date(at),
});

it('a scheduled run and its retries get the changes up to its time, and a requested run gets all', async () => {
  const bank = fed();
  bank.apply([
    set(1, 'b', NOON),
    set(1, 'c', NOON + 1),
    { remove: { k: 2 } },
    set(3, 'old'),
    set(3, 'new', NOON - 1),
  ]);
  expect(await bank.read(NOON)).toEqual({ 1: 'b', 2: 'a', 3: 'new' });
  expect(await bank.read(NOON + 1)).toEqual({ 1: 'b', 2: 'a', 3: 'new' });
  expect(await bank.read()).toEqual({ 1: 'c', 3: 'new' });
  expect(bank.reads).toBe(1);
});

it('keeps its own records when the other banks seal different ones', async () => {
  const bank = fed();
  bank.apply([]);
  await bank.read();
  bank.base = sealed(bank.base, datasetOf({ 1: 'theirs', 3: 'theirs' }));
  expect(await bank.read()).toEqual({ 1: 'a', 2: 'a' });
});

it('a dead feed is reported and gives no records, even after a watermark in the future', async () => {
  const bank = fed();
  bank.apply([], NOON + 3_600_000);
  await vi.advanceTimersByTimeAsync(30_000);
  const records = vi.fn();
  const reading = bank.read(NOON + 60_000).then(records);
  await vi.advanceTimersByTimeAsync(5000);
  expect(records).not.toHaveBeenCalled();
  expect(bank.errors).toMatchObject([{ code: 'FEED_LATE' }]);
  expect(bank.table.status.problem).toMatch(/late/);
  bank.apply([]);
  await reading;
  expect(bank.table.status.problem).toBeNull();
});

it.each<[string, () => number | null]>([
  ['never begins', () => null],
  ['falls silent', () => (Date.now() < NOON + 60_000 ? Date.now() : null)],
  ['repeats its watermark', () => NOON],
  ['stays two minutes behind', () => Date.now() - 120_000],
])('a feed that %s is reported once although no run waits, and recovers', async (_, watermarkNow) => {
  const bank = fed();
  const runFeed = async (next: () => number | null) => {
    for (let second = 0; second < 180; second++) {
      const watermark = next();
      if (watermark !== null) bank.apply([], watermark);
      await vi.advanceTimersByTimeAsync(1000);
    }
  };
  await runFeed(watermarkNow);
  expect(bank.table.status.problem).toMatch(/late/);
  bank.apply([]);
  expect(bank.table.status.problem).toBeNull();
  await runFeed(Date.now);
  expect(bank.errors).toMatchObject([{ code: 'FEED_LATE' }]);
});

it('requested checks take a tenth of the time, and a request during a check is not lost', async () => {
  const starts: number[] = [];
  const begin = Date.now();
  const readWhole: FedTableOptions['readWhole'] = async () => {
    starts.push(Date.now() - begin);
    await new Promise((resolve) => setTimeout(resolve, 1000));
    return { claims: changesAgainstBase(bank.base, datasetOf(bank.source)) };
  };
  const bank = fed({ readWhole });
  bank.apply([]);
  await Promise.all([bank.read(), vi.advanceTimersByTimeAsync(1000)]);
  await bank.read();
  while (Date.now() - begin < 11_000) {
    bank.table.requestCheck();
    await vi.advanceTimersByTimeAsync(500);
  }
  await vi.advanceTimersByTimeAsync(30_000);
  expect(starts).toEqual([0, 10_000, 20_000]);
});

it('a request just after the turn of a minute accepts a watermark from just before', async () => {
  const bank = fed();
  vi.setSystemTime(NOON + 60_010);
  bank.apply([set(1, 'b')], NOON + 59_990);
  expect(await bank.read()).toMatchObject({ 1: 'b' });
});

it('a whole read outlasts the run that began it', async () => {
  const bank = fed();
  let open = (): void => {};
  bank.gate = new Promise((resolve) => {
    open = resolve;
  });
  bank.apply([]);
  const controller = new AbortController();
  const first = bank.read(NOON, controller.signal);
  await vi.advanceTimersByTimeAsync(1);
  controller.abort(new Error('sealed'));
  await expect(first).rejects.toThrow('sealed');
  bank.apply([set(2, 'b')]);
  open();
  expect([await bank.read(), bank.reads]).toEqual([{ 1: 'a', 2: 'b' }, 1]);
});

it('a source that is only ahead of its feed has not drifted', async () => {
  const bank = fed();
  bank.apply([]);
  await bank.read();
  bank.source = { 1: 'b', 2: 'a' };
  await vi.advanceTimersByTimeAsync(CHECK_MS + 1);
  bank.apply([set(1, 'b')]);
  await vi.advanceTimersByTimeAsync(1);
  expect([await bank.read(), bank.reads, bank.errors]).toEqual([bank.source, 2, []]);
});

it('a feed that has lost changes is reported, and votes again only after a check has passed', async () => {
  const bank = fed();
  bank.apply([]);
  await bank.read();
  bank.source = { 1: 'b' };
  await vi.advanceTimersByTimeAsync(CHECK_MS + 1);
  bank.apply([]);
  await vi.advanceTimersByTimeAsync(0);
  expect(bank.errors).toMatchObject([{ detail: { code: 'FEED_DRIFTED', keys: 2 } }]);
  expect(bank.table.status).toMatchObject({ drifts: 1, problem: expect.stringContaining('check') });
  bank.source = { 1: 'c' };
  await expect(bank.read()).rejects.toMatchObject({ code: 'FEED_DRIFTED' });
  expect([await bank.read(), bank.table.status.problem]).toEqual([{ 1: 'c' }, null]);
});

it('reads the source again after too many changes, and after a change that it refused', async () => {
  const bank = fed({ maxBufferedBytes: 1200 });
  bank.apply([]);
  await bank.read();
  bank.source = { 3: 'x', 4: 'x', 5: 'x' };
  bank.apply([set(3, 'x'), set(4, 'x'), set(5, 'x')]);
  expect([await bank.read(), bank.errors]).toMatchObject([bank.source, [{ code: 'FEED_OVERFLOW' }]]);
  for (const wrong of [
    { upsert: { k: 'x', v: '' } },
    { k: 1 },
    { remove: 1 },
    { ...set(1, 'a'), at: 5 },
    null,
  ]) {
    const { reads } = bank;
    expect(() => bank.apply([set(1, 'a'), wrong as TableChange])).toThrow(/^row 1: /);
    expect([await bank.read(), bank.reads]).toEqual([bank.source, reads + 1]);
  }
});

it('a feed that fails is reported, and gives no records', async () => {
  let fail = (_: Error): void => {};
  const follow: Feed['follow'] = (sink) =>
    new Promise((_, reject) => {
      sink.push([], Date.now());
      fail = reject;
    });
  const bank = fed({}, { follow });
  const { isCurrent } = await bank.table.read(NOON, bank.base, new AbortController().signal);
  fail(new Error('connection lost'));
  await vi.advanceTimersByTimeAsync(0);
  expect(bank.errors).toMatchObject([{ code: 'FEED_FAILED', cause: { message: 'connection lost' } }]);
  expect([isCurrent(), bank.table.status]).toMatchObject([
    false,
    { watermark: null, problem: 'its feed has failed' },
  ]);
  await bank.table.close();
});
