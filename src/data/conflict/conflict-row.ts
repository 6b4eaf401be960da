import type { KeyClassification } from './key-class.js';

/** Bytes of a keyed key id. */
export const KEY_ID_LENGTH = 8;
/** Bytes of a keyed version digest. */
export const VERSION_DIGEST_LENGTH = 16;

/** One key on which the inputs are not unanimous. */
export interface ConflictRow {
  /** The key's id under the view's key, 8 bytes. */
  readonly id: Uint8Array;
  /** For each input, by its place in C: 0 when it lacks the key, else the number (from 1) of the version it holds. */
  readonly column: readonly number[];
  /**
   * The keyed digest (16 bytes) of version v at `v − 1`, or null where the table withholds it, so that nobody can test a
   * guess against it: of keys that are unvouched or not agreed to exist, of the minority versions of settled keys, and of
   * versions that stay closed.
   */
  readonly digests: readonly (Uint8Array | null)[];
  /** What is shown of withheld digests all the same; null where that is nothing. */
  readonly prefixes: DigestPrefixes | null;
  /** What the columns say about this key. */
  readonly classification: KeyClassification;
}

/** The first bits of a row's withheld digests: as many as it takes to see that no settled key is hidden behind them. */
export interface DigestPrefixes {
  /** How many bits, from 1 to 128. */
  readonly bits: number;
  /** Those of version v at `v − 1`, in as few bytes as hold them, the rest of the last one zero; null where a digest is shown. */
  readonly values: readonly (Uint8Array | null)[];
}

/** The conflict table T: every key on which the inputs differ, in order of id. All else they hold is identical. */
export interface ConflictTable {
  /** How many banks are inputs, |C|. */
  readonly inputs: number;
  /** By key id ascending, each id once. */
  readonly rows: readonly ConflictRow[];
}
