import {
  bool,
  bytes,
  type Decoded,
  list,
  nullable,
  struct,
  union,
  varint,
} from '../../../../crypto/encoding/encoding.js';
import { MAX_PAYLOAD } from '../engine/engine.js';
import {
  certificateCodec,
  digestCodec,
  MAX_REPLICAS,
  type PbftCertificate,
  type ReplicaSignature,
  signatureFields,
  type VerifiedPbftCertificate,
  voteCodec,
} from './statements.js';

/** The largest supported distance between the watermarks. */
const MAX_WINDOW = 4096;

/** The summary of its log that a replica gives in a view change, without the proofs. */
export interface ViewChangeSummary {
  /** The index of the replica's stable checkpoint. */
  readonly stable: number;
  /** Each later index that the replica has prepared, ascending, with the last view in which it did. */
  readonly prepared: readonly { readonly index: number; readonly view: number }[];
}

/** One replica's view-change summary with its signature. */
export interface SignedSummary extends ViewChangeSummary, ReplicaSignature {}

/**
 * The certificates that prove a view-change summary. A view change has one replica's own; a new-view message
 * has the highest among a quorum's.
 */
export interface SummaryProofs {
  /** The stable checkpoint's certificate, or null before the first. */
  readonly checkpoint: PbftCertificate | null;
  /** The prepare certificates, by ascending index. */
  readonly prepared: readonly PbftCertificate[];
}

/**
 * The body of a new-view message: a quorum's signed summaries, and the certificates that the view starts
 * from.
 */
export interface PbftNewView extends SummaryProofs {
  readonly view: number;
  readonly viewChanges: readonly SignedSummary[];
}

/** A new-view message with its primary's signature, so that any replica can relay it. */
export interface SignedNewView extends PbftNewView {
  readonly signature: Uint8Array;
}

/** A new-view message whose certificates this replica has verified. */
export interface VerifiedNewView extends SignedNewView {
  readonly checkpoint: VerifiedPbftCertificate | null;
  readonly prepared: readonly VerifiedPbftCertificate[];
}

/**
 * A replica's progress, from which peers work out what to retransmit. It is unsigned and commits the sender
 * to nothing.
 */
export type PbftStatus = Extract<PbftMessage, { type: 'status' }>;

const summaryFields = {
  stable: varint,
  prepared: list(struct({ index: varint, view: varint }), MAX_WINDOW, 'prepared'),
};
const proofFields = {
  checkpoint: nullable(certificateCodec),
  prepared: list(certificateCodec, MAX_WINDOW, 'prepared'),
};
const newViewFields = {
  view: varint,
  viewChanges: list(
    struct<SignedSummary>({ ...summaryFields, ...signatureFields }),
    MAX_REPLICAS,
    'viewChanges',
  ),
  ...proofFields,
};
/** Encodes the summary whose digest a view change signs. */
export const summaryCodec = struct<ViewChangeSummary>(summaryFields);
/** Encodes the body whose digest a new-view message signs. */
export const newViewCodec = struct<PbftNewView>(newViewFields);
export const signedNewViewCodec = struct<SignedNewView>({
  ...newViewFields,
  signature: signatureFields.signature,
});
/** Encodes a payload, which is empty for a null request. */
export const payloadCodec = bytes(MAX_PAYLOAD, 'payload');

/** A message between PBFT replicas. */
export type PbftMessage = Decoded<typeof messageCodec>;

export const messageCodec = union({
  /** The primary's prepare, with its payload. */
  'pre-prepare': struct({ vote: voteCodec, payload: payloadCodec }),
  /** A prepare, commit or checkpoint vote. */
  vote: struct({ vote: voteCodec }),
  /**
   * The sender has left all views before this one. Only the new primary is sent the proofs, from which it
   * derives the summary.
   */
  'view-change': struct({
    view: varint,
    signature: signatureFields.signature,
    proofs: nullable(struct<SummaryProofs>(proofFields)),
  }),
  'new-view': signedNewViewCodec,
  status: struct({
    view: varint,
    /** Whether the sender has entered that view. */
    active: bool,
    /** Whether the sender wants the next view. */
    complains: bool,
    stable: varint,
    committed: varint,
    /**
     * The view of the last view-change message that the sender has received from this status's receiver,
     * or 0.
     */
    lastViewChange: varint,
    /** Whether the sender has committed nothing lately. Votes are retransmitted only then. */
    stalled: bool,
    /**
     * Whether the receiver should also resend certificates and the new-view message. Any replica could send
     * those, so only some are asked.
     */
    helper: bool,
    /**
     * Whether the sender abstains after the loss of its log, so that nobody should wait for it as primary.
     */
    abstains: bool,
  }),
  /** A commit or checkpoint certificate, for a replica that missed the votes. */
  certificate: struct({ certificate: certificateCodec }),
  /** Requests a payload by digest. */
  want: struct({ index: varint, digest: digestCodec }),
  payload: struct({ index: varint, payload: payloadCodec }),
  /** A proof of equivocation. See `verifyPbftProof`. */
  proof: struct({ proof: bytes(256, 'proof') }),
});

/**
 * Returns the maximum length in bytes of a new-view message, for quorums of `signers` and the longest
 * encoding of every number.
 */
export function maxNewViewBytes(signers: number, window: number): number {
  const certificate = 51 + 66 * signers;
  const report = 76 + 16 * window;
  return 78 + signers * report + (window + 1) * certificate;
}
