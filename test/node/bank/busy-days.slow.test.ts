/**
 * Runs whole nodes through generated days, from quiet ones to days on which every row changes, and judges their
 * claims, rows and breaks against the raw exports. A node keeps its table as claims between epochs, so a fault in
 * moving them to the next base would be silent: the bank would vote for a record that it lacks.
 */

import { expect, it, onTestFinished, vi } from 'vitest';
import type { Claims } from '../../../src/data/base/claims.js';
import { decodeRecord } from '../../../src/data/schema/record.js';
import type { CompleteEpoch } from '../../../src/node/index.js';
import { RecordReader } from '../../../src/node/records/record-reader.js';
import { Random } from '../../../src/virtual/random.js';
import { sweep } from '../../sweep.js';
import { recordsOf } from '../records/tables.js';
import { BANKS, SCHEMA, TableCluster } from './table-cluster.js';

const KEYS = Array.from({ length: 40 }, (_, key) => key);
const DAYS = 12;
/** The shares of the keys that change on a day. */
const SHARES = [0, 0.1, 0.5, 1];
/** The number of banks that settle a key by holding the same record. */
const QUORUM = 3;

/** One bank's value of each key, or null if it lacks the key. */
type Export = (string | null)[];
type Exports = ReadonlyMap<string, Export>;

const linesOf = (values: Export): string[] =>
  values.flatMap((value, key) => (value === null ? [] : `${key},${value}`)).sort();

const linesOfClaims = (claims: Claims): string[] =>
  recordsOf(claims)
    .map((hex) => decodeRecord(SCHEMA, Buffer.from(hex, 'hex')).join())
    .sort();

/** Changes or removes some keys. Most changes reach all banks, and the others one, two or three of them. */
function changeExports(exports: Exports, day: number, random: Random): void {
  const share = day === 0 ? 1 : random.pick(SHARES);
  for (const key of KEYS.filter(() => random.chance(share))) {
    const value = random.chance(0.15) ? null : `day ${day}`;
    const banks = random.shuffle([...exports.values()]).slice(0, random.pick([1, 2, 3, 4, 4, 4, 4]));
    for (const values of banks) values[key] = value;
  }
}

/** Returns the table that each bank's latest claims describe. The map follows all later reads. */
function watchClaims(): Map<string, string[]> {
  const claimed = new Map<string, string[]>();
  const { read } = RecordReader.prototype;
  const spy = vi.spyOn(RecordReader.prototype, 'read');
  spy.mockImplementation(async function (this: RecordReader, ...parameters) {
    const records = await read.apply(this, parameters);
    if (records) claimed.set(Reflect.get(this, 'dependencies').config.bank, linesOfClaims(records.claims));
    return records;
  });
  onTestFinished(() => spy.mockRestore());
  return claimed;
}

async function resultOf(cluster: TableCluster, bank: string, epoch: number): Promise<CompleteEpoch> {
  const results = cluster.node(bank).handle!.results({ after: epoch - 1 });
  for await (const result of results) if (result.state === 'complete') return result;
  throw new Error(`${bank} has no rows of epoch ${epoch}`);
}

/** Judges one bank's rows and breaks against the exports of the inputs. Returns the situations that it met. */
async function judge(result: CompleteEpoch, bank: string, inputs: Exports): Promise<string[]> {
  const rows = new Map<number, unknown>();
  for await (const { k, v } of result.rows) rows.set(Number(k), v);

  return KEYS.flatMap((key) => {
    const where = `key ${key} at ${bank} in epoch ${result.epoch}`;
    const values = [...inputs.values()].map((each) => each[key]);
    const breaks = result.breaks.filter((each) => each.key && Number(each.key.k) === key);
    const differs = new Set(values).size > 1;
    const own = inputs.get(bank)![key];
    // A bank is not told a key that it lacks and that has no row.
    if (!differs || own !== null || rows.has(key)) expect(breaks.length > 0, where).toBe(differs);

    const winner = values.find((value) => values.filter((other) => other === value).length >= QUORUM);
    if (winner === undefined) return inputs.size === BANKS.length ? 'no majority' : [];
    expect(rows.get(key) ?? null, where).toBe(winner);
    const isAccused = breaks.some(({ dissenters }) => dissenters.includes(bank));
    expect(isAccused, where).toBe(own !== winner);
    if (own === winner) return [];
    if (own === null) return 'lacks a row';
    return winner === null ? 'keeps a removed row' : 'outvoted';
  });
}

it.each(Array.from({ length: sweep(2, 20) }, (_, i) => i + 1))(
  'claims, rows and breaks follow the raw exports through generated days, with the seed %i',
  async (seed) => {
    const random = new Random(seed);
    const cluster = new TableCluster({ config: { minRows: 0 } });
    const claimed = watchClaims();
    const exports: Exports = new Map([...BANKS].map((bank) => [bank, KEYS.map(() => null)]));
    const met = new Set<string>();

    for (let day = 0; day < DAYS; day++) {
      changeExports(exports, day, random);
      const absent = day % 4 === 2 ? random.pick([...BANKS]) : null;
      // The next epoch starts a bank that is not running.
      if (day % 3 === 1) cluster.kill(random.pick([...BANKS]));
      claimed.clear();
      await cluster.sealRows(
        [...exports].map(([bank, values]) => (bank === absent ? null : linesOf(values).join('\n'))),
      );

      const inputs = new Map([...exports].filter(([bank]) => bank !== absent));
      for (const [bank, values] of inputs) {
        expect(claimed.get(bank), `the claims of ${bank} in epoch ${day}`).toEqual(linesOf(values));
        const result = await resultOf(cluster, bank, day);
        expect(result.seal.inputs).toEqual([...inputs.keys()]);
        for (const situation of await judge(result, bank, inputs)) met.add(situation);
      }
    }
    expect([...met].sort()).toEqual(['keeps a removed row', 'lacks a row', 'no majority', 'outvoted']);
  },
);
