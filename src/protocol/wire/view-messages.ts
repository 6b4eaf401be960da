import type { QuorumCertificate, TimeoutCertificate } from '../consensus/certificate.js';
import type { Envelope, SlicesHeaderPart } from '../dispersal/slice-header.js';
import type { Acknowledgement } from '../proposal/acknowledgements.js';
import type { Attestations } from '../proposal/attestations.js';
import type { SignedCommitment } from '../proposal/commitment.js';
import type { DraftHeader, DraftProposal, ProposalContents } from '../proposal/draft.js';
import type { Slot } from '../signing/slot.js';

/**
 * Starts a view. It fixes the view's sketch key and, from view 1 on, proves that the previous view has ended.
 */
export interface NewViewMessage {
  /** The epoch of the view. */
  readonly epoch: number;
  /** The view that starts, from 0. */
  readonly view: number;
  /**
   * The epoch's seed, 32 bytes. It is signed together with the VRF proofs, so an invalid proof is evidence
   * against the leader.
   */
  readonly seed: Uint8Array;
  /**
   * A VRF proof on (seed, view), 80 bytes. It appears in draft headers, and its output seeds the next epoch.
   */
  readonly proof: Uint8Array;
  /**
   * A second VRF proof on (seed, view), 80 bytes, that appears in no header. The sketch key and the salts of
   * drafts derive from it.
   */
  readonly saltProof: Uint8Array;
  /** The timeout certificate of the previous view; null only in view 0. */
  readonly justification: TimeoutCertificate | null;
  /** The leader's Ed25519 signature over the seed and both proofs, 64 bytes. */
  readonly signature: Uint8Array;
}

/** Coded symbols of the sender's records under the view's sketch key. */
export interface SketchPart {
  /** The epoch of the view. */
  readonly epoch: number;
  /** The view whose sketch key is used. */
  readonly view: number;
  /**
   * The number of the part: 0 for the symbols sent with the commitment, otherwise the number in the request.
   */
  readonly part: number;
  /**
   * The concatenated symbols, or the list of all items if further symbols would outnumber the sender's
   * records.
   */
  readonly symbols: Uint8Array;
  /**
   * The digest of all the sender's records under the sketch key, 32 bytes; null except in part 0. If the
   * sender does not attest, other banks check its column of the conflict table against this digest.
   */
  readonly records: Uint8Array | null;
  /** The sender's Ed25519 signature over part, symbols and records, 64 bytes. */
  readonly signature: Uint8Array;
}

/** A bank's commitment with the first symbols of its sketch. */
export interface CommitmentMessage {
  /** The commitment, which is the same in every view of an epoch. */
  readonly commitment: SignedCommitment;
  /** Part 0 of the sketch of the committed records. */
  readonly sketch: SketchPart;
}

/**
 * The leader's request for more symbols. The leader must reveal as many symbols of its own as it has
 * received.
 */
export interface SketchRequestMessage {
  /** The epoch of the view. */
  readonly epoch: number;
  /** The view of the requesting leader. */
  readonly view: number;
  /** The number of the requested part, from 1. */
  readonly part: number;
  /**
   * The leader's own symbols, from the end of its last request to this bank up to the number that it has
   * received. Both sides then have the same estimate of their difference, and compute the size of the next
   * part from it.
   */
  readonly symbols: Uint8Array;
  /** The leader's Ed25519 signature over the request, 64 bytes. */
  readonly signature: Uint8Array;
}

/** Proposes a fresh draft in the slot that its header names. */
export interface DraftMessage {
  /** The leader's draft of the inputs. */
  readonly draft: DraftProposal;
  /** The request of each bank in `header.includedByRequest`, in that order. */
  readonly inclusionRequests: readonly InclusionRequest[];
  /** The leader's Ed25519 signature over the draft's digest in its slot, 64 bytes. */
  readonly signature: Uint8Array;
}

/** A dealer's dispersal to one bank under a draft: the signed header and the receiver's slice. */
export interface SlicesMessage {
  /** The epoch of the draft. */
  readonly epoch: number;
  /** The slot of the draft. */
  readonly slot: Slot;
  /** The header without the fields that follow from the draft, and the dealer's signature. */
  readonly dispersal: SlicesHeaderPart;
  /** The receiver's slice and share, signed for that receiver alone. */
  readonly envelope: Envelope;
}

/** A draft with the new-view message of its view. Both carry the leader's signature. */
export interface ForwardedDraft {
  /** The new-view message of the draft's view. */
  readonly newView: NewViewMessage;
  /** The draft with its inclusion requests. */
  readonly draft: DraftMessage;
}

/**
 * Forwards a draft to a bank that may not have it. The sender waits for that bank's slices, inclusion request
 * or acknowledgement.
 */
export interface ForwardMessage extends ForwardedDraft {
  /**
   * Whether the sender waits for an acknowledgement. An input that is only asked to deal need not send one.
   */
  readonly wantsAcknowledgement: boolean;
}

/** A bank's request to become an input, in answer to a partial draft that leaves it out. */
export interface InclusionRequest {
  /** The epoch of the draft. */
  readonly epoch: number;
  /** The slot of the draft. */
  readonly slot: Slot;
  /** The sender's commitment, as the draft would have listed it. */
  readonly commitment: SignedCommitment;
  /**
   * The digest of all the sender's records under the sketch key, 32 bytes. The records that `rows` and
   * `symbols` describe must match it.
   */
  readonly records: Uint8Array;
  /**
   * The sender's versions of the keys in the conflict table: key id and version digest, 24 bytes each, by
   * ascending key id.
   */
  readonly rows: readonly Uint8Array[];
  /** Enough symbols of the sender's sketch to decode its remaining differences from the common records. */
  readonly symbols: Uint8Array;
  /** The sender's Ed25519 signature over the request, 64 bytes. */
  readonly signature: Uint8Array;
}

/**
 * Tells the leader why a proposal gets no vote: the sender is locked on another value, the draft leaves out a
 * bank that requested inclusion, or the agreed slices were computed without a bank's acknowledgement.
 */
export interface RefusalMessage {
  /** The epoch of the refused proposal. */
  readonly epoch: number;
  /** The slot of the refused proposal. */
  readonly slot: Slot;
  /** The prepare certificate that the sender is locked on, if that is the reason. */
  readonly certificate: QuorumCertificate | null;
  /** The requests of banks that the draft should have included. */
  readonly inclusionRequests: readonly InclusionRequest[];
  /** The acknowledgements that the proposal should have counted. */
  readonly acknowledgements: readonly AcknowledgementMessage[];
}

/** Lists the slices that an input holds under a draft that it has not attested, or need not attest. */
export interface AcknowledgementMessage extends Acknowledgement {
  /** The epoch of the draft. */
  readonly epoch: number;
  /** The slot of the draft. */
  readonly slot: Slot;
  /** The draft's digest. */
  readonly draft: Uint8Array;
}

/**
 * Proposes a draft's agreed slices, when its attestations list different slices or some of its electorate did
 * not attest.
 */
export interface ProposalMessage {
  /** The slot of this proposal. */
  readonly slot: Slot;
  /**
   * The draft's header. The value is the hash of its digest and the slices that follow from the attestations.
   */
  readonly header: DraftHeader;
  /** The signed lists of the slices that each bank holds. */
  readonly attestations: Attestations;
  /** The leader's Ed25519 signature over the value in its slot, 64 bytes. */
  readonly signature: Uint8Array;
}

/** Proposes a value again that was prepared in an earlier view. */
export interface ReproposalMessage {
  /** The slot of this proposal. */
  readonly slot: Slot;
  /** The draft and the agreed slices that hash to the prepared value. */
  readonly contents: ProposalContents;
  /** The leader's Ed25519 signature over the value in its slot, 64 bytes. */
  readonly signature: Uint8Array;
}
