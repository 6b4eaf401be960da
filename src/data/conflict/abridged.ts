/**
 * Abridged conflict tables, the compact form in which a table is sent to one bank. An abridged table is
 * bit-packed, and omits the digests that its recipient can compute from its own records. The encoding is not
 * canonical: only the restored table and its digest count.
 */

import { concatBytes } from '../../crypto/encoding/bytes.js';
import { encodingError, Reader, Writer } from '../../crypto/encoding/io.js';
import { readUint32, writeUint32 } from '../base/leaf.js';
import { KEY_ID_LENGTH, VERSION_DIGEST_LENGTH } from '../sketch/sketch-key.js';
import { isBaseRowId } from './base-version.js';
import { BitReader, BitWriter, bitsFor } from './bits.js';
import { type ConflictRow, type ConflictTable, largestGroup } from './conflict.js';
import { type ClassRule, classify } from './key-class.js';

/**
 * Returns whether the bytes are an abridged table. A full table that starts with 0 has no rows and is one
 * byte long.
 */
export const isAbridged = (table: Uint8Array): boolean => table.length > 1 && table[0] === 0;

/**
 * Returns how many of a key id's first 32 bits are written verbatim. The bits above them are written as the
 * difference from the previous row's (Elias-Fano coding).
 */
const lowBits = (rows: number): number => 32 - (bitsFor(rows + 2) - 1);

/** Returns whether listing `positions` input indexes takes fewer bits than a bitmap of all inputs. */
const isListShorter = (positions: number, inputs: number): boolean => positions * bitsFor(inputs) < inputs;

/**
 * Returns a function that abridges the table for one recipient, given by its index among the inputs. With ten
 * inputs, a row in which one input differs takes 9 bytes. That input alone is sent 16 bytes more: the digest
 * of the version that it lacks.
 */
export function abridgeTable({ inputs, rows }: ConflictTable): (position: number) => Uint8Array {
  const writer = new Writer();
  const out = new BitWriter(writer);
  out.bits(0, 8);
  out.gamma(rows.length + 1);
  const low = lowBits(rows.length);
  let before = 0;
  for (const row of rows) {
    const prefix = readUint32(row.id, 0);
    const high = Math.floor(prefix / 2 ** low);
    out.unary(high - before);
    before = high;
    out.bits(prefix, low);
    out.bits(readUint32(row.id, 4), 32);
    writeColumn(out, row, inputs);
    if (isBaseRowId(row.id)) out.bits(row.baseVersion ?? 0, bitsFor(row.digests.length + 1));
    for (const digest of row.digests) out.bits(digest ? 1 : 0, 1);
    out.gamma((row.prefixes?.bits ?? 0) + 1);
  }
  out.finish();
  return (position) => {
    const unknown = new Writer();
    for (const { column, digests, prefixes } of rows) {
      for (const [v, digest] of digests.entries())
        if (digest && column[position] !== v + 1) unknown.bytes(digest);
      for (const prefix of prefixes?.values ?? []) if (prefix) unknown.bytes(prefix);
    }
    return concatBytes(writer.view(), unknown.view());
  };
}

function writeColumn(
  out: BitWriter,
  { column, digests: { length: versions } }: ConflictRow,
  inputs: number,
): void {
  // Versions are numbered by support, so the largest group is version 1 or absence and fits in one bit.
  const usual = largestGroup(column, versions);
  const positions = [...column.keys()].filter((position) => column[position] !== usual);
  out.gamma(versions);
  out.bits(usual, 1);
  out.gamma(positions.length);
  if (isListShorter(positions.length, inputs))
    for (const position of positions) out.bits(position, bitsFor(inputs));
  else for (const version of column) out.bits(version === usual ? 0 : 1, 1);
  for (const position of positions) out.bits(Math.max(0, column[position]! - 1), bitsFor(versions));
}

function readColumn(bits: BitReader, inputs: number, versions: number): number[] {
  const usual = bits.bits(1);
  const column = new Array<number>(inputs).fill(usual);
  const length = bits.gamma(inputs);
  const positions = isListShorter(length, inputs)
    ? Array.from({ length }, () => bits.below(inputs))
    : [...column.keys()].filter(() => bits.bits(1) === 1);
  for (const position of positions) {
    const other = bits.below(versions);
    column[position] = other < usual ? other : other + 1;
  }
  return column;
}

/** The bank that restores an abridged table. */
export interface TableRecipient {
  /** The number of inputs, which is the number of columns in the table. */
  readonly inputs: number;
  /** The bank's index among the inputs. */
  readonly position: number;
  /** Returns the bank's own version digest for a key id, or null if it lacks the key. */
  readonly ownDigest: (id: Uint8Array) => Uint8Array | null;
}

/**
 * Restores a table that was abridged for this recipient. If the recipient does not hold what its column says,
 * the result is a different table. The result is not validated: the caller must encode it, compare its digest
 * and decode it strictly.
 *
 * @param maxRows the row limit, which is checked before any row is read
 * @throws `EncodingError` for malformed bytes, or if the recipient lacks a record whose digest was omitted
 */
export function restoreTable(
  bytes: Uint8Array,
  { inputs, position, ownDigest: held }: TableRecipient,
  rule: ClassRule,
  maxRows: number,
): ConflictTable {
  const reader = new Reader(bytes);
  const bits = new BitReader(reader);
  bits.bits(8);
  const count = bits.gamma(Math.min(maxRows, bytes.length) + 1) - 1;
  const low = lowBits(count);
  let high = 0;
  const bare = Array.from({ length: count }, () => {
    const id = new Uint8Array(KEY_ID_LENGTH);
    high += bits.unary(2 ** (32 - low) - 1 - high);
    writeUint32(high * 2 ** low + bits.bits(low), id, 0);
    writeUint32(bits.bits(32), id, 4);
    const versions = bits.gamma(inputs);
    const column = readColumn(bits, inputs, versions);
    const baseVersion = isBaseRowId(id) ? bits.below(versions + 1) : 0;
    const shown = Array.from({ length: versions }, () => bits.bits(1) === 1);
    return { id, column, baseVersion, shown, first: bits.gamma(8 * VERSION_DIGEST_LENGTH + 1) - 1 };
  });
  const rows = bare.map(({ id, column, baseVersion, shown, first }): ConflictRow => {
    const digests = shown.map((isShown, v) => {
      if (!isShown) return null;
      if (column[position] !== v + 1) return reader.bytes(VERSION_DIGEST_LENGTH, 'version digest');
      return held(id) ?? encodingError({ code: 'ENCODING_OUT_OF_RANGE', what: 'own version' });
    });
    const prefix = (isShown: boolean, v: number) =>
      isShown || v + 1 === baseVersion ? null : reader.bytes(Math.ceil(first / 8), 'first bits');
    const prefixes = first === 0 ? null : { bits: first, values: shown.map(prefix) };
    const classification = classify(column, rule);
    return { id, column, ...(baseVersion > 0 && { baseVersion }), digests, prefixes, classification };
  });
  reader.finish();
  return { inputs, rows };
}
