import {
  bool,
  bytes,
  type Decoded,
  list,
  nullable,
  struct,
  union,
  varint,
} from '../../../crypto/encoding/encoding.js';
import { MAX_PAYLOAD } from '../engine/engine.js';
import {
  certificateCodec,
  digestCodec,
  MAX_REPLICAS,
  type PbftCertificate,
  type PbftVote,
  type ReplicaSignature,
  signatureFields,
  voteCodec,
} from './statements.js';

/** The largest supported distance between the watermarks. */
export const MAX_WINDOW = 4096;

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
 * The certificates that prove a view-change summary. A view change has one replica's own; a new-view message has
 * the highest among a quorum's.
 */
export interface SummaryProofs {
  /** The stable checkpoint's certificate, or null before the first. */
  readonly checkpoint: PbftCertificate | null;
  /** The prepare certificates, by ascending index. */
  readonly prepared: readonly PbftCertificate[];
}

/**
 * The body of a new-view message: a quorum's signed summaries, and the certificates that the view starts from.
 */
export interface PbftNewView extends SummaryProofs {
  readonly view: number;
  readonly viewChanges: readonly SignedSummary[];
}

/** A new-view message with its primary's signature, so that any replica can relay it. */
export interface SignedNewView extends PbftNewView {
  readonly signature: Uint8Array;
}

/**
 * A replica's progress, from which peers work out what to retransmit. It is unsigned and commits the sender
 * to nothing.
 */
export interface PbftStatus {
  readonly view: number;
  /** Whether the sender has entered that view. */
  readonly active: boolean;
  /** Whether the sender wants the next view. */
  readonly complains: boolean;
  readonly stable: number;
  readonly committed: number;
  /**
   * The view of the last view-change message that the sender has received from this status's receiver, or 0.
   */
  readonly lastViewChange: number;
  /** Whether the sender has committed nothing lately. Votes are retransmitted only then. */
  readonly stalled: boolean;
  /**
   * Whether the receiver should also resend certificates and the new-view message. Any replica could send
   * those, so only some are asked.
   */
  readonly helper: boolean;
  /** Whether the sender abstains after the loss of its log, so that nobody should wait for it as primary. */
  readonly abstains: boolean;
}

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

export const messageCodec = union<{
  /** The primary's prepare, with its payload. */
  'pre-prepare': { readonly vote: PbftVote; readonly payload: Uint8Array };
  /** A prepare, commit or checkpoint vote. */
  vote: { readonly vote: PbftVote };
  /**
   * The sender has left all views before this one. Only the new primary is sent the proofs, from which it
   * derives the summary.
   */
  'view-change': {
    readonly view: number;
    readonly signature: Uint8Array;
    readonly proofs: SummaryProofs | null;
  };
  'new-view': SignedNewView;
  status: PbftStatus;
  /** A commit or checkpoint certificate, for a replica that missed the votes. */
  certificate: { readonly certificate: PbftCertificate };
  /** Requests a payload by digest. */
  want: { readonly index: number; readonly digest: Uint8Array };
  payload: { readonly index: number; readonly payload: Uint8Array };
  /** A proof of equivocation. See `verifyPbftProof`. */
  proof: { readonly proof: Uint8Array };
}>({
  'pre-prepare': struct({ vote: voteCodec, payload: payloadCodec }),
  vote: struct({ vote: voteCodec }),
  'view-change': struct({
    view: varint,
    signature: signatureFields.signature,
    proofs: nullable(struct<SummaryProofs>(proofFields)),
  }),
  'new-view': signedNewViewCodec,
  status: struct({
    view: varint,
    active: bool,
    complains: bool,
    stable: varint,
    committed: varint,
    lastViewChange: varint,
    stalled: bool,
    helper: bool,
    abstains: bool,
  }),
  certificate: struct({ certificate: certificateCodec }),
  want: struct({ index: varint, digest: digestCodec }),
  payload: struct({ index: varint, payload: payloadCodec }),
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
