/**
 * Proofs about a base: that it has a row, or that it lacks a key. This file defines the hash of a leaf and
 * verifies openings. It builds no tree, so that a verifier of receipts stays small.
 *
 * A leaf's entry is its number and two salted commitments, one to its row and one to the gap that follows its
 * key. An opening reveals one of the two salts. So a row does not show the next key, and a gap shows neither
 * a record nor whether its row is suspended.
 */

import { compareBytes, concatBytes, equalBytes } from '../../crypto/encoding/bytes.js';
import { hash } from '../../crypto/hashes/hash.js';
import { HASH_LENGTH } from '../../crypto/merkle/layers.js';

/** The states of a leaf. Its row commitment binds the state. */
export const LEAF_STATE = { live: 0, suspended: 1, tombstone: 2, sentinel: 3 } as const;

/**
 * The length of a leaf's entry: its number in 4 bytes, big-endian, its row commitment and its gap commitment.
 */
export const BASE_ENTRY_LENGTH = 68;

/** A leaf of a base with its RFC 9162 inclusion proof. */
export interface LeafProof {
  /** The index of the leaf. */
  readonly number: number;
  /** The data of the leaf, {@link BASE_ENTRY_LENGTH} bytes. Its `leafHash` is the leaf's hash. */
  readonly entry: Uint8Array;
  /** The audit path, from the leaf upwards. */
  readonly path: readonly Uint8Array[];
}

/** The opening of the row commitment of a row that is not suspended. */
export interface RowOpening extends LeafProof {
  readonly salt: Uint8Array;
  readonly keyDigest: Uint8Array;
  /** The record's canonical bytes. */
  readonly bytes: Uint8Array;
}

/** The opening of a gap commitment. No row has a key digest strictly between the two that it shows. */
export interface GapOpening extends LeafProof {
  readonly salt: Uint8Array;
  /** The key digest before the gap. It is all zeros before the first key. */
  readonly keyDigest: Uint8Array;
  /** The key digest after the gap. It is all ones after the last key. */
  readonly nextKeyDigest: Uint8Array;
}

const areDigests = (...parts: Uint8Array[]): boolean => parts.every(({ length }) => length === HASH_LENGTH);

/**
 * Returns whether an entry commits to this record as a row that is not suspended. The path is not checked.
 */
export function opensRow({ entry, salt, keyDigest, bytes }: Omit<RowOpening, 'number' | 'path'>): boolean {
  const commitment = hash('base-row', concatBytes(salt, Uint8Array.of(LEAF_STATE.live), keyDigest, bytes));
  return areDigests(salt, keyDigest) && equalBytes(commitment, entry.subarray(4, 4 + HASH_LENGTH));
}

/**
 * Returns whether an entry commits to a gap that contains the key digest `absent`. The path is not checked.
 */
export function opensGap(opening: Omit<GapOpening, 'number' | 'path'>, absent: Uint8Array): boolean {
  const { entry, salt, keyDigest, nextKeyDigest } = opening;
  const commitment = hash('base-gap', concatBytes(salt, keyDigest, nextKeyDigest));
  return (
    areDigests(salt, keyDigest, nextKeyDigest, absent) &&
    equalBytes(commitment, entry.subarray(4 + HASH_LENGTH)) &&
    compareBytes(keyDigest, absent) < 0 &&
    compareBytes(absent, nextKeyDigest) < 0
  );
}
