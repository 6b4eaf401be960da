import { equalBytes } from '../../crypto/encoding/bytes.js';
import { type Codec, encode, fixed, struct, u16, varint } from '../../crypto/encoding/encoding.js';
import type { Base } from '../../data/base/base.js';
import type { Manifest } from '../config/manifest.js';
import { withRun } from '../signing/run.js';
import { isSignedBy, type Statement } from '../signing/statement.js';
import type { Suite } from '../signing/suite.js';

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
