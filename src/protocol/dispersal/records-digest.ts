import { compareBytes, concatBytes, fromHex, joinBytes, uint64 } from '../../crypto/encoding/bytes.js';
import { hash } from '../../crypto/hashes/hash.js';
import type { KeyIds } from '../../data/sketch/key-ids.js';
import type { SketchItems } from '../../data/sketch/sketch-items.js';

/** How one bank's records differ from those of the bank that looks: by key id (hex), its version, or null for none. */
export type VersionDifferences = ReadonlyMap<string, Uint8Array | null>;

/** Records of a bucket, about. */
const BUCKET_SIZE = 32;

/** A bank's own records by bucket, as positions among its items, and the digests of buckets that were asked for. */
interface Buckets {
  readonly positions: readonly number[][];
  readonly digests: (Uint8Array | undefined)[];
}

/**
 * Digests of all records that a bank holds under a view's key. The leader knows the key: it could put false versions beside
 * true ones so that their sums in every symbol of a sketch are the same, but not so that this is.
 *
 * Records are hashed in buckets by id, so that of a book that differs in little from one's own not much is hashed anew: a
 * leader does it for every bank.
 */
export class RecordsDigest {
  readonly #bucketsByBits = new Map<number, Buckets>();

  /**
   * @param items this bank's records under the view's key
   * @param ids their key ids, each once
   */
  constructor(
    private readonly items: SketchItems,
    private readonly ids: KeyIds,
  ) {}

  /** Of a book that differs so from this bank's: how many records it has, and their digest, 32 bytes. */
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
    return { records, digest: hash('sketched-records', uint64(records), joinBytes(parts)) };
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

/** By the first bits of the id: ids are as good as random, but to a leader, who gains nothing by a full bucket. */
const bucketOf = (beginning: number, bits: number): number => (bits === 0 ? 0 : beginning >>> (32 - bits));

const digestOf = (items: readonly Uint8Array[]): Uint8Array =>
  hash('sketched-records', joinBytes([...items].sort(compareBytes)));
