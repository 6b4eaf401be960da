// A table as it is sent to one input: packed into bits, and without the digests of the versions that this input holds. It is a way
// of transport and has no canonical form: what counts is the table that is restored from it, and its digest.
import { concatBytes } from '../../crypto/encoding/bytes.js';
import { encodingError, Reader, Writer } from '../../crypto/encoding/encoding-io.js';
import { BitReader, BitWriter, bitsFor } from './bits.js';
import {
  type ConflictRow,
  type ConflictTable,
  KEY_ID_LENGTH,
  largestGroup,
  VERSION_DIGEST_LENGTH,
} from './conflict.js';
import { type ClassRule, classify } from './key-class.js';

/** Whether these bytes are of an abridged table: a whole one that begins with 0 has no rows, and ends there. */
export const isAbridged = (table: Uint8Array): boolean => table.length > 1 && table[0] === 0;

const viewOf = (id: Uint8Array): DataView => new DataView(id.buffer, id.byteOffset, KEY_ID_LENGTH);

/** Of the first 32 bits of an id, those that stand as they are; the ones before stand as a difference (Elias and Fano). */
const lowBits = (rows: number): number => 32 - (bitsFor(rows + 2) - 1);

/** Whether so many places are shorter as a list than as a bit for each input. */
const isListShorter = (places: number, inputs: number): boolean => places * bitsFor(inputs) < inputs;

/**
 * The bytes of a table for each of its readers, by the reader's place in C. Among ten inputs a row in which one differs takes 9
 * bytes, and 16 more for that one.
 */
export function abridgeTable({ inputs, rows }: ConflictTable): (place: number) => Uint8Array {
  const writer = new Writer();
  const out = new BitWriter(writer);
  out.bits(0, 8);
  out.gamma(rows.length + 1);
  const low = lowBits(rows.length);
  let before = 0;
  for (const row of rows) {
    const id = viewOf(row.id);
    const high = Math.floor(id.getUint32(0) / 2 ** low);
    out.unary(high - before);
    before = high;
    out.bits(id.getUint32(0), low);
    out.bits(id.getUint32(4), 32);
    writeColumn(out, row, inputs);
    for (const digest of row.digests) out.bits(digest ? 1 : 0, 1);
    out.gamma((row.prefixes?.bits ?? 0) + 1);
  }
  out.finish();
  return (place) => {
    const unknown = new Writer();
    for (const { column, digests, prefixes } of rows) {
      for (const [v, digest] of digests.entries())
        if (digest && column[place] !== v + 1) unknown.bytes(digest);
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
  // Versions are numbered by support: the largest group is the first, or absence.
  const base = largestGroup(column, versions);
  const places = [...column.keys()].filter((place) => column[place] !== base);
  out.gamma(versions);
  out.bits(base, 1);
  out.gamma(places.length);
  if (isListShorter(places.length, inputs)) for (const place of places) out.bits(place, bitsFor(inputs));
  else for (const version of column) out.bits(version === base ? 0 : 1, 1);
  for (const place of places) out.bits(Math.max(0, column[place]! - 1), bitsFor(versions));
}

function readColumn(bits: BitReader, inputs: number, versions: number): number[] {
  const base = bits.bits(1);
  const column = new Array<number>(inputs).fill(base);
  const length = bits.gamma(inputs);
  const places = isListShorter(length, inputs)
    ? Array.from({ length }, () => bits.below(inputs))
    : [...column.keys()].filter(() => bits.bits(1) === 1);
  for (const place of places) {
    const other = bits.below(versions);
    column[place] = other < base ? other : other + 1;
  }
  return column;
}

/** Who restores an abridged table. */
export interface TableRecipient {
  /** |C|. */
  readonly inputs: number;
  /** Its place in C. */
  readonly position: number;
  /** Its own keyed version digest for a key id, or null. */
  readonly ownDigest: (id: Uint8Array) => Uint8Array | null;
}

/**
 * The table that was abridged for this reader, if it holds what its column says; else another one. Unchecked: it is to be encoded,
 * held against its digest, and read strictly.
 *
 * @param maxRows rows above this are refused before they are read
 * @throws `EncodingError`, also where the reader lacks a record whose digest was left out
 */
export function restoreTable(
  bytes: Uint8Array,
  { inputs, position: place, ownDigest: held }: TableRecipient,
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
    viewOf(id).setUint32(0, high * 2 ** low + bits.bits(low));
    viewOf(id).setUint32(4, bits.bits(32));
    const versions = bits.gamma(inputs);
    const column = readColumn(bits, inputs, versions);
    const shown = Array.from({ length: versions }, () => bits.bits(1) === 1);
    return { id, column, shown, first: bits.gamma(8 * VERSION_DIGEST_LENGTH + 1) - 1 };
  });
  const rows = bare.map(({ id, column, shown, first }): ConflictRow => {
    const digests = shown.map((isShown, v) => {
      if (!isShown) return null;
      if (column[place] !== v + 1) return reader.bytes(VERSION_DIGEST_LENGTH, 'version digest');
      return held(id) ?? encodingError({ code: 'ENCODING_OUT_OF_RANGE', what: 'own version' });
    });
    const prefix = (isShown: boolean) => (isShown ? null : reader.bytes(Math.ceil(first / 8), 'first bits'));
    const prefixes = first === 0 ? null : { bits: first, values: shown.map(prefix) };
    return { id, column, digests, prefixes, classification: classify(column, rule) };
  });
  reader.finish();
  return { inputs, rows };
}
