import { expectBytes } from '../../../crypto/encoding/bytes.js';
import { hash } from '../../../crypto/hashes/hash.js';
import {
  littleEndian32,
  SIPHASH_KEY_LENGTH,
  sipHashKey,
  sipHashLanes,
} from '../../../crypto/hashes/siphash.js';
import { ConcordatError, messageOf } from '../../../errors/error.js';

/** The length of a key id in bytes. */
export const KEY_ID_LENGTH = 8;
/** The length of a version digest in bytes. */
export const VERSION_DIGEST_LENGTH = 16;

/** The length of a sketch key in bytes. */
const SKETCH_KEY_LENGTH = 32;
/** The length of an item in bytes. An item is a key id followed by a version digest. */
export const SKETCH_ITEM_LENGTH = KEY_ID_LENGTH + VERSION_DIGEST_LENGTH;
/** The length of an item in lanes, which are little-endian 32-bit words. */
export const ITEM_LANES = SKETCH_ITEM_LENGTH / 4;
/**
 * The length of an item's hash in lanes: the checksum, a probe step for hash tables, and two lanes that seed
 * the choice of symbols that contain the item.
 */
export const HASH_LANES = 4;

/**
 * The mask of the bits in a version digest's first lane that do not depend on the sketch key: its first two
 * bytes.
 */
const KEYLESS_BITS = 0xffff;

/**
 * The mask of an id's second lane without its top bit. That bit is set in the ids of the base's rows, and
 * clear in those of new keys.
 */
const ID_BITS = 0x7fffffff;
/**
 * The rounds of the Feistel network that permutes row numbers. Four make a strong pseudo-random permutation.
 */
const FEISTEL_ROUNDS = 4;

/** The reason why a sketch or its decoder rejected its input. */
export type SketchError =
  /** Two items have the same 24 bytes, so they would cancel out. */
  | { readonly code: 'SKETCH_DUPLICATE_ITEM'; readonly position: number }
  /** The caller asked for symbols outside 0 … limit. */
  | { readonly code: 'SKETCH_RANGE'; readonly from: number; readonly count: number; readonly limit: number }
  /** The bytes are not a whole number of canonical symbols, or exceed the limit on symbols. */
  | {
      readonly code: 'SKETCH_MALFORMED';
      readonly reason: 'truncated' | 'count' | 'limit';
      readonly symbol: number;
    }
  /** No set of items has these symbols, given the local items. */
  | {
      readonly code: 'SKETCH_INCONSISTENT';
      readonly reason: 'held-by-both' | 'held-by-neither' | 'twice' | 'more-items-than-symbols';
    };

/** Throws a typed {@link SketchError}. */
export function throwSketchError(detail: SketchError): never {
  throw new ConcordatError<SketchError>(detail, messageOf(detail));
}

/**
 * The pseudo-random functions of one view's sketches, derived from its 32-byte sketch key. They compute key
 * ids, version digests, and the hash of an item (its checksum and index sequence).
 *
 * Each function is SipHash-2-4 with 128 bits of output, under its own subkey.
 *
 * Records that were chosen without the sketch key collide, or have an XOR that vanishes, only by chance.
 * SipHash gives no protection against a holder of its key: the leader, and any bank while a slow bank has yet
 * to fix its records. Once the key is public, a version digest relies on the underlying 256-bit record digest
 * being a SHA-256 output rather than a free choice.
 */
export class SketchKey {
  readonly #id: Uint32Array;
  readonly #rowId: Uint32Array;
  readonly #version: Uint32Array;
  readonly #check: Uint32Array;
  readonly #digest = new Uint32Array(8);
  readonly #pair = new Uint32Array(16);
  readonly #out = new Uint32Array(4);

  /**
   * @param key the sketch key, 32 bytes. The leader of a view knows it in advance and can search for
   * colliding ids; other banks cannot.
   * @throws `BYTES_WRONG_LENGTH`
   */
  constructor(key: Uint8Array) {
    expectBytes(key, SKETCH_KEY_LENGTH, 'sketch key');
    this.#id = sipHashKey(idKeyOf(key));
    this.#rowId = sipHashKey(hash('sketch-row-id', key).subarray(0, SIPHASH_KEY_LENGTH));
    this.#version = sipHashKey(hash('sketch-version', key).subarray(0, SIPHASH_KEY_LENGTH));
    this.#check = sipHashKey(hash('sketch-check', key).subarray(0, SIPHASH_KEY_LENGTH));
  }

  /** Returns the 8-byte id of a key that the base lacks. */
  keyId(keyDigest: Uint8Array): Uint8Array {
    this.#prf(this.#id, keyDigest, 'key digest');
    this.#out[1]! &= ID_BITS;
    return lanesToBytes(this.#out, 0, KEY_ID_LENGTH);
  }

  /**
   * Returns the 8-byte id of the base's row with this number. It is a keyed permutation of the number (Luby
   * and Rackoff, 1988). Such ids never collide, every bank can tell which row an id names, and the order in
   * which the conflict table charges the rate limit changes with every view.
   */
  baseRowId(number: number): Uint8Array {
    const lanes = new Uint32Array(2);
    this.baseRowLanes(number, lanes);
    return lanesToBytes(lanes, 0, KEY_ID_LENGTH);
  }

  /** Writes {@link baseRowId} into the first two lanes of `out`. */
  baseRowLanes(number: number, out: Uint32Array): void {
    out[0] = number;
    out[1] = 0;
    for (let round = 0; round < FEISTEL_ROUNDS; round++) this.#feistelRound(round, out);
    out[1]! |= ~ID_BITS;
  }

  /** Returns the number whose {@link baseRowId} is the first 8 bytes of `id`, or null if there is none. */
  baseRowNumber(id: Uint8Array): number | null {
    const high = littleEndian32(id, 4);
    if ((high & ~ID_BITS) === 0) return null;
    const halves = Uint32Array.of(littleEndian32(id, 0), high & ID_BITS);
    for (let round = FEISTEL_ROUNDS - 1; round >= 0; round--) this.#feistelRound(round, halves);
    return halves[1] === 0 ? halves[0]! : null;
  }

  /**
   * Returns the 16-byte version digest of a record. Its first two bytes are copied from the record digest and
   * do not depend on the sketch key. A conflict table shows a few leading bits of withheld digests; if those
   * bits changed in every epoch, they would over time reveal as much as a whole digest.
   */
  versionDigest(recordDigest: Uint8Array): Uint8Array {
    this.#versionOf(recordDigest);
    return lanesToBytes(this.#out, 0, VERSION_DIGEST_LENGTH);
  }

  /** Returns the 24-byte item of a record whose key the base lacks: `keyId ‖ versionDigest`. */
  item(keyDigest: Uint8Array, recordDigest: Uint8Array): Uint8Array {
    const lanes = new Uint32Array(ITEM_LANES);
    this.itemLanes(keyDigest, recordDigest, lanes, 0);
    return lanesToBytes(lanes, 0, SKETCH_ITEM_LENGTH);
  }

  /** Writes the {@link item} of a record as 32-bit lanes into `out`, starting at index `to`. */
  itemLanes(keyDigest: Uint8Array, recordDigest: Uint8Array, out: Uint32Array, to: number): void {
    this.#prf(this.#id, keyDigest, 'key digest');
    out[to] = this.#out[0]!;
    out[to + 1] = this.#out[1]! & ID_BITS;
    this.#versionOf(recordDigest);
    for (let i = 0; i < 4; i++) out[to + 2 + i] = this.#out[i]!;
  }

  /**
   * @internal Computes {@link itemLanes} from the digests at offset `at` of two arrays, without creating
   * views of them.
   */
  storedLanes(keyDigests: DataView, recordDigests: DataView, at: number, out: Uint32Array): void {
    const pair = this.#pair;
    for (let i = 0; i < 8; i++) {
      pair[i] = keyDigests.getInt32(at + 4 * i, true);
      pair[8 + i] = recordDigests.getInt32(at + 4 * i, true);
    }
    sipHashLanes(this.#id, pair, 0, 8, out);
    out[1]! &= ID_BITS;
    sipHashLanes(this.#version, pair, 8, 8, this.#out);
    for (let i = 0; i < 4; i++) out[2 + i] = this.#out[i]!;
    out[2] = (out[2]! & ~KEYLESS_BITS) | (pair[8]! & KEYLESS_BITS);
  }

  /**
   * Writes the hash of the item at index `from` of `lanes` into the first four lanes of `out`. The hash
   * covers all 24 bytes and is not XOR-linear.
   */
  hashItem(lanes: Uint32Array, from: number, out: Uint32Array): void {
    sipHashLanes(this.#check, lanes, from, ITEM_LANES, out);
  }

  /** Applies or undoes one round on halves of 32 and 31 bits. Even rounds change the second half. */
  #feistelRound(round: number, halves: Uint32Array): void {
    const source = round % 2;
    this.#digest[0] = halves[source]!;
    this.#digest[1] = round;
    sipHashLanes(this.#rowId, this.#digest, 0, 2, this.#out);
    halves[1 - source]! ^= source === 0 ? this.#out[0]! & ID_BITS : this.#out[0]!;
  }

  #versionOf(recordDigest: Uint8Array): void {
    this.#prf(this.#version, recordDigest, 'record digest');
    this.#out[0] = (this.#out[0]! & ~KEYLESS_BITS) | (this.#digest[0]! & KEYLESS_BITS);
  }

  #prf(key: Uint32Array, digest: Uint8Array, argument: string): void {
    expectBytes(digest, 32, argument);
    for (let i = 0; i < 8; i++) this.#digest[i] = littleEndian32(digest, 4 * i);
    sipHashLanes(key, this.#digest, 0, 8, this.#out);
  }
}

/** Converts little-endian lanes, starting at index `from`, to `length` bytes. */
export function lanesToBytes(lanes: Uint32Array, from: number, length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  for (let i = 0; i < length; i++) bytes[i] = lanes[from + (i >>> 2)]! >>> (8 * (i & 3));
  return bytes;
}

/**
 * Derives the 16-byte SipHash key for key ids from a sketch key. It reveals neither the sketch key nor the
 * key for version digests.
 */
export function idKeyOf(key: Uint8Array): Uint8Array {
  return hash('sketch-id', key).slice(0, SIPHASH_KEY_LENGTH);
}

/** Computes {@link SketchKey.keyId} from the result of {@link idKeyOf} alone. */
export function keyIdUnder(idKey: Uint8Array, keyDigest: Uint8Array): Uint8Array {
  const lanes = Uint32Array.from({ length: 8 }, (_, i) => littleEndian32(keyDigest, 4 * i));
  const out = new Uint32Array(4);
  sipHashLanes(sipHashKey(idKey), lanes, 0, 8, out);
  out[1]! &= ID_BITS;
  return lanesToBytes(out, 0, KEY_ID_LENGTH);
}
