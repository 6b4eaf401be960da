/** The kinds of evidence and their encoding. Verification is in evidence.ts. */

import { bytesToNumberBE, numberToBytesBE } from '@noble/curves/utils.js';
import type { QuorumCertificate } from '../../../consortium/consensus/certificate.js';
import { certificateCodec } from '../../../consortium/consensus/certificate.js';
import { MAX_BANKS } from '../../../consortium/manifest/manifest.js';
import type { StatementType } from '../../../consortium/signing/statement.js';
import {
  type Codec,
  fixed,
  list,
  mapped,
  nullable,
  oneOf,
  struct,
  u16,
  u53,
} from '../../../crypto/encoding/encoding.js';
import type { Claim } from '../../../crypto/proofs/groth16.js';
import { PROOF_LENGTH } from '../../../crypto/proofs/groth16.js';
import { CHUNK_SIGNALS } from '../../../crypto/proofs/limits.js';
import type { Slice } from '../../../crypto/slices/dispersal.js';
import { MAX_FRAGMENTS } from '../../../crypto/slices/fragments.js';
import {
  anySliceCodec,
  type ClaimedVersions,
  claimsCodec,
  type SlicesHeader,
  shareCodec,
  slicesHeaderCodec,
} from '../slices/slice-header.js';
import { type SignedStatement, signedStatementCodec } from './signed-statement.js';

/** A slices header with its dealer's signature. */
export interface SignedSlices {
  /** The whole header. */
  readonly header: SlicesHeader;
  /** The dealer's Ed25519 signature over `slicesStatement`, 64 bytes. */
  readonly signature: Uint8Array;
}

/** A signed share of the statistics together with its receiver. */
export interface Delivery {
  /** The index of the receiving bank. */
  readonly receiver: number;
  /** The receiver's share of each statistic, and then of the blinding. */
  readonly share: readonly bigint[];
  /** The dealer's Ed25519 signature over `envelopeStatement`, 64 bytes. */
  readonly signature: Uint8Array;
}

/**
 * A proof that a bank is Byzantine, such as two signed votes that contradict each other. `accused` is the
 * bank's index, and `kind` the type of proof. Pass it on with {@link encodeEvidence}.
 *
 * @category Receipts and evidence
 * @experimental
 */
export type Evidence =
  /** The bank signed two different statements where the protocol allows one. */
  | {
      readonly kind: 'equivocation';
      readonly accused: number;
      /** @internal A statement signed by the accused. */
      readonly first: SignedStatement;
      /** @internal A different statement of the same type, epoch and slot, also signed by the accused. */
      readonly second: SignedStatement;
    }
  /** The bank dealt an invalid header, or signed a share of its statistics that does not match the header. */
  | {
      readonly kind: 'bad-shares';
      readonly accused: number;
      /** @internal The slices header that the accused signed. */
      readonly slices: SignedSlices;
      /** @internal The invalid share, or null if the header itself is invalid. */
      readonly delivery: Delivery | null;
    }
  /**
   * The bank dealt slices that were opened and found wrong. With `bad-slices`, they are not a valid coding
   * and sharing, do not decrypt, or hold no valid records. With `false-attestation`, their records are not
   * the versions that it claimed to hold.
   */
  | {
      readonly kind: 'bad-slices' | 'false-attestation';
      readonly accused: number;
      /** @internal The slices header that the accused signed. */
      readonly slices: SignedSlices;
      /** @internal The record versions that the dealer claims to hold. The header has their digest. */
      readonly claims: ClaimedVersions;
      /**
       * @internal Exactly k = q − f slices (q is the quorum size), the number that reconstructs the payload.
       */
      readonly opened: readonly Slice[];
    }
  /** The bank signed a new-view message with a VRF proof that is invalid for the seed in the same message. */
  | {
      readonly kind: 'bad-proof';
      readonly accused: number;
      /** @internal The statement of the new-view message, signed by the accused. */
      readonly newView: SignedStatement;
    }
  /**
   * The bank cast two votes in one phase and slot, one of which is known only as part of a certificate. This
   * kind is needed because, when votes are broadcast, it may be that no bank receives both. It is sound
   * because every BLS key has a proof of possession, so a valid aggregate includes the signature of each
   * honest bank that it names.
   */
  | {
      readonly kind: 'contrary-vote';
      readonly accused: number;
      /** @internal A certificate that has the accused among its signers. */
      readonly certificate: QuorumCertificate;
      /** @internal The accused's vote for something else in the certificate's epoch, phase and slot. */
      readonly vote: SignedStatement;
    }
  /**
   * The bank signed a Groth16 proof that does not verify. The evidence contains only commitments, and reveals
   * nothing about records.
   */
  | {
      readonly kind: 'false-proof';
      readonly accused: number;
      /** The epoch in which the claim was signed. */
      readonly epoch: number;
      /** @internal The proof of one chunk of rows, with its public signals. */
      readonly claim: Claim;
      /** @internal The accused's Ed25519 signature over the claim, 64 bytes. */
      readonly signature: Uint8Array;
    };

export type Equivocation = Extract<Evidence, { kind: 'equivocation' }>;
export type BadShares = Extract<Evidence, { kind: 'bad-shares' }>;
export type BadProof = Extract<Evidence, { kind: 'bad-proof' }>;
export type ContraryVote = Extract<Evidence, { kind: 'contrary-vote' }>;
export type FalseProof = Extract<Evidence, { kind: 'false-proof' }>;

/** A proof against a dealer that contains everything needed to reconstruct its payload, without its kind. */
export type OpenedProof = Omit<Extract<Evidence, { kind: 'bad-slices' | 'false-attestation' }>, 'kind'>;
export type BadSlices = OpenedProof & { readonly kind: 'bad-slices' };
export type FalseAttestation = OpenedProof & { readonly kind: 'false-attestation' };

/** A proof that a dealer's dispersal is invalid. */
export type SliceEvidence = Extract<Evidence, { kind: 'bad-shares' | 'bad-slices' | 'false-attestation' }>;

const dealerFields = {
  accused: u16,
  slices: struct<SignedSlices>({ header: slicesHeaderCodec, signature: fixed(64, 'signature') }),
};

/** The canonical encoding of {@link BadSlices} and {@link FalseAttestation}, without their kind. */
const openedProofCodec: Codec<OpenedProof> = struct<OpenedProof>({
  ...dealerFields,
  claims: claimsCodec,
  opened: list(anySliceCodec, MAX_FRAGMENTS, 'slices'),
});

const signal = mapped(fixed(32, 'signal'), (value: bigint) => numberToBytesBE(value, 32), bytesToNumberBE);

export const claimCodec = struct<Claim>({
  signals: list(signal, CHUNK_SIGNALS, 'signals'),
  proof: fixed(PROOF_LENGTH, 'proof'),
});

type EvidenceKind = Evidence['kind'];

const kindCodec = oneOf(
  [
    'equivocation',
    'bad-shares',
    'bad-slices',
    'false-attestation',
    'bad-proof',
    'contrary-vote',
    'false-proof',
  ] as const satisfies EvidenceKind[],
  'kind',
);

const codecs: { readonly [K in EvidenceKind]: Codec<Omit<Evidence & { kind: K }, 'kind'>> } = {
  equivocation: struct<Omit<Equivocation, 'kind'>>({
    accused: u16,
    first: signedStatementCodec,
    second: signedStatementCodec,
  }),
  'bad-shares': struct<Omit<BadShares, 'kind'>>({
    ...dealerFields,
    delivery: nullable(
      struct<Delivery>({ receiver: u16, share: shareCodec, signature: fixed(64, 'signature') }),
    ),
  }),
  'bad-slices': openedProofCodec,
  'false-attestation': openedProofCodec,
  'bad-proof': struct<Omit<BadProof, 'kind'>>({
    accused: u16,
    newView: signedStatementCodec,
  }),
  // Evidence is decoded without a manifest, so the certificate uses the widest bitmap of signers.
  'contrary-vote': struct<Omit<ContraryVote, 'kind'>>({
    accused: u16,
    certificate: certificateCodec(MAX_BANKS),
    vote: signedStatementCodec,
  }),
  'false-proof': struct<Omit<FalseProof, 'kind'>>({
    accused: u16,
    epoch: u53,
    claim: claimCodec,
    signature: fixed(64, 'signature'),
  }),
};

/**
 * The canonical encoding of evidence: one byte for the kind, then its fields. Evidence of bad slices is as
 * long as the payload that they open to, plus 24 bytes for each claimed version.
 */
export const evidenceCodec: Codec<Evidence> = {
  write: (writer, evidence) => {
    kindCodec.write(writer, evidence.kind);
    (codecs[evidence.kind] as Codec<unknown>).write(writer, evidence);
  },
  read: (reader) => {
    const kind = kindCodec.read(reader);
    return { kind, ...codecs[kind].read(reader) } as Evidence;
  },
};

const PLURALS: Partial<Record<StatementType, string>> = { sketch: 'sketches', slices: 'slices' };

/**
 * Returns the name of a fault for reports: for an equivocation `two-commitments` or the like, and otherwise
 * the kind.
 */
export function evidenceName(evidence: Evidence): string {
  if (evidence.kind !== 'equivocation') return evidence.kind;
  const { type } = evidence.first.statement;
  return `two-${PLURALS[type] ?? `${type}s`}`;
}
