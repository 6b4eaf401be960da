import { DIGEST, type RecordStorage } from './record-store.js';

type Keys = { readonly keyDigests: Uint8Array };

/** Compares the key digest of a row with 32 bytes that begin at `at`. */
function compareKey({ keyDigests }: Keys, row: number, bytes: Uint8Array, at: number): number {
  for (let i = 0, own = DIGEST * row; i < DIGEST; i++) {
    const difference = keyDigests[own + i]! - bytes[at + i]!;
    if (difference !== 0) return difference;
  }
  return 0;
}

/**
 * These rows in order of key digest.
 *
 * Numbers are sorted many times as fast as by a function: so each row is one, whose upper bits are the first of its digest
 * and whose lower ones its place. Where digests begin alike, which takes as many tries as there are such beginnings, the
 * whole of them is compared.
 */
export function sortByKey(store: Keys, rows: Uint32Array): Uint32Array {
  const places = 2 ** Math.ceil(Math.log2(rows.length + 1));
  const beginnings = 2 ** 53 / places;
  const { keyDigests } = store;
  const keys = new Float64Array(rows)
    .map((row, place) => {
      let beginning = 0;
      for (let i = 0; i < 6; i++) beginning = beginning * 256 + keyDigests[DIGEST * row + i]!;
      return Math.floor(beginning / (2 ** 48 / Math.min(beginnings, 2 ** 48))) * places + place;
    })
    .sort();
  const beginningAt = (i: number): number => Math.floor(keys[i]! / places);
  const sorted = rows.map((_, i) => rows[keys[i]! - places * beginningAt(i)]!);
  for (let from = 0; from < sorted.length; ) {
    let to = from + 1;
    while (to < sorted.length && beginningAt(to) === beginningAt(from)) to++;
    if (to > from + 1)
      sorted.subarray(from, to).sort((a, b) => compareKey(store, a, store.keyDigests, DIGEST * b));
    from = to;
  }
  return sorted;
}

/** The place of the row with this key digest among rows in key order, by halving; −1 − the place where it would be. */
export function searchKey(store: RecordStorage, rows: Uint32Array, keyDigest: Uint8Array): number {
  let [low, high] = [0, rows.length];
  // Anything but a digest is nowhere, wherever it would be.
  if (keyDigest.length !== DIGEST) return -1;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const block = store.digestsAround(rows[middle]!);
    const order = compareKey(block, rows[middle]! - block.first, keyDigest, 0);
    if (order === 0) return middle;
    if (order < 0) low = middle + 1;
    else high = middle;
  }
  return -1 - low;
}

/**
 * Finds a row by its key digest while rows are still added: an open hash table. To make keys share a path through it takes
 * as many digests for each as the square of the table's size, so that no file makes lookups slow.
 */
export class KeyIndex {
  /** Row + 1, or 0. At most half full. */
  #slots = new Uint32Array(16);
  #count = 0;

  constructor(private readonly store: Keys) {}

  /** The row with the key digest that begins at `at`, or −1. */
  find(bytes: Uint8Array, at = 0): number {
    return this.#slots[this.#slotOf(bytes, at)]! - 1;
  }

  /** Adds a row of the store; it must not be there yet. */
  add(row: number): void {
    if (2 * ++this.#count > this.#slots.length) {
      const rows = this.#slots.filter((slot) => slot > 0);
      this.#slots = new Uint32Array(4 * this.#slots.length);
      for (const slot of rows) this.#put(slot - 1);
    }
    this.#put(row);
  }

  #put(row: number): void {
    this.#slots[this.#slotOf(this.store.keyDigests, DIGEST * row)] = row + 1;
  }

  /** The slot of the key digest that begins at `at`, or the empty one where it would be. */
  #slotOf(bytes: Uint8Array, at: number): number {
    const word = (from: number): number =>
      bytes[from]! | (bytes[from + 1]! << 8) | (bytes[from + 2]! << 16) | (bytes[from + 3]! << 24);
    const mask = this.#slots.length - 1;
    const step = word(at + 4) | 1;
    for (let slot = word(at) & mask; ; slot = (slot + step) & mask) {
      const row = this.#slots[slot]! - 1;
      if (row < 0 || compareKey(this.store, row, bytes, at) === 0) return slot;
    }
  }
}
