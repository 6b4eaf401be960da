import { type Reader, throwEncodingError, type Writer } from '../../../crypto/encoding/io.js';

/** Returns the number of bits needed to distinguish `values` values. `values` must be at least 1. */
export const bitsFor = (values: number): number => 32 - Math.clz32(values - 1);

/** Returns how many low bits Elias-Fano coding writes verbatim for each of `count` numbers below `range`. */
const lowBits = (count: number, range: number): number => bitsFor(Math.ceil(range / (2 * count + 1)));

/** Writes a bit stream, most significant bit first. */
export class BitWriter {
  /**
   * The bits of the incomplete byte, preceded by a sentinel 1 bit whose position shows how many there are.
   */
  #pending = 1;

  constructor(private readonly writer: Writer) {}

  /** Writes the lowest `width` bits of a value, at most 32. */
  bits(value: number, width: number): void {
    for (let i = width - 1; i >= 0; i--) {
      this.#pending = (this.#pending << 1) | ((value >>> i) & 1);
      if (this.#pending < 256) continue;
      this.writer.uint(this.#pending - 256, 1, 'bits');
      this.#pending = 1;
    }
  }

  /** Writes `value` zeros and then a one. */
  unary(value: number): void {
    for (let i = 0; i < value; i++) this.bits(0, 1);
    this.bits(1, 1);
  }

  /** Writes a positive number in Elias gamma code. */
  gamma(value: number): void {
    const width = bitsFor(value + 1) - 1;
    this.unary(width);
    this.bits(value, width);
  }

  /** Writes numbers below `range` (at most 2^32) that never decrease, in Elias-Fano coding. */
  ascending(values: readonly number[], range: number): void {
    const low = lowBits(values.length, range);
    let before = 0;
    for (const value of values) {
      const high = Math.floor(value / 2 ** low);
      this.unary(high - before);
      this.bits(value, low);
      before = high;
    }
  }

  /** Fills the last byte with zeros. */
  finish(): void {
    while (this.#pending !== 1) this.bits(0, 1);
  }
}

/**
 * Reads what {@link BitWriter} wrote. Methods throw `EncodingError` at the end of the input, or if a number
 * exceeds its limit.
 */
export class BitReader {
  #byte = 0;
  #left = 0;

  constructor(private readonly reader: Reader) {}

  /** Reads a number of `width` bits, at most 32. */
  bits(width: number): number {
    let value = 0;
    for (let i = 0; i < width; i++) {
      if (this.#left === 0) {
        this.#byte = this.reader.uint(1, 'bits');
        this.#left = 8;
      }
      value = 2 * value + ((this.#byte >> --this.#left) & 1);
    }
    return value;
  }

  /** Reads a number from 0 to `values − 1`. */
  below(values: number): number {
    return atMost(this.bits(bitsFor(values)), values - 1);
  }

  /** Reads zeros up to the next one, and returns their number. */
  unary(limit: number): number {
    let value = 0;
    while (this.bits(1) === 0) atMost(++value, limit);
    return value;
  }

  /** Reads a number from 1 to `limit` in Elias gamma code. */
  gamma(limit: number): number {
    const width = this.unary(31);
    return atMost(2 ** width + this.bits(width), limit);
  }

  /** Reads `count` numbers below `range` in Elias-Fano coding. It does not check that they ascend. */
  ascending(count: number, range: number): number[] {
    const low = lowBits(count, range);
    let high = 0;
    return Array.from({ length: count }, () => {
      high += this.unary(range / 2 ** low);
      return atMost(high * 2 ** low + this.bits(low), range - 1);
    });
  }
}

const atMost = (got: number, limit: number): number =>
  got > limit ? throwEncodingError({ code: 'ENCODING_TOO_LARGE', what: 'number in bits', limit, got }) : got;
