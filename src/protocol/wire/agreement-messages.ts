import type { Timeout } from '../consensus/agreement-host.js';
import type { QuorumCertificate } from '../consensus/certificate.js';
import type { SignedStatement } from '../evidence/signed-statement.js';
import type { EpochVote } from '../proposal/attestations.js';
import type { Slot } from '../signing/slot.js';

/** A signed proposal without its contents: what one bank shows another to find a leader that proposed two things. */
export interface ProposalNotice {
  /** The epoch of the proposal. */
  readonly epoch: number;
  /** The slot of the proposal. */
  readonly slot: Slot;
  /** The digest of a fresh draft, or the value proposed. */
  readonly subject: Uint8Array;
  /** The leader's Ed25519 signature over the subject in its slot, 64 bytes. */
  readonly signature: Uint8Array;
}

/** What one bank signed, shown by another, so that a bank that says two things to two banks is found out. */
export interface SignedStatementMessage {
  /** Index of the bank that signed it. */
  readonly bank: number;
  /** The statement with its signature. */
  readonly signed: SignedStatement;
}

/** A vote of either phase; with `electorate` it is an attestation. */
export type VoteMessage = EpochVote;

/** A certificate of either phase. */
export interface CertificateMessage {
  /** It proves itself, so the message is unsigned. */
  readonly certificate: QuorumCertificate;
}

/** A bank gives up on a view. */
export interface TimeoutMessage extends Timeout {
  /** The last proposal it saw in that view, so that two halves of a split view find each other. */
  readonly proposal: ProposalNotice | null;
}
