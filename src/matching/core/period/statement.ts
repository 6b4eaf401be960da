/** A bank's statement for a period: the pairs that it completed, and a commitment to their results. */

import { bitmapCodec } from '../../../crypto/encoding/bitmap.js';
import { type Codec, encode, fixed, struct } from '../../../crypto/encoding/encoding.js';
import { leafHash, MerkleTree } from '../../../crypto/merkle/merkle.js';
import type { MatchingStatement } from '../signing.js';

/** One bank's statement for a period. */
export interface PeriodStatement {
  /** The indexes of the banks with which it has a co-signed result, ascending. */
  readonly pairs: readonly number[];
  /** The root of its {@link statementTree}. */
  readonly root: Uint8Array;
}

/** The statements that count in a period, by the index of their bank. A bank without one has null. */
export type PeriodStatements = readonly (PeriodStatement | null)[];

/** Returns the codec of a statement in a consortium of `size` banks. */
export const periodStatementCodec = (size: number): Codec<PeriodStatement> =>
  struct<PeriodStatement>({ pairs: bitmapCodec(size) as Codec<readonly number[]>, root: fixed(32, 'root') });

/**
 * Returns the tree under a statement. Leaf j is the digest of the bank's result with bank j, or empty.
 * @param digests one entry for each bank of the manifest
 */
export const statementTree = (digests: readonly (Uint8Array | null)[]): MerkleTree =>
  new MerkleTree(digests.map((digest) => leafHash(digest ?? new Uint8Array(0))));

/** Returns whether the statements of two different banks name each other. */
export const isConfirmed = (statements: PeriodStatements, a: number, b: number): boolean =>
  a !== b && (statements[a]?.pairs.includes(b) ?? false) && (statements[b]?.pairs.includes(a) ?? false);

/** Returns what a bank signs so that others can post its statement. */
export const statementToSign = (
  size: number,
  period: number,
  statement: PeriodStatement,
): MatchingStatement => ({
  type: 'statement',
  period,
  body: encode(periodStatementCodec(size), statement),
});
