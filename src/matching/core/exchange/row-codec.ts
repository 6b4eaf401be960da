/** The canonical bytes of shared rows, and a bank's commitment to them. */

import { uint64 } from '../../../crypto/encoding/bytes.js';
import { type Codec, fixed, type Reader, struct, varint, Writer } from '../../../crypto/encoding/encoding.js';
import { hash } from '../../../crypto/hashes/hash.js';
import type { MatchingRules } from '../../../data/matching-rules/rules.js';
import type { Field } from '../../../data/schema/field.js';
import { cellCodec } from '../../../data/schema/record.js';
import { checkValue, type Value } from '../../../data/schema/value.js';
import { pick, type Side, sharedRow } from '../rows.js';
import { sortRows } from '../sort-rows.js';
import type { BookRow, SharedRow } from '../types.js';

/** Returns the codec of a field's values. Reading refuses a value that is invalid for the field. */
function valueCodec(field: Field): Codec<Value> {
  const { write, read } = cellCodec(field);
  return {
    write,
    read: (reader) => {
      const value = read(reader);
      checkValue(field, value);
      return value;
    },
  };
}

/** Returns the canonical codec of a row: the values of the shared fields, in order. Reading gives null in all other fields. */
export function sharedRowCodec(rules: MatchingRules): Codec<SharedRow> {
  const cells = rules.shared.map((field) => ({ field, codec: valueCodec(rules.fields[field]!) }));
  return {
    write: (writer, row) => {
      for (const { field, codec } of cells) codec.write(writer, row[field] as Value);
    },
    read: (reader) => {
      const row: Value[] = rules.fields.map(() => null);
      for (const { field, codec } of cells) row[field] = codec.read(reader);
      return row;
    },
  };
}

/** Strings of bytes in one buffer, because allocating one for each takes longer than encoding it. */
export class PackedBytes {
  /** @param offsets the start of each string, and then the end of the last */
  constructor(
    readonly bytes: Uint8Array,
    readonly offsets: Uint32Array,
  ) {}

  /** Packs what `write` appends for each index. */
  static of(length: number, write: (writer: Writer, index: number) => void): PackedBytes {
    const writer = new Writer();
    const offsets = new Uint32Array(length + 1);
    for (let index = 0; index < length; index++) {
      write(writer, index);
      offsets[index + 1] = writer.length;
    }
    return new PackedBytes(writer.view(), offsets);
  }

  get length(): number {
    return this.offsets.length - 1;
  }

  at(index: number): Uint8Array {
    return this.bytes.subarray(this.offsets[index], this.offsets[index + 1]);
  }
}

/** Returns the canonical bytes of each row. */
export function encodeRows(rules: MatchingRules, rows: readonly SharedRow[]): PackedBytes {
  const codec = sharedRowCodec(rules);
  return PackedBytes.of(rows.length, (writer, index) => codec.write(writer, rows[index]!));
}

/**
 * Returns a bank's rows for one pair in canonical order, both as shared and as booked. Rows that are equal in all
 * shared fields keep their order, and the matcher pairs the earlier ones first. So list the oldest rows first.
 */
export function canonicalRows<Booked extends Pick<BookRow, 'values'>>(
  rules: MatchingRules,
  rows: readonly Booked[],
  side: Side,
): { readonly shared: SharedRow[]; readonly own: Booked[] } {
  const shared = rows.map(({ values }) => sharedRow(rules, values, side));
  const { order } = sortRows(shared, rules.shared);
  return { shared: pick(shared, order), own: pick(rows, order) };
}

/** Writes rows column by column, which compresses better than row by row. */
export function writeColumns(writer: Writer, rules: MatchingRules, rows: readonly SharedRow[]): void {
  for (const field of rules.shared) {
    const codec = valueCodec(rules.fields[field]!);
    for (const row of rows) codec.write(writer, row[field] as Value);
  }
}

/** Reads `count` rows from the output of {@link writeColumns}. */
export function readColumns(reader: Reader, rules: MatchingRules, count: number): SharedRow[] {
  const rows = Array.from({ length: count }, (): Value[] => rules.fields.map(() => null));
  for (const field of rules.shared) {
    const codec = valueCodec(rules.fields[field]!);
    for (const row of rows) row[field] = codec.read(reader);
  }
  return rows;
}

/** A bank's commitment to its rows for one pair and period. */
export interface RowCommitment {
  /** The salted hash of the rows. It binds the seed too, and hides the rows until the seed is revealed. */
  readonly root: Uint8Array;
  /** The number of rows. */
  readonly count: number;
  /** The length of their canonical bytes. */
  readonly bytes: number;
}

/** The codec of a {@link RowCommitment}. The receiver must check `count` and `bytes` against its limits. */
export const rowCommitmentCodec: Codec<RowCommitment> = struct<RowCommitment>({
  root: fixed(32, 'root'),
  count: varint,
  bytes: varint,
});

/**
 * Commits to rows. One hash suffices instead of a tree, because the other bank learns all of them, and receipts
 * come from the pair result.
 *
 * @param rows in canonical order
 * @param seed 32 secret random bytes, fresh for each pair and period
 */
export function commitRows(
  rules: MatchingRules,
  rows: readonly SharedRow[],
  seed: Uint8Array,
): RowCommitment {
  const encoded = encodeRows(rules, rows).bytes;
  const root = hash('pair-rows', seed, uint64(rows.length), encoded);
  return { root, count: rows.length, bytes: encoded.length };
}
