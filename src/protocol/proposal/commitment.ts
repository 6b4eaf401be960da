import { equalBytes } from '../../crypto/encoding/bytes.js';
import {
  type Codec,
  encode,
  fixed,
  nullable,
  struct,
  u16,
  varint,
  withOptionalMember,
} from '../../crypto/encoding/encoding.js';
import type { Base } from '../../data/base/base.js';
import type { Manifest } from '../config/manifest.js';
import {
  type OverrideSet,
  type OverrideSetId,
  overrideSetCodec,
  overrideSetIdCodec,
} from '../config/override-set.js';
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
  /** The version of the override set that the bank offers, if any. */
  readonly overrides?: OverrideSetId;
}

/** A commitment with the bank's signature. */
export interface SignedCommitment extends Commitment {
  /** The Ed25519 signature over `commitmentStatement`, 64 bytes. */
  readonly signature: Uint8Array;
  /**
   * The override set that `overrides` names. It is sent to the leader and appears once in a draft, but never
   * in evidence. It carries its own signatures.
   */
  readonly overrideSet?: OverrideSet;
}

const fields = {
  bank: u16,
  epoch: varint,
  base: fixed(32, 'base root'),
  dataRoot: fixed(32, 'data root'),
  records: varint,
  statistics: fixed(32, 'statistics'),
};
export const commitmentCodec = withRun<Commitment>(
  withOptionalMember<Omit<Commitment, 'run'>, 'overrides'>(
    'overrides',
    overrideSetIdCodec,
    struct<Omit<Commitment, 'run' | 'overrides'>>(fields),
  ),
);
const signatureCodec = fixed(64, 'signature');
const attachedCodec = nullable(overrideSetCodec);

/**
 * The codec of a signed commitment without its override set. Evidence uses it, because outsiders see
 * evidence.
 */
export const bareCommitmentCodec: Codec<SignedCommitment> = {
  write(writer, commitment) {
    commitmentCodec.write(writer, commitment);
    signatureCodec.write(writer, commitment.signature);
  },
  read: (reader) => ({ ...commitmentCodec.read(reader), signature: signatureCodec.read(reader) }),
};

/** The strict codec of a signed commitment. */
export const signedCommitmentCodec: Codec<SignedCommitment> = {
  write(writer, commitment) {
    bareCommitmentCodec.write(writer, commitment);
    if (commitment.overrides) attachedCodec.write(writer, commitment.overrideSet ?? null);
  },
  read(reader) {
    const bare = bareCommitmentCodec.read(reader);
    const overrideSet = bare.overrides && attachedCodec.read(reader);
    return overrideSet ? { ...bare, overrideSet } : bare;
  },
};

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
