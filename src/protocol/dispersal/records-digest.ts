import { compareBytes, concatBytes, fromHex, joinBytes, uint64 } from '../../crypto/encoding/bytes.js';
import { hash } from '../../crypto/hashes/hash.js';
import type { KeyIds } from '../../data/sketch/key-ids.js';
import type { SketchItems } from '../../data/sketch/sketch-items.js';
import { runParts } from '../signing/run.js';

/**
 * The differences of another bank's records from this bank's: for each key id (hex), its version digest, or
 * null if it has none.
 */
export type VersionDifferences = ReadonlyMap<string, Uint8Array | null>;

/** The target number of records in a bucket. */
const BUCKET_SIZE = 32;

/**
 * This bank's records grouped into buckets, as positions in its sketch items, with the bucket digests
 * computed so far.
 */
interface Buckets {
  readonly positions: readonly number[][];
  readonly digests: (Uint8Array | undefined)[];
}

/**
 * Computes a collision-resistant digest of all records that a bank holds under a sketch key. A sketch alone
 * does not bind them: the leader knows the sketch key, and could choose false versions whose sums equal the
 * true ones in every symbol.
 *
 * The digest also covers the run. A bank signs it with its sketch and in an inclusion request, so neither can
 * be presented beside the bank's commitment of another run.
 *
 * Records are hashed in buckets by key id. The leader computes the digest of every bank, and rehashes only
 * the buckets in which that bank differs from it.
 */
export class RecordsDigest {
  readonly #bucketsByBits = new Map<number, Buckets>();

  /**
   * @param items this bank's records under the sketch key
   * @param ids their key ids, without duplicates
   */
  constructor(
    private readonly items: SketchItems,
    private readonly ids: KeyIds,
    private readonly run: number,
  ) {}

  /**
   * Returns the record count and the digest (32 bytes) of a dataset that has these differences from this
   * bank's.
   */
  of(differences: VersionDifferences = new Map()): { readonly records: number; readonly digest: Uint8Array } {
    let records = this.items.size;
    for (const [id, version] of differences)
      if ((version !== null) !== this.ids.find(id) >= 0) records += version === null ? -1 : 1;
    const bits = Math.max(0, Math.ceil(Math.log2(records / BUCKET_SIZE)));
    const changed = new Map<number, string[]>();
    for (const id of differences.keys()) {
      const bucket = bucketOf(Number.parseInt(id.slice(0, 8), 16), bits);
      const ids = changed.get(bucket);
      if (ids) ids.push(id);
      else changed.set(bucket, [id]);
    }
    const { positions, digests } = this.#bucketsOf(bits);
    const parts = positions.map((held, bucket) => {
      const ids = changed.get(bucket);
      if (!ids) {
        digests[bucket] ??= digestOf(held.map((position) => this.items.table.bytes(position)));
        return digests[bucket];
      }
      const gone = new Set(ids.map((id) => this.ids.find(id)));
      const kept = held.filter((position) => !gone.has(position));
      const others = ids.flatMap((id) => {
        const version = differences.get(id);
        return version ? [concatBytes(fromHex(id), version)] : [];
      });
      return digestOf([...kept.map((position) => this.items.table.bytes(position)), ...others]);
    });
    return {
      records,
      digest: hash('sketched-records', uint64(records), joinBytes(parts), ...runParts(this.run)),
    };
  }

  #bucketsOf(bits: number): Buckets {
    const known = this.#bucketsByBits.get(bits);
    if (known) return known;
    const positions: number[][] = Array.from({ length: 2 ** bits }, () => []);
    for (let position = 0; position < this.items.size; position++)
      positions[bucketOf(this.ids.prefix(position), bits)]!.push(position);
    const buckets = { positions, digests: new Array<Uint8Array | undefined>(positions.length) };
    this.#bucketsByBits.set(bits, buckets);
    return buckets;
  }
}

/** Picks a bucket by the first bits of a key id. Only the leader can bias ids, and it gains nothing from a full bucket. */
const bucketOf = (prefix: number, bits: number): number => (bits === 0 ? 0 : prefix >>> (32 - bits));

const digestOf = (items: readonly Uint8Array[]): Uint8Array =>
  hash('sketched-records', joinBytes([...items].sort(compareBytes)));
