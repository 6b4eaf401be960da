import { DIGEST, type RecordStorage } from './record-store.js';

type Keys = { readonly keyDigests: Uint8Array };

/** Compares the digest at offset `from` of `a` with the digest at offset `at` of `b`. */
export function compareDigests(a: Uint8Array, from: number, b: Uint8Array, at: number): number {
  for (let i = 0; i < DIGEST; i++) {
    const difference = a[from + i]! - b[at + i]!;
    if (difference !== 0) return difference;
  }
  return 0;
}

/**
 * Returns the rows sorted by key digest.
 *
 * A typed array sorts many times faster without a comparator, so each row is packed into one double: the
 * leading bits of its digest, followed by its index. Only rows with equal leading bits are then compared in
 * full. Crafting such a collision takes as many tries as there are possible prefixes.
 */
export function sortByKey(store: Keys, rows: Uint32Array): Uint32Array {
  const positions = 2 ** Math.ceil(Math.log2(rows.length + 1));
  const prefixes = 2 ** 53 / positions;
  const { keyDigests } = store;
  const keys = new Float64Array(rows)
    .map((row, position) => {
      let prefix = 0;
      for (let i = 0; i < 6; i++) prefix = prefix * 256 + keyDigests[DIGEST * row + i]!;
      return Math.floor(prefix / (2 ** 48 / Math.min(prefixes, 2 ** 48))) * positions + position;
    })
    .sort();
  const prefixAt = (i: number): number => Math.floor(keys[i]! / positions);
  const sorted = rows.map((_, i) => rows[keys[i]! - positions * prefixAt(i)]!);
  for (let from = 0; from < sorted.length;) {
    let to = from + 1;
    while (to < sorted.length && prefixAt(to) === prefixAt(from)) to++;
    if (to > from + 1) {
      sorted
        .subarray(from, to)
        .sort((a, b) => compareDigests(keyDigests, DIGEST * a, keyDigests, DIGEST * b));
    }
    from = to;
  }
  return sorted;
}

/**
 * Finds a key digest among sorted rows by binary search. Returns its position, or −1 minus the insertion
 * point if it is missing.
 */
export function searchKey(store: RecordStorage, rows: Uint32Array, keyDigest: Uint8Array): number {
  let low = 0;
  let high = rows.length;
  // A value of the wrong length matches no row.
  if (keyDigest.length !== DIGEST) return -1;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const block = store.digestsAround(rows[middle]!);
    const order = compareDigests(block.keyDigests, DIGEST * (rows[middle]! - block.first), keyDigest, 0);
    if (order === 0) return middle;
    if (order < 0) low = middle + 1;
    else high = middle;
  }
  return -1 - low;
}

/**
 * An open-addressing hash table that finds rows by key digest while rows are still being added. A crafted
 * file cannot make lookups slow: finding a key with a chosen probe sequence takes about m² hashes for a table
 * of m slots.
 */
export class KeyIndex {
  /** The hash table: each slot holds row + 1, or 0 if it is empty. It is at most half full. */
  #slots = new Uint32Array(16);
  #count = 0;

  constructor(private readonly store: Keys) {}

  /** Returns the row whose key digest is at offset `at` of `bytes`, or −1. */
  find(bytes: Uint8Array, at = 0): number {
    return this.#slots[this.#slotOf(bytes, at)]! - 1;
  }

  /** Indexes a row of the store. Its key must not be in the index yet. */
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

  /** Returns the slot of the key digest at offset `at`, or the empty slot where it would go. */
  #slotOf(bytes: Uint8Array, at: number): number {
    const word = (from: number): number =>
      bytes[from]! | (bytes[from + 1]! << 8) | (bytes[from + 2]! << 16) | (bytes[from + 3]! << 24);
    const mask = this.#slots.length - 1;
    const step = word(at + 4) | 1;
    for (let slot = word(at) & mask; ; slot = (slot + step) & mask) {
      const row = this.#slots[slot]! - 1;
      if (row < 0 || compareDigests(this.store.keyDigests, DIGEST * row, bytes, at) === 0) return slot;
    }
  }
}
