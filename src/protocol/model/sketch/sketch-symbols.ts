import { littleEndian32 } from '../../../crypto/hashes/siphash.js';
import { copyInto } from '../../../data/records/record-store.js';
import { ITEM_LANES, SKETCH_ITEM_LENGTH, throwSketchError } from './sketch-key.js';

/** The maximum number of symbols in a sketch, enough for about a million differences. */
export const MAX_SKETCH_SYMBOLS = 2 ** 21;

/** The length of a symbol's contents in lanes (32-bit words). */
export const SYMBOL_LANES = ITEM_LANES + 1;

const FIXED_LENGTH = SKETCH_ITEM_LENGTH + 4;
const MAX_COUNT = 2 ** 30;
const MAX_COUNT_LENGTH = 5;

/**
 * The minimum length of an encoded symbol: a one-byte count, the XOR of its items and the XOR of their
 * checksums.
 */
export const MIN_SYMBOL_LENGTH = FIXED_LENGTH + 1;
/** The maximum length of such a symbol, which has a five-byte count. */
export const MAX_SYMBOL_LENGTH = FIXED_LENGTH + MAX_COUNT_LENGTH;

/** A growable sequence of coded symbols in flat arrays. */
export class Symbols {
  /** The number of symbols. */
  length = 0;
  /** The number of items in each symbol. It can be negative in the difference of two sketches. */
  counts = new Int32Array(64);
  /**
   * The contents of the symbols. Each is the XOR of its items, then one lane with the XOR of their checksums.
   */
  lanes = new Uint32Array(this.counts.length * SYMBOL_LANES);

  /** Appends empty symbols up to `length`. */
  extend(length: number): void {
    if (length > this.counts.length) {
      const capacity = Math.max(length, 2 * this.counts.length);
      this.counts = copyInto(new Int32Array(capacity), this.counts);
      this.lanes = copyInto(new Uint32Array(capacity * SYMBOL_LANES), this.lanes);
    }
    this.length = Math.max(this.length, length);
  }

  /** Adds an item to a symbol, or removes it if `sign` is −1. */
  mix(symbol: number, items: Uint32Array, from: number, checksum: number, sign: 1 | -1): void {
    const { lanes } = this;
    const at = symbol * SYMBOL_LANES;
    this.counts[symbol]! += sign;
    lanes[at + SYMBOL_LANES - 1]! ^= checksum;
    // The loop is unrolled, because it runs about fifteen times for each record of a dataset.
    lanes[at]! ^= items[from]!;
    lanes[at + 1]! ^= items[from + 1]!;
    lanes[at + 2]! ^= items[from + 2]!;
    lanes[at + 3]! ^= items[from + 3]!;
    lanes[at + 4]! ^= items[from + 4]!;
    lanes[at + 5]! ^= items[from + 5]!;
  }

  /** Returns whether a symbol's count, items and checksums are all zero. */
  isEmpty(symbol: number): boolean {
    if (this.counts[symbol] !== 0) return false;
    const at = symbol * SYMBOL_LANES;
    for (let lane = 0; lane < SYMBOL_LANES; lane++) if (this.lanes[at + lane] !== 0) return false;
    return true;
  }
}

/**
 * Encodes `count` symbols, starting at `from`. Each is its count in LEB128, then the XOR of its items and the
 * XOR of their checksums, little-endian. For up to 100,000 records, all but the first few symbols take 29 or
 * 30 bytes.
 *
 * A four-byte checksum is enough. A sum of several items passes as a single item with probability 2^−32 times
 * the symbol's density, because the decoder also checks that the item maps to that symbol. It must then still
 * be consistent with the local set and leave every symbol empty.
 */
export function encodeSymbols(symbols: Symbols, from: number, count: number): Uint8Array {
  const out = new Uint8Array(count * MAX_SYMBOL_LENGTH);
  const view = new DataView(out.buffer);
  let offset = 0;
  for (let symbol = from; symbol < from + count; symbol++) {
    let rest = symbols.counts[symbol]!;
    for (; rest >= 128; rest >>>= 7) out[offset++] = (rest & 127) | 128;
    out[offset++] = rest;
    for (let lane = 0; lane < SYMBOL_LANES; lane++, offset += 4) {
      view.setUint32(offset, symbols.lanes[symbol * SYMBOL_LANES + lane]!, true);
    }
  }
  return out.slice(0, offset);
}

/**
 * Decodes symbols strictly, refusing anything that {@link encodeSymbols} would not write. A sender's counts
 * are never negative, and none may exceed that of symbol 0, which holds every item.
 *
 * @param limit the maximum number of symbols, which is checked before anything is allocated
 * @param items the count of symbol 0, or null if the bytes start with symbol 0
 * @throws `SKETCH_MALFORMED`
 */
export function decodeSymbols(bytes: Uint8Array, limit: number, items: number | null): Symbols {
  const symbols = new Symbols();
  if (bytes.length > limit * MAX_SYMBOL_LENGTH) {
    throwSketchError({ code: 'SKETCH_MALFORMED', reason: 'limit', symbol: limit });
  }
  symbols.extend(Math.min(limit, Math.floor(bytes.length / MIN_SYMBOL_LENGTH)));
  let most = items ?? MAX_COUNT;
  let symbol = 0;
  for (let offset = 0; offset < bytes.length; symbol++) {
    if (symbol === limit) throwSketchError({ code: 'SKETCH_MALFORMED', reason: 'limit', symbol });
    let count = 0;
    for (let shift = 0; ; shift += 7) {
      const byte = bytes[offset++];
      if (byte === undefined) throwSketchError({ code: 'SKETCH_MALFORMED', reason: 'truncated', symbol });
      count += (byte & 127) * 2 ** shift;
      // A final zero byte is a non-minimal encoding, and a varint of more than five bytes exceeds any count.
      if ((byte === 0 && shift > 0) || count > most || (shift === 28 && byte >= 128)) {
        throwSketchError({ code: 'SKETCH_MALFORMED', reason: 'count', symbol });
      }
      if (byte < 128) break;
    }
    if (offset + FIXED_LENGTH > bytes.length) {
      throwSketchError({ code: 'SKETCH_MALFORMED', reason: 'truncated', symbol });
    }
    if (symbol === 0 && items === null) most = count;
    symbols.counts[symbol] = count;
    for (let lane = 0; lane < SYMBOL_LANES; lane++, offset += 4) {
      symbols.lanes[symbol * SYMBOL_LANES + lane] = littleEndian32(bytes, offset);
    }
  }
  symbols.length = symbol;
  return symbols;
}
