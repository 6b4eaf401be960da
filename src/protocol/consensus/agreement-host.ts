import type { Statement } from '../signing/statement.js';
import type { Ballot, QuorumCertificate, SignedBallot, TimeoutCertificate } from './certificate.js';

/** What agreement asks of the application whose values it agrees on. It knows nothing of what a value is. */
export interface ConsensusApplication {
  /** The leader of a view. */
  leader(view: number): number;
  /** A view began. `justification` is null in view 0; a certificate in it names the only value that may be repeated. */
  enteredView(view: number, justification: TimeoutCertificate | null): void;
  /** Whether this bank has what the value stands for, so that it may help to decide it. */
  holds(value: Uint8Array): boolean;
  /** A prepare certificate was seen, of this view or an earlier one. */
  prepared(certificate: QuorumCertificate): void;
  /** The value is decided. Called once. */
  decided(certificate: QuorumCertificate): void;
}

/** A first-phase vote on a proposal that the application has checked. */
export interface CheckedProposal<A> {
  readonly ballot: Ballot;
  /** What the application says beside the vote, to who counts it; null for nothing. */
  readonly attachment: A | null;
  /**
   * Whether the application knows by proof, or by having checked it, that any quorum may vote for the value. A vote with an
   * electorate needs none: all of that have to check the value.
   */
  readonly validated: boolean;
  /**
   * Whether an honest leader, while Δ holds, proposes no other value in the view once this one can be certified. Only then may the
   * vote go to all: a bank that is locked behind the leader's back would refuse whatever else it proposes. False when left out.
   */
  readonly final?: boolean;
}

/** What opens a view: which one, and what proves that the view before is over. */
export interface NewView {
  readonly view: number;
  /** Null exactly in view 0. */
  readonly justification: TimeoutCertificate | null;
}

/** What a bank says when it gives up on a view. */
export interface Timeout {
  /** The epoch of the view. */
  readonly epoch: number;
  /** The view that is given up. */
  readonly view: number;
  /** Its highest prepare certificate; the slot of it is under the signature. */
  readonly certificate: QuorumCertificate | null;
  /**
   * What let the sender into its view, when it says this again because nothing moved: a bank that is views behind and
   * missed the timeouts of others gets to the same view by it. Proves itself, so not under the signature.
   */
  readonly justification: TimeoutCertificate | null;
  /** BLS, over the slot of `certificate`, 96 bytes: timeouts are aggregated. */
  readonly signature: Uint8Array;
}

/**
 * How agreement speaks to the banks, the one it runs in included. Whoever carries its words gives them their form on the wire,
 * and may say more beside them.
 */
export interface ConsensusSender<A> {
  /** To a bank that counts the votes of a slot. */
  vote(to: number, vote: SignedBallot, attachment: A | null): void;
  /** To all, or to one bank. */
  certificate(certificate: QuorumCertificate, to?: number): void;
  /** To all. */
  timeout(timeout: Timeout): void;
}

/** What agreement writes into the log of its bank, and reads there after a restart. */
export type ConsensusLogEntry =
  /** A statement was about to be signed. */
  | { readonly type: 'signed'; readonly statement: Statement }
  /** The bank's lock moved to this prepare certificate. */
  | { readonly type: 'locked'; readonly certificate: QuorumCertificate }
  /** What let this bank into a view above 0. */
  | { readonly type: 'entered'; readonly proof: TimeoutCertificate }
  /** The value is decided. */
  | { readonly type: 'committed'; readonly certificate: QuorumCertificate };

const ENTRY_TYPES: ReadonlySet<string> = new Set(['signed', 'locked', 'entered', 'committed']);

/** Whether an entry of a log is one of agreement's: the log has those of others as well. */
export const isConsensusLogEntry = (entry: { readonly type: string }): entry is ConsensusLogEntry =>
  ENTRY_TYPES.has(entry.type);

/** The only way to a signature: what is signed is in the log before, and nothing that contradicts it is signed after. */
export interface ConsensusLog {
  /** Whether this statement could be signed: nothing different was signed in its place. */
  permits(statement: Statement): boolean;
  /** Whether nothing is signed in an epoch, whatever it is. */
  isMuted(epoch: number): boolean;
  /** What was signed in this place, if anything. */
  signed(statement: Omit<Statement, 'body'>): Uint8Array | undefined;
  /** A BLS signature (96 bytes) over the statement. */
  signVote(statement: Statement): Uint8Array;
  /** Puts an entry that is not a signature into the log. */
  write(entry: Exclude<ConsensusLogEntry, { readonly type: 'signed' }>): void;
}

/** Timers of a host: `after` milliseconds, or null to cancel. */
export interface TimerScheduler {
  timer(id: string, after: number | null): void;
}
