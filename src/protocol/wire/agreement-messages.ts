import type { Timeout } from '../consensus/agreement-host.js';
import type { QuorumCertificate } from '../consensus/certificate.js';
import type { SignedStatement } from '../evidence/signed-statement.js';
import type { EpochVote } from '../proposal/attestations.js';
import type { Slot } from '../signing/slot.js';

/**
 * A leader's signed proposal without its contents. Banks exchange notices to detect a leader that
 * equivocates.
 */
export interface ProposalNotice {
  /** The epoch of the proposal. */
  readonly epoch: number;
  /** The slot of the proposal. */
  readonly slot: Slot;
  /** The digest of a fresh draft, or the proposed value. */
  readonly subject: Uint8Array;
  /** The leader's Ed25519 signature over the subject in its slot, 64 bytes. */
  readonly signature: Uint8Array;
}

/** A statement of one bank, relayed by another so that equivocation is detected. */
export interface SignedStatementMessage {
  /** The index of the bank that signed it. */
  readonly bank: number;
  /** The statement with its signature. */
  readonly signed: SignedStatement;
}

/** A vote of either phase. A vote with an `electorate` is an attestation. */
export type VoteMessage = EpochVote;

/** Carries a quorum certificate of either phase. */
export interface CertificateMessage {
  /** The certificate. It can be verified on its own, so the message is unsigned. */
  readonly certificate: QuorumCertificate;
}

/** Announces that the sender has abandoned a view. */
export interface TimeoutMessage extends Timeout {
  /** The last proposal that the sender saw in that view, so that an equivocating leader is detected. */
  readonly proposal: ProposalNotice | null;
}
