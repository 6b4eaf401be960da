import { copyInto } from '../records/record-store.js';
import { copyWords, DIGEST_WORDS } from './paged-records.js';

/** The number of 32-bit words before an entry's record, which hold the key digest and the record digest. */
const DIGESTS = 2 * DIGEST_WORDS;

/**
 * Remembers the digests of records of one schema, so that several copies of a table hash each record once. A record
 * is compared in full, so a collision in the index costs a hash and never gives a wrong digest. Once the cache is
 * full, it takes no more records.
 *
 * A record is given as its length in bytes, followed by its bytes in whole words that are padded with zeros.
 */
export class DigestCache {
  /** Starts small, because allocating the full capacity makes the runtime collect all garbage, which small tables can avoid. */
  #entries = new Int32Array(2 ** 16);
  /** The offset of the last entry that had each value of a cheap hash, or 0 for none. */
  readonly #slots: Int32Array;
  #used = 1;
  /** The offset after the entry that was found last. */
  #next = 0;

  /** @param bytes the capacity, a power of two; the index takes an eighth as much again */
  constructor(private readonly bytes = 2 ** 26) {
    this.#slots = new Int32Array(bytes / 32);
  }

  /**
   * Looks up the record that takes the words from `from` to `end`. If it is known, its key digest and record digest are
   * copied into the same array at `to`.
   */
  find(words: Int32Array, from: number, end: number, to: number): boolean {
    // Copies of a table mostly have the same order, and the next entry is near in memory, unlike a slot.
    const isNext = this.#holds(this.#next, words, from, end);
    const entry = isNext ? this.#next : this.#slots[this.#slotOf(words, from, end)]!;
    if (!isNext && !this.#holds(entry, words, from, end)) return false;
    copyWords(this.#entries, entry, words, to, DIGESTS);
    this.#next = entry + DIGESTS + end - from;
    return true;
  }

  /** Returns whether an entry has the record that takes the words from `from` to `end`. */
  #holds(entry: number, words: Int32Array, from: number, end: number): boolean {
    if (entry === 0 || entry >= this.#used) return false;
    const entries = this.#entries;
    for (let at = from, known = entry + DIGESTS; at < end; at++, known++)
      if (words[at] !== entries[known]) return false;
    return true;
  }

  /** Adds the record that takes the words from `from` to `end`, with the two digests at `digests`. */
  add(words: Int32Array, from: number, end: number, digests: number): void {
    const entry = this.#used;
    const used = entry + DIGESTS + end - from;
    if (used > this.bytes / 4) return;
    if (used > this.#entries.length) this.#entries = copyInto(new Int32Array(this.bytes / 4), this.#entries);
    copyWords(words, digests, this.#entries, entry, DIGESTS);
    copyWords(words, from, this.#entries, entry + DIGESTS, end - from);
    this.#slots[this.#slotOf(words, from, end)] = entry;
    this.#used = used;
  }

  #slotOf(words: Int32Array, from: number, end: number): number {
    let mixed = 0;
    for (let at = from; at < end; at++) {
      mixed = Math.imul(mixed ^ words[at]!, 0x9e3779b1);
      mixed ^= mixed >>> 15;
    }
    // The high bits of a product depend on all bits of its factors.
    return Math.imul(mixed, 0x85ebca6b) >>> (Math.clz32(this.#slots.length) + 1);
  }
}
