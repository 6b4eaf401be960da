import type { Manifest } from '../../consortium/manifest/manifest.js';
import { withRun } from '../../consortium/signing/run.js';
import { isSignedBy, type Statement } from '../../consortium/signing/statement.js';
import type { Suite } from '../../consortium/signing/suite.js';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { type Codec, encode, fixed, struct, u16, varint } from '../../crypto/encoding/encoding.js';
import type { Base } from '../../data/base/base.js';

/** A bank's commitment to its claims against the base. The bank makes at most one for each epoch and run. */
export interface Commitment {
  /** The index of the bank. */
  readonly bank: number;
  /** The epoch of the commitment. */
  readonly epoch: number;
  /** The run that the records are for. It is omitted for run 0. */
  readonly run?: number;
  /** The root of the base that the claims are against, 32 bytes. */
  readonly base: Uint8Array;
  /** The Merkle root (RFC 6962) over the bank's salted claims, 32 bytes. */
  readonly dataRoot: Uint8Array;
  /** The number of claims: records and removals. */
  readonly records: number;
  /**
   * The Pedersen vector commitment to the bank's column statistics: a compressed Baby Jubjub point, 32 bytes.
   */
  readonly statistics: Uint8Array;
}

/** A commitment with the bank's signature. */
export interface SignedCommitment extends Commitment {
  /** The Ed25519 signature over `commitmentStatement`, 64 bytes. */
  readonly signature: Uint8Array;
}

const fields = {
  bank: u16,
  epoch: varint,
  base: fixed(32, 'base root'),
  dataRoot: fixed(32, 'data root'),
  records: varint,
  statistics: fixed(32, 'statistics'),
};
export const commitmentCodec = withRun<Commitment>(struct<Omit<Commitment, 'run'>>(fields));

/** The strict codec of a signed commitment. */
export const signedCommitmentCodec: Codec<SignedCommitment> = withRun<SignedCommitment>(
  struct<Omit<SignedCommitment, 'run'>>({ ...fields, signature: fixed(64, 'signature') }),
);

/** Returns the statement that a bank signs for its commitment. */
export function commitmentStatement(commitment: Commitment): Statement {
  const body = encode(commitmentCodec, commitment);
  return { type: 'commitment', epoch: commitment.epoch, slot: null, body };
}

/** Whether a commitment is for this epoch and states its claims against this base. */
export const isCommitmentFor = (commitment: Commitment, epoch: number, base: Base): boolean =>
  commitment.epoch === epoch && equalBytes(commitment.base, base.summary.root);

/** Whether the commitment is signed by its bank. */
export function verifyCommitment(manifest: Manifest, suite: Suite, commitment: SignedCommitment): boolean {
  return isSignedBy(manifest, suite, commitment.bank, commitmentStatement(commitment), commitment.signature);
}

/** A record with the data needed to recompute its leaf in the bank's data tree. */
export interface OpenedRecord {
  /** The record's index among the bank's claims, in key-digest order from 0. */
  readonly index: number;
  /** The salt of the leaf, 32 bytes. */
  readonly salt: Uint8Array;
  /**
   * The record's canonical bytes. Under the `private` profile its two OPRF elements follow, which are not
   * part of the leaf.
   */
  readonly record: Uint8Array;
}

/** The opening of a bank's commitment to its statistics. */
export interface StatisticsOpening {
  /** The count, sum and sum of squares of every numeric column, as scalars. */
  readonly values: readonly bigint[];
  readonly blinding: bigint;
}

/**
 * A {@link StatisticsOpening} as it is sent and added: the values, and then the blinding. It is empty unless totals
 * go through the leader.
 */
export type OpeningScalars = readonly bigint[];
