import fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { memoryBases } from '../../../src/data/base/base-store.js';
import {
  type Claims,
  changeClaims,
  changesAgainstBase,
  differingKeys,
  heldRecord,
  noteWritten,
  rebase,
  tableSize,
} from '../../../src/data/base/claims.js';
import { encodeRecord, keyDigest } from '../../../src/data/schema/record.js';
import { datasetOf, schema, sealed, type Table, tableOf } from '../../node/feeds/tables.js';

const KEYS = [0, 1, 2, 3, 4, 5];
const anyKey = fc.constantFrom(...KEYS);
const anyValue = fc.constantFrom('a', 'b');
const anyTable = fc.array(fc.tuple(anyKey, anyValue)).map((rows): Table => Object.fromEntries(rows));
const digestOf = (key: number) => keyDigest(schema, [BigInt(key), '']);
const changeOf = ([key, value]: readonly [number, string | null]) => ({
  keyDigest: digestOf(key),
  bytes: value === null ? null : encodeRecord(schema, [BigInt(key), value]),
});
const emptyBase = () => memoryBases({ schema, oprf: null }).empty;
const stated = ({ records, removed }: Claims) => [records.entries, removed];

it('after any changes and seals, claims are exactly the differences between the table and the base', () => {
  const anyStep = fc.record({
    changes: fc.array(fc.tuple(anyKey, fc.option(anyValue, { freq: 3 })), { maxLength: 4 }),
    seals: fc.array(anyTable, { maxLength: 2 }),
    startsOver: fc.constantFrom(false, false, false, true),
  });
  const property = fc.property(fc.array(anyStep, { maxLength: 6 }), (steps) => {
    const empty = emptyBase();
    const table: Record<number, string> = {};
    let claims = changesAgainstBase(empty, datasetOf(table));
    for (const { changes, seals, startsOver } of steps) {
      const before = { claims, table: { ...table } };
      for (const [key, value] of changes)
        if (value === null) delete table[key];
        else table[key] = value;
      claims = changeClaims(claims, changes.map(changeOf));
      expect([...differingKeys(before.claims, claims)].map(toHex).sort()).toEqual(
        KEYS.filter((key) => table[key] !== before.table[key])
          .map((key) => toHex(digestOf(key)))
          .sort(),
      );
      const base = seals.map(datasetOf).reduce(sealed, startsOver ? empty : claims.base);
      claims = rebase(claims, base);
      expect(tableOf(claims)).toEqual(table);
      expect(stated(claims)).toEqual(stated(changesAgainstBase(base, datasetOf(table))));
      expect(tableSize(claims)).toBe(Object.keys(table).length);
      for (const key of KEYS)
        expect(heldRecord(claims, digestOf(key))).toEqual(changeOf([key, table[key] ?? null]).bytes);
    }
  });
  fc.assert(property, { numRuns: 100, seed: 1 });
});

it('a note of the records that were written does not change the claims against any base', () => {
  const property = fc.property(anyTable, anyTable, anyTable, (table, decided, unrelated) => {
    const dataset = datasetOf(table);
    const empty = emptyBase();
    const next = sealed(empty, datasetOf(decided));
    const isCommon = (_: number, i: number) => {
      const key = Number(dataset.entries[i]!.values[0]);
      return table[key] === decided[key];
    };
    noteWritten(dataset.subset(dataset.rows.filter(isCommon)), next);
    for (const base of [next, sealed(next, datasetOf(unrelated))])
      expect(stated(rebase(changesAgainstBase(empty, dataset), base))).toEqual(
        stated(changesAgainstBase(base, dataset)),
      );
  });
  fc.assert(property, { numRuns: 100, seed: 1 });
});

it('the records that were written into a first base are not read back', () => {
  const dataset = datasetOf({ 1: 'a', 2: 'b' });
  const empty = emptyBase();
  const next = sealed(empty, dataset);
  noteWritten(dataset, next);
  const reads = [vi.spyOn(next, 'rows'), vi.spyOn(next, 'find')];
  expect(rebase(changesAgainstBase(empty, dataset), next).records.size).toBe(0);
  for (const read of reads) expect(read).not.toHaveBeenCalled();
});

it('many claims keep their storage when a few of them change, and stay sorted', () => {
  const table: Record<number, string> = Object.fromEntries(
    Array.from({ length: 66_000 }, (_, key) => [key, 'a']),
  );
  let claims = changesAgainstBase(emptyBase(), datasetOf(table));
  for (const round of ['b', 'c']) {
    claims = changeClaims(claims, [
      changeOf([1, round]),
      changeOf([2, null]),
      changeOf([-round.charCodeAt(0), round]),
    ]);
    Object.assign(table, { 1: round, [-round.charCodeAt(0)]: round });
  }
  delete table[2];
  const columns = ({ store, rows }: Claims['records']): Buffer => {
    const all = Buffer.alloc(64 * rows.length);
    let at = 0;
    for (const row of rows) {
      const { first, digests } = store.digestsAround(row);
      all[at] = digests[32 * (row - first)]!;
      at = store.write(row, all, at + 1);
    }
    return all;
  };
  expect(columns(claims.records).equals(columns(datasetOf(table)))).toBe(true);
  expect(claims.records.store.size).toBe(66_003);
});
