/**
 * An ordered index from digests to row numbers, by linear hashing (Litwin, 1980) on the leading bits.
 *
 * With n buckets, the buckets are the nodes n to 2n − 1 of a binary trie in heap order, so the index grows by
 * splitting node n and is never rebuilt. A bucket lists, in ascending order, entries of 8 bytes: the first 32
 * bits of a digest (its prefix) and a row number. Digests can share a prefix, so callers compare the rows
 * themselves.
 */

import { compareBytes } from '../../crypto/encoding/bytes.js';
import { copyInto } from '../records/record-store.js';
import { partitionIndex } from '../schema/integer.js';
import { AT, digestAt, readUint32 } from './leaf.js';
import type { ReadPage } from './versions.js';

const ENTRY = 8;
/** The average number of leaves for each bucket. */
const BUCKET_LEAVES = 96;

/** Returns the number of buckets for a base of this size. */
export const bucketsFor = (leaves: number): number => Math.ceil(leaves / BUCKET_LEAVES);

const depthOf = (node: number): number => 31 - Math.clz32(node);

/** Returns the least prefix under a node of the trie. */
const firstPrefix = (node: number): number => (node - 2 ** depthOf(node)) * 2 ** (32 - depthOf(node));

function bucketOf(prefix: number, buckets: number): number {
  const depth = depthOf(buckets) + 1;
  const node = (1 << depth) + (prefix >>> (32 - depth));
  return node < 2 * buckets ? node : node >>> 1;
}

/** Returns the offset of the first entry whose prefix is not below the given one. */
function lowerBound(bucket: Uint8Array, prefix: number): number {
  return ENTRY * partitionIndex(bucket.length / ENTRY, (i) => readUint32(bucket, ENTRY * i) < prefix);
}

/** A growing list of index entries, in 8 bytes each. */
export class IndexEntries {
  #entries = new BigUint64Array(8);
  #length = 0;

  /** Adds an entry, given the first 32 bits of the digest. */
  push(prefix: number, number: number): void {
    if (this.#length === this.#entries.length) {
      this.#entries = copyInto(new BigUint64Array(2 * this.#length), this.#entries);
    }
    this.#entries[this.#length++] = (BigInt(prefix) << 32n) | BigInt(number);
  }

  /** Empties the list, and yields its entries by bucket. */
  *drain(buckets: number): Generator<[node: number, entries: BigUint64Array]> {
    const sorted = this.#entries.subarray(0, this.#length).sort();
    this.#length = 0;
    for (let from = 0, to = 0; from < sorted.length; from = to) {
      const node = bucketOf(Number(sorted[from]! >> 32n), buckets);
      const end = BigInt(firstPrefix(node) + 2 ** (32 - depthOf(node))) << 32n;
      while (to < sorted.length && sorted[to]! < end) to++;
      yield [node, sorted.subarray(from, to)];
    }
  }
}

/** The read side of an index whose node i is the page `firstPage` + i. */
export class DigestIndex {
  constructor(
    private readonly readPage: ReadPage,
    protected readonly firstPage: number,
    public buckets: number,
  ) {}

  /** Returns the numbers of the rows whose digest has this prefix. */
  withPrefix(prefix: number): number[] {
    const bucket = this.read(this.firstPage + bucketOf(prefix, this.buckets));
    const found: number[] = [];
    for (
      let at = lowerBound(bucket, prefix);
      at < bucket.length && readUint32(bucket, at) === prefix;
      at += ENTRY
    ) {
      found.push(readUint32(bucket, at + 4));
    }
    return found;
  }

  /** Returns the numbers of the rows with the greatest prefix below this one. */
  belowPrefix(prefix: number): number[] {
    for (let limit = prefix; limit > 0;) {
      const node = bucketOf(limit - 1, this.buckets);
      const bucket = this.read(this.firstPage + node);
      const at = lowerBound(bucket, limit);
      if (at > 0) return this.withPrefix(readUint32(bucket, at - ENTRY));
      limit = firstPrefix(node);
    }
    return [];
  }

  protected read(page: number): Uint8Array {
    return this.readPage(page);
  }
}

/**
 * An index that is being changed. Changes are collected, and {@link flush} writes each bucket for them once.
 */
export class DigestIndexWriter extends DigestIndex {
  readonly added: IndexEntries = new IndexEntries();
  readonly removed: IndexEntries = new IndexEntries();
  /**
   * The page that was read last. Keys are looked up in ascending order, so many in a row need the same one.
   */
  #last: { readonly page: number; readonly bytes: Uint8Array } | null = null;

  constructor(
    read: ReadPage,
    private readonly writePage: (page: number, bytes: Uint8Array) => void,
    firstPage: number,
    buckets: number,
  ) {
    super(read, firstPage, buckets);
  }

  /** Grows the index to at least this many buckets, then removes and adds the collected entries. */
  flush(buckets: number): void {
    // An empty index is made in its final size, which saves all splits.
    if (this.buckets === 0 || (this.buckets === 1 && this.read(this.firstPage + 1).length === 0)) {
      for (let node = buckets; node < 2 * buckets; node++) {
        this.#write(this.firstPage + node, new Uint8Array(0));
      }
      this.buckets = buckets;
    }
    while (this.buckets < buckets) this.#split(this.buckets++);
    for (const [node, entries] of this.removed.drain(this.buckets)) {
      const removed = new Set(entries);
      this.#put(
        node,
        this.#entries(node).filter((entry) => !removed.has(entry)),
      );
    }
    for (const [node, entries] of this.added.drain(this.buckets)) {
      const old = this.#entries(node);
      const all = new BigUint64Array(old.length + entries.length);
      all.set(old);
      all.set(entries, old.length);
      this.#put(node, all.sort());
    }
  }

  protected override read(page: number): Uint8Array {
    if (this.#last?.page !== page) this.#last = { page, bytes: super.read(page) };
    return this.#last.bytes;
  }

  #write(page: number, bytes: Uint8Array): void {
    this.#last = null;
    this.writePage(page, bytes);
  }

  #split(node: number): void {
    const bucket = this.read(this.firstPage + node);
    const middle = lowerBound(bucket, firstPrefix(2 * node + 1));
    this.#write(this.firstPage + 2 * node, bucket.subarray(0, middle));
    this.#write(this.firstPage + 2 * node + 1, bucket.subarray(middle));
    this.#write(this.firstPage + node, new Uint8Array(0));
  }

  #entries(node: number): bigint[] {
    const bucket = this.read(this.firstPage + node);
    const view = new DataView(bucket.buffer, bucket.byteOffset, bucket.length);
    return Array.from({ length: bucket.length / ENTRY }, (_, i) => view.getBigUint64(ENTRY * i));
  }

  #put(node: number, entries: ArrayLike<bigint>): void {
    const view = new DataView(new ArrayBuffer(ENTRY * entries.length));
    for (let i = 0; i < entries.length; i++) view.setBigUint64(ENTRY * i, entries[i]!);
    this.#write(this.firstPage + node, new Uint8Array(view.buffer));
  }
}

/**
 * Returns the number of the leaf with the greatest key digest that is not above the given one. That is the
 * key's own row if it has one, and the sentinel if no key is lower.
 */
export function floorLeaf(
  index: DigestIndex,
  leafAt: (number: number) => Uint8Array,
  keyDigest: Uint8Array,
): number {
  const keyOf = (number: number): Uint8Array => digestAt(leafAt(number), AT.key);
  const prefix = readUint32(keyDigest, 0);
  const close = index.withPrefix(prefix).filter((number) => compareBytes(keyOf(number), keyDigest) <= 0);
  const candidates = close.length > 0 ? close : index.belowPrefix(prefix);
  return candidates.sort((a, b) => compareBytes(keyOf(a), keyOf(b))).at(-1) ?? 0;
}
