import { runParts } from '../../../consortium/signing/run.js';
import { compareBytes, concatBytes, fromHex, uint64 } from '../../../crypto/encoding/bytes.js';
import { Writer } from '../../../crypto/encoding/encoding.js';
import { hash } from '../../../crypto/hashes/hash.js';
import { leafHash } from '../../../crypto/merkle/layers.js';
import { MerkleTree } from '../../../crypto/merkle/merkle.js';
import { groupBy } from '../../../data/maps.js';
import { DIGEST } from '../../../data/records/record-store.js';
import type { KeyIds } from '../sketch/key-ids.js';
import type { SketchItems } from '../sketch/sketch-items.js';
import { SKETCH_ITEM_LENGTH } from '../sketch/sketch-key.js';

/**
 * The differences of another bank's claims from this bank's: for each key id (hex), its version digest, or
 * null if it has no claim.
 */
export type VersionDifferences = ReadonlyMap<string, Uint8Array | null>;

/** The target number of records in a bucket. */
const BUCKET_SIZE = 32;

/** This bank's sketch items grouped into buckets. */
interface Buckets {
  /** The positions of all items, in ascending order of key id. */
  readonly positions: Uint32Array;
  /** The start of each bucket in `positions`, and then the end of the last. */
  readonly starts: Uint32Array;
  /** The leaf hash of each bucket, 32 bytes. */
  readonly digests: Uint8Array;
}

/**
 * The Merkle tree (RFC 6962) over all claims that a bank makes under a sketch key. A sketch alone does not
 * bind them: the leader knows the sketch key, and could choose false versions whose sums equal the true ones
 * in every symbol. The bank therefore signs its data root with its sketch, or in an inclusion request.
 *
 * The data root is the tree's root, hashed with the number of claims and the run, so that it cannot be
 * presented beside the bank's commitment of another run. It resists collisions only as well as the version
 * digests do.
 *
 * Each leaf is a bucket of key ids with their version digests. The leader recomputes the data root of every
 * bank, and rehashes only the buckets in which that bank differs from it.
 */
export class DataTree {
  readonly #bucketsByBits = new Map<number, Buckets>();

  /**
   * @param items this bank's claims under the sketch key
   * @param ids their key ids, without duplicates
   */
  constructor(
    private readonly items: SketchItems,
    private readonly ids: KeyIds,
    private readonly run: number,
  ) {}

  /**
   * Returns the number and the data root (32 bytes) of the claims that have these differences from this
   * bank's.
   */
  summarise(differences: VersionDifferences = new Map()): {
    readonly records: number;
    readonly root: Uint8Array;
  } {
    let records = this.items.size;
    const gone = new Set<number>();
    for (const [id, version] of differences) {
      const position = this.ids.find(id);
      gone.add(position);
      records += Number(version !== null) - Number(position >= 0);
    }

    const bits = bucketBits(records);
    const changed = groupBy(differences, ([id]) => bucketOf(Number.parseInt(id.slice(0, 8), 16), bits));
    const { positions, starts, digests } = this.#bucketsOf(bits);
    const leaves = digests.slice();
    const leaf = new Writer();
    const own = new Uint8Array(SKETCH_ITEM_LENGTH);
    for (const [bucket, claims] of changed) {
      const others: Uint8Array[] = [];
      for (const [id, version] of claims) if (version) others.push(concatBytes(fromHex(id), version));

      // This bank's items ascend already, so the others are merged in, from the end of their descending list.
      others.sort((a, b) => compareBytes(b, a));
      leaf.clear();
      for (const position of positions.subarray(starts[bucket], starts[bucket + 1])) {
        if (gone.has(position)) continue;
        this.items.table.write(position, own, 0);
        while (others.length > 0 && compareBytes(others.at(-1)!, own) < 0) leaf.bytes(others.pop()!);
        leaf.bytes(own);
      }
      for (const other of others.reverse()) leaf.bytes(other);
      leaves.set(leafHash(leaf.view()), DIGEST * bucket);
    }

    return {
      records,
      root: hash('sketched-records', uint64(records), new MerkleTree(leaves).root, ...runParts(this.run)),
    };
  }

  /** The positions of this bank's items, in ascending order of key id. */
  get order(): Uint32Array {
    return this.#bucketsOf(bucketBits(this.items.size)).positions;
  }

  #bucketsOf(bits: number): Buckets {
    const known = this.#bucketsByBits.get(bits);
    if (known) return known;

    const { items, ids } = this;
    // A counting sort puts the items into their buckets without an object for any of them.
    const starts = new Uint32Array(2 ** bits + 1);
    for (let position = 0; position < items.size; position++) {
      starts[bucketOf(ids.prefix(position), bits) + 1]!++;
    }
    for (let bucket = 1; bucket < starts.length; bucket++) starts[bucket]! += starts[bucket - 1]!;
    const positions = new Uint32Array(items.size);
    const next = starts.slice();
    for (let position = 0; position < items.size; position++) {
      positions[next[bucketOf(ids.prefix(position), bits)]!++] = position;
    }

    const digests = new Uint8Array(DIGEST * 2 ** bits);
    let joined = new Uint8Array(0);
    for (let bucket = 0; bucket < 2 ** bits; bucket++) {
      const held = positions.subarray(starts[bucket], starts[bucket + 1]).sort((a, b) => ids.compare(a, b));
      const length = SKETCH_ITEM_LENGTH * held.length;
      if (length > joined.length) joined = new Uint8Array(2 * length);
      for (let i = 0; i < held.length; i++) items.table.write(held[i]!, joined, SKETCH_ITEM_LENGTH * i);
      digests.set(leafHash(joined.subarray(0, length)), DIGEST * bucket);
    }

    const buckets = { positions, starts, digests };
    this.#bucketsByBits.set(bits, buckets);
    return buckets;
  }
}

/**
 * Returns ⌈log₂(records / BUCKET_SIZE)⌉, at least 0. `Math.log2` is avoided because runtimes may round it
 * differently.
 */
const bucketBits = (records: number): number => 32 - Math.clz32(Math.max(0, records - 1) / BUCKET_SIZE);

/**
 * Picks a bucket by the first bits of a key id. Only the leader can bias ids, and it gains nothing from a
 * full bucket.
 */
const bucketOf = (prefix: number, bits: number): number => (bits === 0 ? 0 : prefix >>> (32 - bits));
