import { MAX_WRITTEN } from '../../crypto/hashes/sha256.js';
import { layerAbove, leafHash, leafHashes } from '../../crypto/merkle/layers.js';
import { DIGEST, type RecordStorage } from './record-store.js';

/** Read access to digests by row. The digests of a row never change. */
type Digests = Pick<RecordStorage, 'digestsAround'>;

/**
 * The number of buckets that are hashed together when a tree is built, so that their digests span few disk
 * pages. A bucket is a leaf of the tree: the records whose key digests start with the same bits.
 */
const BUCKETS_PER_BATCH = 256;
/** The maximum average number of records in a bucket. */
const BUCKET_SIZE = 8;

/**
 * Returns the depth of the tree: the fewest leading bits of a key digest that keep the average bucket within
 * {@link BUCKET_SIZE}.
 */
const bitsFor = (records: number): number =>
  32 - Math.clz32(Math.max(1, Math.ceil(records / BUCKET_SIZE)) - 1);

/** A Merkle tree over some rows of a store, which can be updated incrementally to another set of rows. */
class BucketTree {
  /** The node hashes. Node 1 is the root, and nodes 2i and 2i + 1 are the children of node i. */
  readonly #nodes: Uint8Array;
  #rows: Uint32Array | null = null;

  constructor(
    private readonly store: Digests,
    readonly bits: number,
  ) {
    this.#nodes = new Uint8Array(2 * DIGEST * 2 ** bits);
  }

  rootOf(rows: Uint32Array): Uint8Array {
    if (this.#rows) this.#update(rows, this.#changed(this.#rows, rows));
    else this.#build(rows);
    this.#rows = rows;
    return this.#nodes.slice(DIGEST, 2 * DIGEST);
  }

  #update(rows: Uint32Array, { buckets, bounds }: StaleBuckets): void {
    let positions = buckets.map((bucket) => (1 << this.bits) + bucket);
    this.#put(positions, this.#leaves(rows, bounds));
    for (let level = 0; level < this.bits; level++) {
      positions = positions
        .map((position) => position >> 1)
        .filter((position, i, all) => i === 0 || position !== all[i - 1]);
      const pairs = new Uint8Array(2 * DIGEST * positions.length);
      for (const [i, position] of positions.entries()) {
        pairs.set(this.#nodes.subarray(2 * DIGEST * position, 2 * DIGEST * (position + 1)), 2 * DIGEST * i);
      }
      this.#put(positions, layerAbove(pairs));
    }
  }

  #put(positions: readonly number[], hashes: Uint8Array): void {
    for (let i = 0; i < positions.length; i++) copyDigest(hashes, i, this.#nodes, DIGEST * positions[i]!);
  }

  /**
   * Returns the bucket of the record at a position. Past the last record, it returns the number of buckets.
   */
  #bucketAt(rows: Uint32Array, position: number): number {
    if (position >= rows.length) return 1 << this.bits;
    const { first, keyDigests: keys } = this.store.digestsAround(rows[position]!);
    const at = DIGEST * (rows[position]! - first);
    return (
      ((keys[at]! << 23) | (keys[at + 1]! << 15) | (keys[at + 2]! << 7) | (keys[at + 3]! >> 1)) >>
      (31 - this.bits)
    );
  }

  #build(rows: Uint32Array): void {
    const count = 1 << this.bits;
    for (let first = 0, position = 0; first < count; first += BUCKETS_PER_BATCH) {
      const bounds: number[] = [];
      for (let bucket = first; bucket < Math.min(count, first + BUCKETS_PER_BATCH); bucket++) {
        const from = position;
        while (this.#bucketAt(rows, position) === bucket) position++;
        bounds.push(from, position);
      }
      this.#nodes.set(this.#leaves(rows, bounds), DIGEST * (count + first));
    }
    for (let at = DIGEST * count; at > DIGEST; at /= 2) {
      this.#nodes.set(layerAbove(this.#nodes.subarray(at, 2 * at)), at / 2);
    }
  }

  #changed(before: Uint32Array, rows: Uint32Array): StaleBuckets {
    const stale: StaleBuckets = { buckets: [], bounds: [] };
    for (let old = 0, position = 0; old < before.length || position < rows.length;) {
      if (before[old] === rows[position]) {
        old++;
        position++;
        continue;
      }
      const bucket = Math.min(this.#bucketAt(before, old), this.#bucketAt(rows, position));
      let from = position;
      while (from > 0 && this.#bucketAt(rows, from - 1) === bucket) from--;
      while (this.#bucketAt(before, old) === bucket) old++;
      while (this.#bucketAt(rows, position) === bucket) position++;
      stale.buckets.push(bucket);
      stale.bounds.push(from, position);
    }
    return stale;
  }

  #leaves(rows: Uint32Array, bounds: readonly number[]): Uint8Array {
    const length = (i: number): number => DIGEST * (bounds[2 * i + 1]! - bounds[2 * i]!);
    const write = (i: number, memory: Uint8Array, at: number): number => {
      let end = at;
      for (let position = bounds[2 * i]!; position < bounds[2 * i + 1]!; position++) {
        // This call cannot start another hash, because finding the bounds already computed these digests.
        const { first, digests } = this.store.digestsAround(rows[position]!);
        end = copyDigest(digests, rows[position]! - first, memory, end);
      }
      return end;
    };
    const count = bounds.length / 2;
    const leaves = leafHashes(count, (i, memory, at) =>
      length(i) < MAX_WRITTEN ? write(i, memory, at) : at,
    );
    // An attacker who chooses keys can make a bucket too large for the batch hasher's buffer. Such a bucket
    // is hashed separately.
    for (let i = 0; i < count; i++) {
      if (length(i) < MAX_WRITTEN) continue;
      const crowded = new Uint8Array(length(i));
      write(i, crowded, 0);
      leaves.set(leafHash(crowded), DIGEST * i);
    }
    return leaves;
  }
}

/** The buckets to rehash, in ascending order, with the start and end position of each one's records. */
interface StaleBuckets {
  readonly buckets: number[];
  readonly bounds: number[];
}

/** Copies the `i`-th digest of `digests` into `memory` at offset `to`, and returns the end offset. */
export function copyDigest(digests: Uint8Array, i: number, memory: Uint8Array, to: number): number {
  for (let k = 0, from = DIGEST * i; k < DIGEST; k++) memory[to + k] = digests[from + k]!;
  return to + DIGEST;
}

/**
 * The cache of trees for each store. It keeps the two most recently used depths, because a whole dataset and
 * its part of the common set may need different depths.
 */
const trees = new WeakMap<Digests, readonly BucketTree[]>();

/**
 * Returns the Merkle root of a set of N records, 32 bytes, which depends only on the set. It is the RFC 6962
 * root of 2^b leaves, where b is the smallest number with N ≤ 8·2^b. Leaf i consists of the record digests,
 * in key-digest order, of the records whose key digest starts with the b bits of i.
 *
 * A record's leaf does not depend on its position, so a later call for the same store rehashes only the
 * buckets that changed, unless b has changed. The root is not hiding: it confirms guesses, so it is shown
 * only with a salt.
 *
 * @param rows the rows in key-digest order; the array is retained and must not be modified
 */
export function recordsRoot(store: Digests, rows: Uint32Array): Uint8Array {
  const bits = bitsFor(rows.length);
  const known = trees.get(store) ?? [];
  const tree = known.find((each) => each.bits === bits) ?? new BucketTree(store, bits);
  trees.set(store, [tree, ...known.filter((each) => each !== tree)].slice(0, 2));
  return tree.rootOf(rows);
}
