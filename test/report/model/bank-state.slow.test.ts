import { describe, expect, it } from 'vitest';
import { dryRun } from '../../../src/cli/dry-run.js';
import { defineSchema } from '../../../src/index.js';
import {
  buildConflictTable,
  type ConflictTable,
  type Holdings,
} from '../../../src/protocol/model/conflict/conflict.js';
import { bankStates, divergentInputs } from '../../../src/report/model/bank-state.js';
import { defineAdversary, simulate } from '../../../src/sim/index.js';
import { simulationReport } from '../../../src/sim/simulate/generated-plan.js';
import type { EpochRecord } from '../../../src/virtual/epoch-record.js';

const RULE = { faults: 1, absence: 'vote' } as const;
const digest = (n: number): Uint8Array => new Uint8Array(16).fill(n);

/** A table of `rows` keys, in each of which the inputs hold these versions; 0 is absence. */
function tableOf(rows: readonly (readonly number[])[], absence: 'vote' | 'abstain' = 'vote'): ConflictTable {
  const holdings = rows.map((numbers, i): [Uint8Array, Holdings] => [
    Uint8Array.of(0, 0, 0, 0, 0, 0, i >> 8, i & 255),
    numbers.map((n) => (n === 0 ? null : digest(n))),
  ]);
  return buildConflictTable(rows[0]?.length ?? 0, holdings, { ...RULE, absence });
}
const repeat = (times: number, row: readonly number[]) => Array.from({ length: times }, () => row);
const divergent = (table: ConflictTable, inputs = [0, 1, 2, 3]): number[] => [
  ...divergentInputs(table, inputs),
];

describe('divergent inputs', () => {
  it('are those that lost on unusually many settled keys', () => {
    expect(divergent(tableOf(repeat(11, [1, 1, 1, 2])))).toEqual([3]);
  });

  it('do not include a bank that lost on only ten keys', () => {
    expect(divergent(tableOf(repeat(10, [1, 1, 1, 2])))).toEqual([]);
  });

  it('are named by their index in the consortium, not by their column', () => {
    expect(divergent(tableOf(repeat(11, [1, 2, 1, 1])), [1, 4, 5, 6])).toEqual([4]);
  });

  it('do not count keys without a winner', () => {
    expect(divergent(tableOf(repeat(30, [1, 1, 2, 2])))).toEqual([]);
  });

  it('count a missing record only where absence is a claim', () => {
    expect(divergent(tableOf(repeat(11, [1, 1, 1, 0])))).toEqual([3]);
    expect(divergent(tableOf(repeat(11, [1, 1, 1, 0]), 'abstain'))).toEqual([]);
  });

  it('are judged relative to how many keys the other banks lose', () => {
    const noise = [0, 1, 2, 3, 4].flatMap((bank) =>
      repeat(
        8,
        [0, 1, 2, 3, 4, 5, 6].map((i) => (i === bank ? 2 : 1)),
      ),
    );
    const byzantine = repeat(40, [1, 1, 1, 1, 1, 1, 2]);
    expect(divergent(tableOf([...noise, ...byzantine]), [0, 1, 2, 3, 4, 5, 6])).toEqual([6]);
  });

  it('do not exist if there are no conflicts', () => {
    expect(divergent({ inputs: 4, rows: [] })).toEqual([]);
  });
});

describe('the state of a bank', () => {
  const table = tableOf(repeat(20, [1, 1, 1, 2]));
  const root = new Uint8Array(32);
  const full = { outcome: { root }, seal: { root }, table, inputs: [0, 1, 2, 3] };
  const record = (change: Partial<Record<keyof EpochRecord, unknown>>): EpochRecord =>
    ({
      sealed: [full, full, full, full],
      requests: [],
      senders: new Set([0, 1, 2, 3]),
      lateSenders: new Set([0, 1, 2, 3]),
      ...change,
    }) as unknown as EpochRecord;
  const states = (change: Partial<Record<keyof EpochRecord, unknown>>, faulty: number[] = []) =>
    bankStates(record(change), [0, 1, 2], new Set(faulty));

  it('is agreed if the bank sealed, and divergent if its records lost', () => {
    expect(states({})).toEqual(['agreed', 'agreed', 'agreed', 'divergent']);
  });

  it('is divergent for a bank that computed another result than was sealed', () => {
    const other = { ...full, outcome: { root: new Uint8Array(32).fill(1) } };
    expect(states({ sealed: [full, other, full, full] })[1]).toBe('divergent');
  });

  it('is faulty if there is proof, whatever else the bank did', () => {
    expect(states({}, [3])[3]).toBe('faulty');
    expect(states({ sealed: [full, full, full, undefined], senders: new Set() }, [3])[3]).toBe('faulty');
  });

  it('is silent if no honest bank heard from it, even if it sealed locally', () => {
    const left = { ...full, inputs: [0, 1, 2], table: tableOf(repeat(3, [1, 1, 2])) };
    expect(
      states({ sealed: [left, left, left, left], senders: new Set([0, 1]), lateSenders: new Set() })[3],
    ).toBe('silent');
  });

  it('is behind if the bank has the seal without the data, or stayed active but did not seal', () => {
    expect(states({ sealed: [full, { ...full, outcome: null }, full, full] })[1]).toBe('behind');
    expect(states({ sealed: [full, undefined, full, undefined] })).toMatchObject([
      'agreed',
      'behind',
      'agreed',
      'behind',
    ]);
  });

  it('is silent for a bank that fell silent before the inputs were agreed', () => {
    expect(states({ sealed: [full, full, full, undefined], lateSenders: new Set([0, 1, 2]) })[3]).toBe(
      'silent',
    );
  });

  it('accuses nobody when nobody sealed', () => {
    const none = [undefined, undefined, undefined, undefined];
    expect(states({ sealed: none, lateSenders: new Set() })).toEqual([
      'behind',
      'behind',
      'behind',
      'silent',
    ]);
  });
});

describe('under a tolerance and abstentions, the last of four banks', () => {
  const price = { type: 'integer', tolerance: '5', optional: true, empty: 'abstain' } as const;
  const schema = defineSchema({
    name: 'prices',
    version: 1,
    absence: 'vote',
    key: ['id'],
    fields: { id: { type: 'integer' }, price },
  });
  const rows = (price: number | null, length = 12) => Array.from({ length }, (_, id) => ({ id, price }));

  it.each([
    ['agreed', 'its numbers are within tolerance', rows(105), {}],
    ['agreed', 'it abstains', rows(null), {}],
    ['agreed', 'the reader cannot see its numbers', rows(106), { reportOf: 'a' }],
    ['divergent', 'its numbers are beyond the tolerance', rows(106), {}],
    ['divergent', 'it lacks rows', rows(100, 1), {}],
    ['divergent', 'it has further rows', rows(100, 23), {}],
  ])('is %s if %s', async (state, _, d, options) => {
    const datasets = { a: rows(100), b: rows(100), c: rows(100), d };
    const { report } = await dryRun({ schema, datasets, seed: 1, ...options });
    expect(report.perBank[3]!.state).toBe(state);
  });
});

describe('a bank that falsified every balance, while the others differ by cents,', () => {
  const schema = defineSchema({
    name: 'accounts',
    version: 1,
    absence: 'vote',
    key: ['id'],
    fields: { id: { type: 'integer' }, balance: { type: 'decimal', scale: 2, resolve: 'median' } },
  });

  async function statesOf(honest: number, length: number, lie: string, adversaries = {}) {
    const rows = (balance: (id: number) => string) =>
      Array.from({ length }, (_, id) => ({ id, balance: balance(id) }));
    const copies = Array.from({ length: honest }, (_, i) => [
      `bank-${i}`,
      rows((id) => `100.0${(id + i) % honest}`),
    ]);
    const datasets = { ...Object.fromEntries(copies), west: rows(() => lie) };
    const { report } = await simulate({ schema, datasets, adversaries, seed: 1 });
    return report.perBank.map(({ state }) => state);
  }

  it.each([
    [3, '99999999'],
    [6, '0'],
  ])('is divergent beside %i others, although it is not a known attacker', async (honest, lie) => {
    expect(await statesOf(honest, 12, lie)).toEqual([...Array(honest).fill('agreed'), 'divergent']);
  });

  it('is outvoted as a known attacker, however small the table is', async () => {
    const west = defineAdversary({ name: 'own-file', records: (dataset) => dataset });
    expect(await statesOf(3, 1, '99999999', { west })).toEqual(['agreed', 'agreed', 'agreed', 'outvoted']);
  });
});

it.each([
  ['concordat', 'replay'],
  ['naive', 'falsify'],
] as const)('under %s, an attacker that runs %s is not caught', async (protocol, strategy) => {
  const { perBank } = await simulationReport({
    protocol,
    banks: 4,
    records: 10,
    divergence: 0,
    adversaries: [strategy],
  });
  expect(perBank.find(({ honest }) => !honest)!.state).toBe('not-caught');
});
