import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { compareBytes } from '../../../src/crypto/encoding/bytes.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset, entryOf } from '../../../src/data/records/dataset.js';
import { decodeRecord, encodeRecord, keyDigest, recordDigest } from '../../../src/data/schema/record.js';
import type { Value } from '../../../src/data/schema/value.js';
import { ConcordatError } from '../../../src/errors/error.js';
import { everyType } from '../schema/schemas.js';

const accounts = parseSchema({
  name: 'book',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: {
    id: { type: 'integer' },
    owner: { type: 'string', normalise: ['trim', 'upper'], optional: true },
    balance: { type: 'decimal', scale: 2, optional: true },
    opened: { type: 'date', formats: ['d.M.yyyy'], optional: true },
  },
});
const row = (id: number): Value[] => [BigInt(id), `OWNER ${id}`, BigInt(id * 100), null];
const rowInvalid = (row: number) =>
  expect.objectContaining({ code: 'DATASET_ROW_INVALID', detail: expect.objectContaining({ row }) });

describe('Dataset', () => {
  it('has every record once, in order of key digest, whatever the order given', () => {
    const rows = Array.from({ length: 300 }, (_, i) => row(i));
    const expected = Dataset.fromRecords(accounts, rows).entries;
    fc.assert(
      fc.property(fc.shuffledSubarray(rows, { minLength: 300 }), (shuffled) => {
        expect(Dataset.fromRecords(accounts, shuffled).entries).toEqual(expected);
      }),
      { numRuns: 5 },
    );
    for (let i = 1; i < expected.length; i++)
      expect(compareBytes(expected[i - 1]!.keyDigest, expected[i]!.keyDigest)).toBeLessThan(0);
  });

  it('finds a record by its key digest', () => {
    const dataset = Dataset.fromRecords(accounts, [row(1), row(2)]);
    const entry = dataset.get(keyDigest(accounts, row(2)))!;
    expect(entry.values).toEqual(row(2));
    expect(entry.bytes).toEqual(encodeRecord(accounts, row(2)));
    expect(entry.digest).toEqual(recordDigest(accounts, entry.bytes));
    expect(dataset.get(keyDigest(accounts, row(3)))).toBeUndefined();
    expect(dataset.get(new Uint8Array(0))).toBeUndefined();
    expect(dataset.size).toBe(2);
  });

  it('may be empty', () => expect(Dataset.fromRecords(accounts, []).size).toBe(0));

  it('does not change with the arrays it was made of', () => {
    const mine = row(1);
    const dataset = Dataset.fromRecords(accounts, [mine]);
    mine[1] = 'X';
    expect(dataset.entries[0]!.values[1]).toBe('OWNER 1');
  });

  it('refuses a key twice, equal records or not, naming both rows', () => {
    for (const [second, identical] of [
      [row(1), true],
      [row(1).with(1, 'OTHER'), false],
    ] as const)
      expect(() => Dataset.fromRecords(accounts, [row(0), row(1), second])).toThrow(
        expect.objectContaining({
          detail: { code: 'DATASET_DUPLICATE_KEY', row: 2, earlier: 1, key: '1', identical },
        }),
      );
  });

  it.each<[string, unknown]>([
    ['with too few values', [1n]],
    ['without its key', [null, 'A', 1n, null]],
    ['with a float', [1n, 'A', 0.1, null]],
    ['with a number', [1, 'A', 1n, null]],
  ])('refuses a record %s, naming its row', (_, bad) => {
    expect(() => Dataset.fromRecords(accounts, [row(0), bad as Value[]])).toThrow(rowInvalid(1));
  });
});

describe('Dataset.build', () => {
  it('leaves out a row whose fault the reader tolerates', () => {
    const dataset = Dataset.build(accounts, (add) => {
      add(row(1));
      expect(() => add([null, null, null, null])).toThrow(expect.objectContaining({ code: 'VALUE_INVALID' }));
      expect(() => add(row(1))).toThrow(expect.objectContaining({ code: 'DATASET_DUPLICATE_KEY' }));
      add(row(2));
    });
    expect(dataset.size).toBe(2);
  });
});

describe('entryOf', () => {
  const [entry] = Dataset.fromRecords(everyType, [[1n, 'a', 2n, 3n, 4n, false, 'été']]).entries;

  it('is the entry of the same bytes', () => expect(entryOf(everyType, entry!.bytes)).toEqual(entry));

  it('refuses bytes that are not a record', () => {
    for (const bytes of [new Uint8Array(0), entry!.bytes.slice(1), Uint8Array.of(...entry!.bytes, 0)]) {
      expect(() => decodeRecord(everyType, bytes)).toThrow(ConcordatError);
      expect(() => entryOf(everyType, bytes)).toThrow(ConcordatError);
    }
  });
});
