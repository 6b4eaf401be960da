import { MAX_BANKS } from '../../../consortium/manifest/manifest.js';
import { withRun } from '../../../consortium/signing/run.js';
import type { Statement } from '../../../consortium/signing/statement.js';
import { bitmapCodec } from '../../../crypto/encoding/bitmap.js';
import { equalBytes } from '../../../crypto/encoding/bytes.js';
import {
  type Codec,
  encode,
  fixed,
  restricted,
  struct,
  u16,
  varint,
} from '../../../crypto/encoding/encoding.js';
import type { Base } from '../../../data/base/base.js';

/** A bank's commitment to its claims against the base. The bank makes at most one for each epoch and run. */
export interface Commitment {
  /** The index of the bank. */
  readonly bank: number;
  /** The epoch of the commitment. */
  readonly epoch: number;
  /** The run that the records are for. It is omitted for run 0. */
  readonly run?: number;
  /** The root of the base that the claims are against, 32 bytes. */
  readonly baseRoot: Uint8Array;
  /** The number of claims: records and removals. */
  readonly records: number;
  /**
   * The Pedersen vector commitment to the bank's column statistics: a compressed Baby Jubjub point, 32 bytes.
   * Its blinding derives from all claims, so it differs for other records even without statistics.
   */
  readonly statistics: Uint8Array;
}

/** A commitment with the bank's signature. */
export interface SignedCommitment extends Commitment {
  /** The Ed25519 signature over `commitmentStatement`, 64 bytes. */
  readonly signature: Uint8Array;
}

/**
 * An input's commitment as a draft lists it: signed, or shortened to its Pedersen commitment, which is all
 * that checking the totals takes. A shortened one is the leader's word until it passes `listsCommitment`.
 */
export type ListedCommitment = SignedCommitment | Pick<Commitment, 'statistics'>;

/** Whether a draft lists this commitment whole, with its signature. It does not verify the signature. */
export const isSignedCommitment = (listed: ListedCommitment): listed is SignedCommitment =>
  'signature' in listed;

const fields = {
  bank: u16,
  epoch: varint,
  baseRoot: fixed(32, 'base root'),
  records: varint,
  statistics: fixed(32, 'statistics'),
};
export const commitmentCodec = withRun<Commitment>(struct<Omit<Commitment, 'run'>>(fields));

/** The strict codec of a signed commitment. */
export const signedCommitmentCodec: Codec<SignedCommitment> = withRun<SignedCommitment>(
  struct<Omit<SignedCommitment, 'run'>>({ ...fields, signature: fixed(64, 'signature') }),
);

const countCodec = /* @__PURE__ */ restricted(varint, 'commitments', (count) => count <= MAX_BANKS);
const shortenedCodec = struct<Pick<Commitment, 'statistics'>>({ statistics: fields.statistics });

/**
 * The strict codec of a draft's commitments: their number, a bitmap of the signed ones, and then each in
 * turn.
 */
export const listedCommitmentsCodec: Codec<readonly ListedCommitment[]> = {
  write: (writer, commitments) => {
    const signed = commitments.flatMap((each, place) => (isSignedCommitment(each) ? [place] : []));
    countCodec.write(writer, commitments.length);
    bitmapCodec(commitments.length).write(writer, signed);
    for (const each of commitments) {
      if (isSignedCommitment(each)) signedCommitmentCodec.write(writer, each);
      else shortenedCodec.write(writer, each);
    }
  },
  read: (reader) => {
    const length = countCodec.read(reader);
    const signed = new Set(bitmapCodec(length).read(reader));
    const codecAt = (place: number) => (signed.has(place) ? signedCommitmentCodec : shortenedCodec);
    return Array.from({ length }, (_, place) => codecAt(place).read(reader));
  },
};

/** Returns the statement that a bank signs for its commitment. */
export function commitmentStatement(commitment: Commitment): Statement {
  const body = encode(commitmentCodec, commitment);
  return { type: 'commitment', epoch: commitment.epoch, slot: null, body };
}

/** Whether a commitment is for this epoch and states its claims against this base. */
export const isCommitmentFor = (commitment: Commitment, epoch: number, base: Base): boolean =>
  commitment.epoch === epoch && equalBytes(commitment.baseRoot, base.summary.root);

/** The opening of a bank's commitment to its statistics. */
export interface StatisticsOpening {
  /** The count, sum and sum of squares of every numeric column, as scalars. */
  readonly values: readonly bigint[];
  readonly blinding: bigint;
}

/**
 * A {@link StatisticsOpening} as it is sent and added: the values, and then the blinding. It is empty unless
 * totals go through the leader.
 */
export type OpeningScalars = readonly bigint[];
