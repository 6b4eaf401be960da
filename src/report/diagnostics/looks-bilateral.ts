import type { Dataset } from '../../data/records/dataset.js';
import { searchKey } from '../../data/records/key-order.js';
import { decodeRecord, keyDigest } from '../../data/schema/record.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Value } from '../../data/schema/value.js';

/** The number of records that are sampled from all datasets together. Datasets are in the order of a hash. */
const SAMPLE = 400;
/** The fewest keys from which anything is concluded. A key of two banks can be in the sample twice. */
const MIN_EVIDENCE = 3;

/** The banks that hold a sampled key, each with the number of its record. */
type Holders = readonly { readonly bank: number; readonly row: number }[];

/**
 * Returns a clause that says why datasets look like books of business between pairs of banks, and not like
 * copies of one table, or null if they do not. It is a guess from a sample.
 */
export function whyBilateral(schema: Schema, datasets: readonly Dataset[]): string | null {
  const sample = sampleOf(schema, datasets);
  const ofTwo = sample.filter((holders) => holders.length === 2);
  const ofMore = sample.filter((holders) => holders.length > 2);
  const pairs = new Set(ofTwo.map((holders) => holders.map(({ bank }) => bank).join()));
  const isMostlyOfTwo = 2 * ofTwo.length > sample.length && 20 * ofMore.length < sample.length;
  if (isMostlyOfTwo && pairs.size > 1 && ofTwo.length >= 2 * MIN_EVIDENCE) {
    return 'most keys are held by exactly two banks';
  }
  if (datasets.length !== 2) return null;
  const records = ofTwo.map((holders) =>
    holders.map(({ bank, row }) => decodeRecord(schema, datasets[bank]!.store.bytes(row))),
  );
  for (const [field, { name, type }] of schema.fields.entries()) {
    if (type !== 'decimal' && type !== 'integer') continue;
    const opposite = records.filter(([a, b]) => isOpposite(a![field]!, b![field]!)).length;
    if (opposite >= 2 * MIN_EVIDENCE && 2 * opposite > ofTwo.length) {
      return `"${name}" mostly has opposite signs in the two files`;
    }
  }
  const isDisjoint = ofTwo.length === 0 && datasets.every(({ size }) => size >= MIN_EVIDENCE);
  return isDisjoint ? 'the two files have few keys in common, or none' : null;
}

const isOpposite = (a: Value, b: Value): boolean => typeof a === 'bigint' && a !== 0n && -a === b;

function sampleOf(schema: Schema, datasets: readonly Dataset[]): Holders[] {
  const each = Math.ceil(SAMPLE / datasets.length);
  return datasets.flatMap(({ rows, store }) =>
    Array.from(rows.subarray(0, each), (row) => {
      const key = keyDigest(schema, decodeRecord(schema, store.bytes(row)));
      return datasets.flatMap((other, bank) => {
        const place = searchKey(other.store, other.rows, key);
        return place < 0 ? [] : [{ bank, row: other.rows[place]! }];
      });
    }),
  );
}
