import type { QuorumCertificate, TimeoutCertificate } from '../consensus/certificate.js';
import type { Envelope, SlicesHeaderPart } from '../dispersal/slice-header.js';
import type { Acknowledgement } from '../proposal/acknowledgements.js';
import type { Attestations } from '../proposal/attestations.js';
import type { SignedCommitment } from '../proposal/commitment.js';
import type { DraftHeader, DraftProposal, ProposalContents } from '../proposal/draft.js';
import type { Slot } from '../signing/slot.js';

/** Opens a view: the key of its sketches, and from view 1 on what ended the view before. */
export interface NewViewMessage {
  /** The epoch of the view. */
  readonly epoch: number;
  /** The view that is opened, from 0. */
  readonly view: number;
  /** The epoch's seed, 32 bytes: stated, so that a proof that does not hold for it proves the leader faulty. */
  readonly seed: Uint8Array;
  /** VRF proof on (seed, view), 80 bytes: headers show it, and the seed of a later epoch comes of it. */
  readonly proof: Uint8Array;
  /** Another on the same, 80 bytes, that no header shows: the view's key and the salt of its drafts come of it. */
  readonly saltProof: Uint8Array;
  /** A quorum's timeouts of the view before; null in view 0 only. */
  readonly justification: TimeoutCertificate | null;
  /** The leader's Ed25519 signature over the seed and both proofs, 64 bytes. */
  readonly signature: Uint8Array;
}

/** Coded symbols of the sender's records under the view's key. */
export interface SketchPart {
  /** The epoch of the view. */
  readonly epoch: number;
  /** The view under whose key the symbols are. */
  readonly view: number;
  /** 0 for the symbols sent with the commitment, above it the part that was asked for. */
  readonly part: number;
  /** The symbols' bytes, one after the other; or all its items, where further symbols would be more than its records. */
  readonly symbols: Uint8Array;
  /**
   * With part 0 the digest of all the sender's records under the view's key, 32 bytes, else null: what a draft says of a bank
   * that then falls silent is checked against it.
   */
  readonly records: Uint8Array | null;
  /** The sender's Ed25519 signature over part, symbols and records, 64 bytes. */
  readonly signature: Uint8Array;
}

/** A bank's commitment with the first symbols of its sketch. */
export interface CommitmentMessage {
  /** The same in every view of an epoch. */
  readonly commitment: SignedCommitment;
  /** Of the committed records, under the view's key. */
  readonly sketch: SketchPart;
}

/** The leader's request for more symbols, by which it shows as many of its own as it was shown. */
export interface SketchRequestMessage {
  /** The epoch of the view. */
  readonly epoch: number;
  /** The view whose leader asks. */
  readonly view: number;
  /** Which part of the sketch is asked for, from 1 on. */
  readonly part: number;
  /**
   * The leader's own symbols, from where its last request to this bank ended, up to as many as it has of the bank's: then
   * both know the same of their difference, and so how many more it takes (`furtherSymbols`).
   */
  readonly symbols: Uint8Array;
  /** The leader's Ed25519 signature over the request, 64 bytes. */
  readonly signature: Uint8Array;
}

/** A fresh draft, in the slot its header names. */
export interface DraftMessage {
  /** The leader's draft of the inputs. */
  readonly draft: DraftProposal;
  /** One of each bank that the draft takes in by its amendment, in the order of `header.amended`. */
  readonly inclusionRequests: readonly InclusionRequest[];
  /** The leader's Ed25519 signature over the draft's digest in its slot, 64 bytes. */
  readonly signature: Uint8Array;
}

/** What a dealer gives one bank under a draft: its header, as far as the receiver does not know it, and its slices. */
export interface SlicesMessage {
  /** The epoch of the draft. */
  readonly epoch: number;
  /** The slot of the draft. */
  readonly slot: Slot;
  /** The header without what the draft says, and the dealer's signature. */
  readonly dispersal: SlicesHeaderPart;
  /** The receiver's slice and share, signed for it alone. */
  readonly envelope: Envelope;
}

/** A draft with the Open it was made under. Both are the leader's, signed by it. */
export interface ForwardedDraft {
  /** What opened the view of the draft. */
  readonly newView: NewViewMessage;
  /** With the amendments that it takes in. */
  readonly draft: DraftMessage;
}

/** A draft that another bank may not have. The sender waits for the receiver's slices, its amendment or its acknowledgement. */
export interface ForwardMessage extends ForwardedDraft {
  /** Whether it waits for the acknowledgement: an input that only is to deal need not say which slices it holds. */
  readonly wantsAcknowledgement: boolean;
}

/** A bank that a thin draft leaves out wants to be an input of it. */
export interface InclusionRequest {
  /** The epoch of the draft. */
  readonly epoch: number;
  /** The slot of the draft. */
  readonly slot: Slot;
  /** Its commitment to its records, as it would have been in the draft. */
  readonly commitment: SignedCommitment;
  /** `recordsDigest` of all its records under the view's key, 32 bytes: what rows and symbols list must come to it. */
  readonly records: Uint8Array;
  /** What it holds of the rows of the draft's table: key id and version digest, 24 bytes each, by key id ascending. */
  readonly rows: readonly Uint8Array[];
  /** As many symbols of all its records under the view's key as list its other differences from the records under U. */
  readonly symbols: Uint8Array;
  /** Its Ed25519 signature over the amendment, 64 bytes. */
  readonly signature: Uint8Array;
}

/**
 * Why a proposal gets no vote: a prepare certificate stands against it, a draft leaves out a bank that amends it, or W does
 * without a bank's acknowledgement.
 */
export interface RefusalMessage {
  /** The epoch of what is refused. */
  readonly epoch: number;
  /** The slot of what is refused. */
  readonly slot: Slot;
  /** The sender's prepare certificate, against which the proposal does not stand. */
  readonly certificate: QuorumCertificate | null;
  /** Of banks that the draft should have taken in. */
  readonly inclusionRequests: readonly InclusionRequest[];
  /** Those that W should have counted. */
  readonly acknowledgements: readonly AcknowledgementMessage[];
}

/** What an input that did not attest a draft, or need not, holds under it. */
export interface AcknowledgementMessage extends Acknowledgement {
  /** The epoch of the draft. */
  readonly epoch: number;
  /** The slot of the draft. */
  readonly slot: Slot;
  /** The draft's digest. */
  readonly draft: Uint8Array;
}

/** W of a draft whose electorate attested it with different slices, or not all of it, with the attestations. */
export interface ProposalMessage {
  /** The slot it is proposed in. */
  readonly slot: Slot;
  /** The draft's header; its digest and what the attestations give make the value. */
  readonly header: DraftHeader;
  /** Who holds which slices, under the signatures of those who attested. */
  readonly attestations: Attestations;
  /** The leader's Ed25519 signature over the value in its slot, 64 bytes. */
  readonly signature: Uint8Array;
}

/** A prepared value proposed again in a later view, with what demands it. */
export interface ReproposalMessage {
  /** The slot it is proposed in. */
  readonly slot: Slot;
  /** What is behind the prepared value. */
  readonly contents: ProposalContents;
  /** The leader's Ed25519 signature over the value in its slot, 64 bytes. */
  readonly signature: Uint8Array;
}
