import { cpSync, mkdirSync, readdirSync, rmSync, statSync } from 'node:fs';
import { afterEach, beforeEach, expect, expectTypeOf, it, onTestFinished, vi } from 'vitest';
import { verifyMatchReceipt, verifyPeriodSeal } from '../../../src/matching/index.js';
import type { PeriodResult } from '../../../src/matching/node/period-types.js';
import { PeriodRequests } from '../../../src/matching/node/requests.js';
import type { BankHandle } from '../../../src/node/bank/types.js';
import type { LogFields } from '../../../src/node/service/logger.js';
import { until } from '../../node/service/world.js';
import { MatchingWorld, schema } from './world.js';

type Payment = { id: string; bank: string; ref: string; amount: number };

let world: MatchingWorld;
let books: Record<string, Payment[] | Error>;
/** Called for each line of a bank's log, before the bank goes on. */
let onLog: (bank: string, event: string) => void;

beforeEach(() => {
  world = new MatchingWorld();
  books = { a: [paid('A'), paid('B')], b: [received('A')] };
  onLog = () => {};
});

afterEach(async () => {
  await world.closeAll();
  world.remove();
});

const paid = (ref: string, amount = 5): Payment => ({ id: `a-${ref}`, bank: 'b', ref, amount: -amount });
const received = (ref: string, amount = 5): Payment => ({ id: `b-${ref}`, bank: 'a', ref, amount });
const periodsOf = (bank: string) => (world.bank(bank) as unknown as BankHandle<typeof schema>).periods;

async function open(banks: string, options: object = {}): Promise<void> {
  for (const bank of banks) {
    const records = () => {
      const book = books[bank] ?? [];
      if (book instanceof Error) throw book;
      return book;
    };
    const write = (fields: LogFields, msg: string): void => {
      world.lines.push({ bank, msg, ...fields });
      onLog(bank, msg);
    };
    await world.open(bank, {
      schema,
      records,
      logger: { debug: write, info: write, warn: write, error: write },
      ...options,
    });
  }
}

async function resultOf(bank: string, period: number): Promise<PeriodResult<typeof schema>> {
  for await (const result of periodsOf(bank).results({ after: period - 1 })) return result;
  throw new Error(`${bank} closed before period ${period}`);
}

/** Has `askers` request a period, and returns the results of `banks`. */
async function run(period: number, banks = 'ab', askers = 'a'): Promise<PeriodResult<typeof schema>[]> {
  await until(() => [...askers].every((bank) => world.bank(bank).status().epoch === period));
  for (const bank of askers) expect(await periodsOf(bank).request()).toBe(period);
  return Promise.all([...banks].map((bank) => resultOf(bank, period)));
}

const matchedIds = ({ matches }: PeriodResult<typeof schema>) =>
  matches.flatMap(({ ours }) => ours.map(({ id }) => id));

it('two banks carry open rows over periods without a log, and prove a match', async () => {
  await world.configureBanks(2, { keepResults: 2 });
  books.b = [received('A'), received('B', 6)];
  await open('ab');
  const [first] = await run(1);
  expectTypeOf(first!.matches[0]!.ours[0]!.amount).toEqualTypeOf<bigint>();
  expect(first).toMatchObject({ period: 1, confirmed: ['b'], unconfirmed: [] });
  expect(first!.matches).toEqual([
    {
      number: 1,
      kind: 'exact',
      pass: 'exact',
      counterparty: 'b',
      ours: [{ ...paid('A'), amount: -5n }],
      theirs: [{ ref: 'A', amount: -5n }],
    },
  ]);
  expect(first!.breaks).toMatchObject([
    { kind: 'with-differences', since: 1, differences: ['amount'], theirs: [{ ref: 'B', amount: -6n }] },
  ]);
  expect(JSON.stringify(first)).toContain('"amount":"-6"');
  expect((await verifyPeriodSeal(first!.manifest, first!.seal)).period).toBe(1);
  const { parties } = await verifyMatchReceipt(
    first!.manifest,
    await periodsOf('b').receipt({ period: 1, match: 1 }),
  );
  expect(parties.map(({ rows }) => rows)).toEqual([[{ ref: 'A', amount: -5n }], [{ ref: 'A', amount: 5n }]]);
  await expect(periodsOf('a').receipt({ period: 1, match: 2 })).rejects.toMatchObject({
    code: 'USAGE_INVALID',
  });
  await expect(periodsOf('a').receipt({ period: 2, match: 1 })).rejects.toMatchObject({
    code: 'RESULT_UNAVAILABLE',
  });
  await expect(world.bank('a').requestEpoch()).rejects.toThrow('use bank.periods');

  // One export lacks the open row, and the other repeats the matched one.
  books = { a: [], b: [received('A'), received('B')] };
  const second = await run(2);
  expect(second.map(matchedIds)).toEqual([['a-B'], ['b-B']]);
  expect(second.map(({ breaks }) => breaks)).toEqual([[], []]);
  expect((await run(3)).map(matchedIds)).toEqual([[], []]);
  await world.said('a', 'results pruned');
  await expect(resultOf('a', 1)).rejects.toMatchObject({ detail: { code: 'RESULT_PRUNED', next: 2 } });
  // The log keeps the last result, and no rows.
  await until(() => statSync(world.at('a/state/matching/log')).size < 512);
  expect(readdirSync(world.at('a/state'))).not.toContain('replica.sqlite');
});

it('a bank whose rows cannot be read sits out, and the other keeps its rows open', async () => {
  await world.configureBanks(2, { epochs: { gatherMs: 0 } });
  books.b = new Error('the database is down');
  await open('ab');
  const [a, b] = await run(1);
  expect([a!.seal, a!.unconfirmed[0]!.reason, b!.unconfirmed[0]!.reason]).toEqual([
    null,
    'counterparty-sat-out',
    'sat-out',
  ]);
  expect(a!.breaks.map(({ kind }) => kind)).toEqual(['unconfirmed', 'unconfirmed']);
  expect(world.errors).toMatchObject([{ bank: 'b', error: { code: 'RECORDS_FAILED' } }]);
  expect(world.bank('b').status().problems).toEqual([expect.stringContaining('RECORDS_FAILED')]);
  books = { a: [], b: [received('A')] };
  expect((await run(2)).map(matchedIds)).toEqual([['a-A'], ['b-A']]);
  expect(world.bank('b').status().problems).toEqual([]);
});

it.each([
  ['before its folder is written', 'period ended', false],
  ['between its folder and the open items', 'period ended', true],
  ['before the bank has dropped it', 'results written', true],
])('a period is applied once if the bank is killed %s', async (_, event, hasFolder) => {
  await world.configureBanks(2);
  onLog = (bank, logged) => {
    if (bank === 'a' && logged === event)
      cpSync(world.at('a/state'), world.at('killed'), {
        recursive: true,
        filter: (path) => !/lock/.test(path),
      });
  };
  await open('ab');
  await run(1);
  await world.bank('a').close({ force: true });
  onLog = () => {};
  rmSync(world.at('a/state'), { recursive: true });
  mkdirSync(world.at('a/state'), { mode: 0o700 });
  cpSync(world.at('killed'), world.at('a/state'), { recursive: true });
  if (!hasFolder) rmSync(world.at('a/results'), { recursive: true });

  books.b = [received('A'), received('B')];
  await open('a');
  const [second] = await run(2);
  expect([matchedIds(await resultOf('a', 1)), matchedIds(second!), second!.breaks]).toEqual([
    ['a-A'],
    ['a-B'],
    [],
  ]);
  expect(world.errors).toEqual([]);
});

it('a bank refuses an offer that is too much larger than its own, and goes on', async () => {
  await world.configureBanks(2, { maxSurplusRows: 0 });
  await open('ab');
  expect((await run(1))[1]!.unconfirmed).toEqual([{ counterparty: 'a', reason: 'PAIR_SURPLUS_TOO_LARGE' }]);
  books.b = [received('A'), received('B')];
  expect((await run(2)).map(({ confirmed }) => confirmed)).toEqual([['b'], ['a']]);
});

it('a bank that cannot write its results keeps the period until it can', async () => {
  await world.configureBanks(2);
  await open('ab');
  onLog = (bank, event) => {
    if (bank === 'a' && event === 'period ended') world.write('a/results', 'a file in the way');
    if (bank === 'a' && event === 'results not written') rmSync(world.at('a/results'));
  };
  await run(1, 'b');
  expect(await world.summary('a', 1)).toMatchObject({ reconciled: 1, open: 1 });
  expect(world.errors).toMatchObject([{ bank: 'a', error: { code: 'OUTPUT_FAILED' } }]);
});

it('a bank refuses open items that are older than the rest of its state', async () => {
  await world.configureBanks(2);
  await open('ab');
  const old = world.text('a/state/matching/open-items');
  await run(1);
  await world.bank('a').close({ force: true });
  world.write('a/state/matching/open-items', old);
  await expect(open('a')).rejects.toThrow('not of the same period');
});

it('a schedule starts one period for each of its times', async () => {
  await world.configureBanks(2, { epochs: { cron: '* * * * * *' } });
  const runs: number[] = [];
  await open('a', {
    records: ({ run }: { run: Date }) => {
      runs.push(run.getTime());
      return [];
    },
  });
  await open('b');
  await resultOf('a', 2);
  expect(runs.length).toBeGreaterThanOrEqual(2);
  expect(runs.every((time, i) => Math.floor(time / 1000) > Math.floor((runs[i - 1] ?? 0) / 1000))).toBe(true);
});

it('one of two parties cannot move the other’s run and schedule into the future', async () => {
  await world.configureBanks(2);
  const runs: number[] = [];
  const nextYear = Date.now() + 365 * 86_400_000;
  const agreedTime = vi.spyOn(PeriodRequests.prototype, 'agreedTime');
  onTestFinished(() => agreedTime.mockRestore());
  await open('a', {
    records: ({ run }: { run: Date }) => {
      runs.push(run.getTime());
      return [];
    },
  });
  // The mocked time is what one request of the other party gives, because two parties have f = 0.
  agreedTime.mockReturnValue(nextYear);
  await open('b');
  await resultOf('a', 1);
  expect(runs[0]).toBeLessThan(nextYear - 86_400_000);
});

it('among four banks, one request reads no export, and a bank that was away or lost its replica catches up', async () => {
  await world.configureBanks(4);
  books.a = [];
  await open('abcd');
  await until(() => world.bank('a').status().linked.length === 3);
  await periodsOf('a').request();
  await world.said('a', 'period requested');
  // The second request would come too late for these rows if the first had made the bank read.
  await world.bank('d').close({ force: true });
  await world.said('a', 'link down');
  books.a = [paid('A')];
  const [a] = await run(1, 'abc', 'b');
  expect([matchedIds(a!), a!.unconfirmed]).toEqual([['a-A'], [{ counterparty: 'd', reason: 'incomplete' }]]);

  for (const name of readdirSync(world.at('d/state')))
    if (name.startsWith('replica')) rmSync(world.at(`d/state/${name}`));
  await expect(open('d')).rejects.toThrow('replica.sqlite is missing');
  await open('d', { writeAheadLog: 'lost' });
  expect((await resultOf('d', 1)).confirmed).toEqual([]);
  const all = await run(2, 'abcd', 'ab');
  expect(all.map(({ confirmed }) => confirmed.length)).toEqual([3, 3, 3, 3]);
});
