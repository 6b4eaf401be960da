/**
 * A multiset of an export's rows, with which the next export is compared in any order. Memory holds 96 bits
 * of each row's SipHash under a secret random key, so nobody who can plant rows can make two of them collide.
 * The rows themselves are on scratch pages, and are read only once they have left the export.
 */

import { Writer } from '../../crypto/encoding/encoding.js';
import { SIPHASH_KEY_LENGTH, sipHashBytes, sipHashKey } from '../../crypto/hashes/siphash.js';
import { copyInto } from '../../data/records/record-store.js';
import { randomBytes } from '../../system/random.js';
import type { PageFile } from '../datasets/page-file.js';

/** The 32-bit words that are kept of a row's hash. */
const HASH_WORDS = 3;
/** The length after which a page ends with its current row. */
const PAGE_BYTES = 2 ** 15;
/** The bytes of the length that precedes each row on a page. */
const LENGTH_BYTES = 4;
const INITIAL_ENTRIES = 2 ** 8;

/**
 * Rows with a count each. An entry is the number of a distinct row, and stays when its count falls to zero.
 */
export class RowSet {
  /** The number of entries. */
  size = 0;
  /** The number of entries whose count is zero. */
  unused = 0;
  readonly #key = sipHashKey(randomBytes(SIPHASH_KEY_LENGTH));
  /** The hash of the row that was last looked up. */
  readonly #hash = new Uint32Array(4);
  #hashes: Uint32Array = new Uint32Array(HASH_WORDS * INITIAL_ENTRIES);
  #counts: Uint32Array = new Uint32Array(INITIAL_ENTRIES);
  /** A hash table with linear probing, at most half full. A slot holds an entry plus one, or zero. */
  #slots = new Uint32Array(2 * INITIAL_ENTRIES);
  /** The entry that was last found. */
  #latest = -1;
  /** The first entry of each page, including the one that is being filled. */
  readonly #pageStarts = [0];
  readonly #openPage = new Writer();

  constructor(private readonly pages: PageFile) {}

  /** Returns the entry of a row, or −1. */
  find(row: Uint8Array): number {
    sipHashBytes(this.#key, row, this.#hash);
    // Exports mostly keep their order, and the next entry is near in memory, unlike a slot.
    if (this.#latest + 1 < this.size && this.#hasHash(this.#latest + 1)) return ++this.#latest;
    const mask = this.#slots.length - 1;
    for (let slot = this.#hash[0]! & mask; this.#slots[slot] !== 0; slot = (slot + 1) & mask) {
      const entry = this.#slots[slot]! - 1;
      if (!this.#hasHash(entry)) continue;
      this.#latest = entry;
      return entry;
    }
    return -1;
  }

  /** Returns a copy of the counts, by entry. */
  counts(): Uint32Array {
    return this.#counts.slice(0, this.size);
  }

  /**
   * Adds a row, or with a change of −1 removes one that the set has.
   * @throws `StorageFault`, after which the set must be closed
   */
  add(row: Uint8Array, change: 1 | -1 = 1): void {
    const found = this.find(row);
    const entry = found < 0 ? this.#createEntry(row) : found;
    if (this.#counts[entry] === 0) this.unused--;
    this.#counts[entry]! += change;
    if (this.#counts[entry] === 0) this.unused++;
  }

  /**
   * Yields each row as often as `counts` says. It reads only the pages that hold such rows.
   * @throws `StorageFault`
   */
  *rows(counts = this.#counts): Generator<Uint8Array> {
    for (const [page, start] of this.#pageStarts.entries()) {
      const end = this.#pageStarts[page + 1];
      const wanted = counts.subarray(start, end ?? this.size);
      if (wanted.every((count) => count === 0)) continue;
      const bytes = end === undefined ? this.#openPage.view() : this.pages.read(page);
      const lengths = new DataView(bytes.buffer, bytes.byteOffset);
      let to = 0;
      for (const count of wanted) {
        const from = to + LENGTH_BYTES;
        to = from + lengths.getUint32(to);
        for (let i = 0; i < count; i++) yield bytes.slice(from, to);
      }
    }
  }

  close(): void {
    this.pages.close();
  }

  #hasHash(entry: number): boolean {
    for (let i = 0; i < HASH_WORDS; i++) {
      if (this.#hashes[HASH_WORDS * entry + i] !== this.#hash[i]) return false;
    }
    return true;
  }

  /** Creates an unused entry for the row that was last looked up. */
  #createEntry(row: Uint8Array): number {
    if (this.size === this.#counts.length) this.#grow();
    const entry = this.size++;
    this.unused++;
    for (let i = 0; i < HASH_WORDS; i++) this.#hashes[HASH_WORDS * entry + i] = this.#hash[i]!;
    this.#index(entry);
    this.#openPage.uint(row.length, LENGTH_BYTES, 'row');
    this.#openPage.bytes(row);
    if (this.#openPage.length >= PAGE_BYTES) {
      this.pages.append(this.#openPage.view());
      this.#pageStarts.push(this.size);
      this.#openPage.clear();
    }
    return entry;
  }

  #index(entry: number): void {
    const mask = this.#slots.length - 1;
    let slot = this.#hashes[HASH_WORDS * entry]! & mask;
    while (this.#slots[slot] !== 0) slot = (slot + 1) & mask;
    this.#slots[slot] = entry + 1;
  }

  #grow(): void {
    this.#hashes = copyInto(new Uint32Array(2 * this.#hashes.length), this.#hashes);
    this.#counts = copyInto(new Uint32Array(2 * this.#counts.length), this.#counts);
    this.#slots = new Uint32Array(2 * this.#counts.length);
    for (let entry = 0; entry < this.size; entry++) this.#index(entry);
  }
}
