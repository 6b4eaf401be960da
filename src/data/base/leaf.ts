/**
 * The encoding of a base's leaves, which is the same in storage and on the wire, and their hashes.
 *
 * A leaf is: row salt (32 bytes), gap salt (32), next key digest (32), state (1), key digest (32) and a body.
 * The body of a row is its record, followed under the `private` profile by its key's OPRF element. The body
 * of the sentinel is the base's secret. A tombstone has no body, and zeros for both digests, which is an
 * empty gap.
 */

import { equalBytes } from '../../crypto/encoding/bytes.js';
import { hashEach } from '../../crypto/hashes/hash.js';
import { HASH_LENGTH, leafHashes } from '../../crypto/merkle/layers.js';
import { unlessRefused } from '../../errors/error.js';
import { keyDigestOrOprfOutput, OPRF_ELEMENT_LENGTH, type WireRecordFormat } from '../oprf/wire-record.js';
import { decodeRecord, keyDigest, MAX_RECORD_BYTES } from '../schema/record.js';
import type { BaseRow } from './base.js';
import { BASE_ENTRY_LENGTH, LEAF_STATE } from './opening.js';

/** The offsets of a leaf's fields. */
export const AT = { rowSalt: 0, gapSalt: 32, next: 64, state: 96, key: 97, body: 129 } as const;

/** The greatest length of an encoded leaf, in bytes. */
export const MAX_LEAF_BYTES: number = AT.body + MAX_RECORD_BYTES + OPRF_ELEMENT_LENGTH;

/** Reads a big-endian number of 32 bits. */
export const readUint32 = (bytes: Uint8Array, at: number): number =>
  ((bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!) >>> 0;

/** Writes a big-endian number of 32 bits. */
export function writeUint32(number: number, bytes: Uint8Array, at: number): void {
  for (let i = 0; i < 4; i++) bytes[at + i] = number >>> (24 - 8 * i);
}

/** Returns a view of the salt or digest at an offset. */
export const digestAt = (bytes: Uint8Array, at: number): Uint8Array => bytes.subarray(at, at + HASH_LENGTH);

/**
 * Copies a salt or digest. An unrolled loop is faster than `set` on a view that would have to be allocated.
 */
export function copyAt(source: Uint8Array, from: number, target: Uint8Array, to: number): void {
  for (let i = 0; i < 32; i += 4) {
    target[to + i] = source[from + i]!;
    target[to + i + 1] = source[from + i + 1]!;
    target[to + i + 2] = source[from + i + 2]!;
    target[to + i + 3] = source[from + i + 3]!;
  }
}

/** Returns whether a leaf holds a row, which may be suspended. */
export const isRow = (leaf: Uint8Array): boolean => leaf[AT.state]! <= LEAF_STATE.suspended;

const bodyEnd = ({ oprf }: WireRecordFormat, leaf: Uint8Array): number =>
  oprf && isRow(leaf) ? leaf.length - OPRF_ELEMENT_LENGTH : leaf.length;

/** Returns a view of a row's record, or of the sentinel's secret. */
export const bodyOf = (format: WireRecordFormat, leaf: Uint8Array): Uint8Array =>
  leaf.subarray(AT.body, bodyEnd(format, leaf));

/** Returns the row in a leaf, as views of that leaf, or null if it holds none. */
export function rowOf(format: WireRecordFormat, number: number, leaf: Uint8Array): BaseRow | null {
  if (!isRow(leaf)) return null;
  const isSuspended = leaf[AT.state] === LEAF_STATE.suspended;
  const row = { number, isSuspended, keyDigest: digestAt(leaf, AT.key), bytes: bodyOf(format, leaf) };
  return format.oprf ? { ...row, oprfElement: leaf.subarray(-OPRF_ELEMENT_LENGTH) } : row;
}

/** Computes the plain digest of a row's key from its record. */
export const plainDigestOf = (format: WireRecordFormat, leaf: Uint8Array): Uint8Array =>
  keyDigest(format.schema, decodeRecord(format.schema, bodyOf(format, leaf)));

/** Returns whether a leaf holds the row of the key with this plain digest. */
export function hasPlainDigest({ oprf }: WireRecordFormat, leaf: Uint8Array, plain: Uint8Array): boolean {
  const element = oprf ? leaf.subarray(-OPRF_ELEMENT_LENGTH) : undefined;
  return isRow(leaf) && equalBytes(keyDigestOrOprfOutput(plain, element), digestAt(leaf, AT.key));
}

/** Returns a function that writes the entry of each of these leaves, as `opening.ts` defines it. */
function entryWriter(format: WireRecordFormat, numbers: readonly number[], leaves: readonly Uint8Array[]) {
  const writeRow = (i: number, memory: Uint8Array, at: number): number => {
    const leaf = leaves[i]!;
    const row = leaf.subarray(AT.state, bodyEnd(format, leaf));
    copyAt(leaf, AT.rowSalt, memory, at);
    memory.set(row, at + HASH_LENGTH);
    return at + HASH_LENGTH + row.length;
  };
  const writeGap = (i: number, memory: Uint8Array, at: number): number => {
    copyAt(leaves[i]!, AT.gapSalt, memory, at);
    copyAt(leaves[i]!, AT.key, memory, at + HASH_LENGTH);
    copyAt(leaves[i]!, AT.next, memory, at + 2 * HASH_LENGTH);
    return at + 3 * HASH_LENGTH;
  };
  const rows = new Uint8Array(HASH_LENGTH * leaves.length);
  const gaps = new Uint8Array(HASH_LENGTH * leaves.length);
  hashEach('base-row', [], leaves.length, writeRow, rows);
  hashEach('base-gap', [], leaves.length, writeGap, gaps);
  return (i: number, memory: Uint8Array, at: number): number => {
    writeUint32(numbers[i]!, memory, at);
    copyAt(rows, HASH_LENGTH * i, memory, at + 4);
    copyAt(gaps, HASH_LENGTH * i, memory, at + 4 + HASH_LENGTH);
    return at + BASE_ENTRY_LENGTH;
  };
}

/** Returns the entry of a leaf. */
export function entryOfLeaf(format: WireRecordFormat, number: number, leaf: Uint8Array): Uint8Array {
  const entry = new Uint8Array(BASE_ENTRY_LENGTH);
  entryWriter(format, [number], [leaf])(0, entry, 0);
  return entry;
}

/** Returns the concatenated hashes of well-formed leaves with the given numbers. */
export const hashLeaves = (
  format: WireRecordFormat,
  numbers: readonly number[],
  leaves: readonly Uint8Array[],
): Uint8Array => leafHashes(leaves.length, entryWriter(format, numbers, leaves));

/**
 * Returns whether an untrusted leaf can be hashed and stored. Its hash binds every byte but the OPRF element,
 * so the element is checked against the key digest, which is bound.
 */
function isWellFormed(format: WireRecordFormat, leaf: Uint8Array): boolean {
  if (leaf.length < AT.body || leaf.length > MAX_LEAF_BYTES) return false;
  if (!isRow(leaf)) return true;
  const plain = unlessRefused(() => plainDigestOf(format, leaf));
  return plain !== null && hasPlainDigest(format, leaf, plain);
}

/**
 * Returns the concatenated hashes of consecutive encoded leaves from a peer, starting at number `from`, or
 * null if one of them is malformed. Leaves whose hashes lead to a base's root are that base's leaves, byte
 * for byte.
 */
export function hashEncodedLeaves(
  format: WireRecordFormat,
  from: number,
  leaves: readonly Uint8Array[],
): Uint8Array | null {
  if (!leaves.every((leaf) => isWellFormed(format, leaf))) return null;
  return hashLeaves(
    format,
    leaves.map((_, i) => from + i),
    leaves,
  );
}
