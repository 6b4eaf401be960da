import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { compareBytes, toHex } from '../../../src/crypto/encoding/bytes.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset, type Entry, entryOf } from '../../../src/data/records/dataset.js';
import { encodeRecord, keyDigest, recordDigest } from '../../../src/data/schema/record.js';
import type { Value } from '../../../src/data/schema/value.js';
import { generate, PAYMENTS } from '../../../src/sim/datasets/generate.js';
import { Random } from '../../../src/virtual/random.js';

const accounts = parseSchema({
  name: 'book',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'integer' }, owner: { type: 'string', optional: true } },
});
const row = (id: number, owner: string | null = `owner ${id}`): Value[] => [BigInt(id), owner];
const keyOf = (id: number): Uint8Array => keyDigest(accounts, row(id));
const numbers = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i);

/** Entries as text: `toEqual` looks at typed arrays byte by byte, for seconds. */
const described = (entries: readonly Entry[]): string[] =>
  entries.map(({ keyDigest: key, digest, bytes, values }) =>
    [toHex(key), toHex(digest), toHex(bytes), ...values.map((value) => `${typeof value} ${value}`)].join(
      '\n',
    ),
  );

/** Entries made one by one and sorted as objects: what a dataset is, said another way. */
const plainly = (schema: typeof accounts, rows: readonly (readonly Value[])[]): Entry[] =>
  rows
    .map((values) => {
      const bytes = encodeRecord(schema, values);
      return { keyDigest: keyDigest(schema, values), digest: recordDigest(schema, bytes), bytes, values };
    })
    .sort((a, b) => compareBytes(a.keyDigest, b.keyDigest));

describe('a dataset', () => {
  it('has the same bytes, digests and order as its records encoded individually', () => {
    const { datasets } = generate({
      banks: 2,
      records: 3000,
      divergence: 0.1,
      random: new Random(11),
      honest: [0, 1],
    });
    for (const { entries, size } of datasets) {
      const rows = entries.map(({ values }) => values);
      expect(size).toBeGreaterThan(2900);
      expect(described(entries)).toEqual(described(plainly(PAYMENTS, rows)));
      expect(described(Dataset.fromRecords(PAYMENTS, rows).entries)).toEqual(described(entries));
      expect(entries[7]).toEqual(entryOf(PAYMENTS, entries[7]!.bytes));
    }
  });

  it('holds records of any length side by side', () => {
    const long = parseSchema({
      name: 'long',
      version: 1,
      absence: 'vote',
      key: ['id'],
      fields: { id: { type: 'integer' }, ...texts(5) },
    });
    const rows = numbers(0, 90).map((id) => [
      BigInt(id),
      ...numbers(0, 5).map((i) => 'x'.repeat(1 + ((id * 977 + i * 3001) % 13_000))),
    ]);
    expect(described(Dataset.fromRecords(long, rows).entries)).toEqual(described(plainly(long, rows)));
  });
});

const texts = (count: number) =>
  Object.fromEntries(
    numbers(0, count).map((i) => [`text${i}`, { type: 'string' as const, maxLength: 13_000 }]),
  );

describe('Dataset.update', () => {
  const before = Dataset.fromRecords(
    accounts,
    numbers(0, 200).map((id) => row(id)),
  );

  it('equals a dataset rebuilt from all records, and leaves the original unchanged', () => {
    const ids = fc.uniqueArray(fc.nat(299), { maxLength: 60 });
    const unchanged = before.entries.map(({ digest }) => toHex(digest));
    fc.assert(
      fc.property(ids, ids, (changed, removed) => {
        const gone = removed.filter((id) => id < 200);
        const after = before.update({
          records: changed.map((id) => row(id, id % 3 === 0 ? `owner ${id}` : 'another')),
          removed: gone.map(keyOf),
        });
        const left = numbers(0, 200).filter((id) => !gone.includes(id) && !changed.includes(id));
        const all = [
          ...left.map((id) => row(id)),
          ...changed.map((id) => row(id, id % 3 === 0 ? `owner ${id}` : 'another')),
        ];
        expect(described(after.entries)).toEqual(described(Dataset.fromRecords(accounts, all).entries));
        for (const id of changed) expect(after.get(keyOf(id))!.values[0]).toBe(BigInt(id));
        expect(before.entries.map(({ digest }) => toHex(digest))).toEqual(unchanged);
      }),
      { numRuns: 40 },
    );
  });

  it('stays correct over thousands of consecutive updates', () => {
    let current = Dataset.fromRecords(accounts, [row(0)]);
    for (let day = 1; day < 3000; day++)
      current = current.update({ records: [row(day)], removed: day > 5 ? [keyOf(day - 5)] : [] });
    expect(current.entries).toEqual(
      plainly(
        accounts,
        [0, ...numbers(2995, 3000)].map((id) => row(id)),
      ),
    );
  });

  it('refuses what a whole dataset refuses', () => {
    const refused = (changes: Parameters<Dataset['update']>[0], detail: object) =>
      expect(() => before.update(changes)).toThrow(
        expect.objectContaining({ detail: expect.objectContaining(detail) }),
      );
    refused({ records: [row(1), row(1, 'x')] }, { code: 'DATASET_DUPLICATE_KEY', row: 1, earlier: 0 });
    refused({ records: [row(1), [null, 'x']] }, { code: 'DATASET_ROW_INVALID', row: 1 });
    expect(before.size).toBe(200);
  });
});
