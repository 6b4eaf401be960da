import { joinBytes } from '../../crypto/encoding/bytes.js';
import { MAX_WRITTEN } from '../../crypto/hashes/sha256.js';
import { layerAbove, leafHash, leafHashes } from '../../crypto/merkle/merkle-layers.js';
import { DIGEST, type Entry, type RecordStorage } from './record-store.js';

/** Digests by row; those of a row never change. */
type Digests = Pick<RecordStorage, 'digestsAround'>;

/** Buckets of a new tree that are hashed together: their digests are on few pages. */
const BUCKETS_PER_BATCH = 256;
/** Most records of a bucket on average. */
const BUCKET_SIZE = 8;

/** The fewest bits for which {@link BUCKET_SIZE} holds. */
const bitsFor = (records: number): number =>
  32 - Math.clz32(Math.max(1, Math.ceil(records / BUCKET_SIZE)) - 1);

/** The tree over some rows of a store, which can be moved to others. */
class BucketTree {
  /** Node 1 is the root, 2i and 2i + 1 are the children of i. */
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
    let places = buckets.map((bucket) => (1 << this.bits) + bucket);
    this.#put(places, this.#leaves(rows, bounds));
    for (let level = 0; level < this.bits; level++) {
      places = places.map((place) => place >> 1).filter((place, i, all) => i === 0 || place !== all[i - 1]);
      const pairs = new Uint8Array(2 * DIGEST * places.length);
      for (const [i, place] of places.entries())
        pairs.set(this.#nodes.subarray(2 * DIGEST * place, 2 * DIGEST * (place + 1)), 2 * DIGEST * i);
      this.#put(places, layerAbove(pairs));
    }
  }

  #put(places: readonly number[], hashes: Uint8Array): void {
    for (let i = 0; i < places.length; i++) copyDigest(hashes, i, this.#nodes, DIGEST * places[i]!);
  }

  /** The bucket of the record at a place; beyond the last record, one beyond the last bucket. */
  #bucketAt(rows: Uint32Array, place: number): number {
    if (place >= rows.length) return 1 << this.bits;
    const { first, keyDigests: keys } = this.store.digestsAround(rows[place]!);
    const at = DIGEST * (rows[place]! - first);
    return (
      ((keys[at]! << 23) | (keys[at + 1]! << 15) | (keys[at + 2]! << 7) | (keys[at + 3]! >> 1)) >>
      (31 - this.bits)
    );
  }

  #build(rows: Uint32Array): void {
    const count = 1 << this.bits;
    for (let first = 0, place = 0; first < count; first += BUCKETS_PER_BATCH) {
      const bounds: number[] = [];
      for (let bucket = first; bucket < Math.min(count, first + BUCKETS_PER_BATCH); bucket++) {
        const from = place;
        while (this.#bucketAt(rows, place) === bucket) place++;
        bounds.push(from, place);
      }
      this.#nodes.set(this.#leaves(rows, bounds), DIGEST * (count + first));
    }
    for (let at = DIGEST * count; at > DIGEST; at /= 2)
      this.#nodes.set(layerAbove(this.#nodes.subarray(at, 2 * at)), at / 2);
  }

  #changed(before: Uint32Array, rows: Uint32Array): StaleBuckets {
    const stale: StaleBuckets = { buckets: [], bounds: [] };
    for (let old = 0, place = 0; old < before.length || place < rows.length; ) {
      if (before[old] === rows[place]) {
        old++;
        place++;
        continue;
      }
      const bucket = Math.min(this.#bucketAt(before, old), this.#bucketAt(rows, place));
      let from = place;
      while (from > 0 && this.#bucketAt(rows, from - 1) === bucket) from--;
      while (this.#bucketAt(before, old) === bucket) old++;
      while (this.#bucketAt(rows, place) === bucket) place++;
      stale.buckets.push(bucket);
      stale.bounds.push(from, place);
    }
    return stale;
  }

  #leaves(rows: Uint32Array, bounds: readonly number[]): Uint8Array {
    const length = (i: number): number => DIGEST * (bounds[2 * i + 1]! - bounds[2 * i]!);
    const write = (i: number, memory: Uint8Array, at: number): number => {
      let end = at;
      for (let place = bounds[2 * i]!; place < bounds[2 * i + 1]!; place++) {
        // Nothing is hashed by this: the bounds were found by the same digests.
        const { first, digests } = this.store.digestsAround(rows[place]!);
        end = copyDigest(digests, rows[place]! - first, memory, end);
      }
      return end;
    };
    const count = bounds.length / 2;
    const leaves = leafHashes(count, (i, memory, at) =>
      length(i) < MAX_WRITTEN ? write(i, memory, at) : at,
    );
    // Who chooses keys can crowd a bucket beyond what is hashed in place.
    for (let i = 0; i < count; i++) {
      if (length(i) < MAX_WRITTEN) continue;
      const crowded = new Uint8Array(length(i));
      write(i, crowded, 0);
      leaves.set(leafHash(crowded), DIGEST * i);
    }
    return leaves;
  }
}

/** Buckets to be hashed, ascending, and for each the places at which its records begin and end. */
interface StaleBuckets {
  readonly buckets: number[];
  readonly bounds: number[];
}

/** Copies digest `i` of `digests` into `memory`, and returns where it ends. */
export function copyDigest(digests: Uint8Array, i: number, memory: Uint8Array, to: number): number {
  for (let k = 0, from = DIGEST * i; k < DIGEST; k++) memory[to + k] = digests[from + k]!;
  return to + DIGEST;
}

/** Of each store the trees of the last two depths: a book and its common records may lie on either side of a power of two. */
const trees = new WeakMap<Digests, readonly BucketTree[]>();

/**
 * The root of a set of N records, 32 bytes: that of RFC 6962 over 2^b leaves, b the least with N ≤ 8·2^b. Leaf i is the record
 * digests, in key-digest order, of those whose key digests begin with the b bits of i. A function of the set alone.
 *
 * A record's leaf does not depend on its place, so of a store that was asked before only the buckets are hashed in which
 * something was changed, added or removed, unless b has changed. Not hiding: it confirms a guess, and is shown only under a salt.
 *
 * @param rows in key-digest order; kept, and not to be changed
 */
export function recordsRoot(store: Digests, rows: Uint32Array): Uint8Array {
  const bits = bitsFor(rows.length);
  const known = trees.get(store) ?? [];
  const tree = known.find((each) => each.bits === bits) ?? new BucketTree(store, bits);
  trees.set(store, [tree, ...known.filter((each) => each !== tree)].slice(0, 2));
  return tree.rootOf(rows);
}

/** {@link recordsRoot} of records in key-digest order that are in no one store. */
export function entriesRoot(entries: readonly Pick<Entry, 'keyDigest' | 'digest'>[]): Uint8Array {
  const keyDigests = joinBytes(entries.map(({ keyDigest }) => keyDigest));
  const digests = joinBytes(entries.map(({ digest }) => digest));
  const block = { first: 0, keyDigests, digests };
  return recordsRoot({ digestsAround: () => block }, Uint32Array.from(entries.keys()));
}
