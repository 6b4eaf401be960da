/**
 * The part of a decision that outlasts a change of manifest: the locks and certificates of earlier manifests,
 * and the bank's last vote. Nothing is signed under an earlier manifest any more, but its quorums still bind
 * and still spread.
 *
 * Retired keys may be stolen, so valid signatures alone prove no such quorum. This file decides which ones to
 * believe, and handover.ts whether a bank has heard of enough. docs/explanation/security-of-features.md has
 * the argument.
 */

import { equalBytes } from '../../../../crypto/encoding/bytes.js';
import type { ChangedVote, DecisionContext, DecisionVote } from './votes.js';

/** A lock or certificate that a bank believes, and other banks' claims to a better one. */
interface HeldQuorum {
  /** The votes, or none if the bank believes no such quorum. */
  votes: readonly DecisionVote[];
  /**
   * The last valid quorum that each current bank has sent: a certificate's choice, or a lock's attempt and
   * choice.
   */
  readonly reports: Map<number, string>;
}

const attemptAndChoice = ({ attempt, choice }: DecisionVote): string => `${attempt}/${choice}`;

/** The record of a decision under one earlier manifest. */
export class EarlierRecord {
  readonly proofs: ChangedVote[] = [];
  readonly lock: HeldQuorum = { votes: [], reports: new Map() };
  readonly certificate: HeldQuorum = { votes: [], reports: new Map() };
  /** The attempts and choices for which this bank has signed round 2. */
  readonly #confirmed = new Set<string>();

  /** @param position the manifest's position in the history, from 0 */
  constructor(
    readonly context: DecisionContext,
    readonly position: number,
    private readonly current: DecisionContext,
  ) {}

  /** Verifies and notes a vote from this bank's log. */
  restoreVote(vote: DecisionVote): void {
    this.context.checkVote(vote);
    if (vote.round === 2) this.#confirmed.add(attemptAndChoice(vote));
  }

  /**
   * Verifies and keeps a first certificate or a later lock. Returns whether it was kept.
   * @param from the bank that sent it, or null if it comes from this bank's log
   * @throws `DECISION_NOT_PROVEN`
   */
  adopt(quorum: readonly DecisionVote[], from: number | null): boolean {
    const [first] = quorum;
    if (!first) return false;
    const { rounds } = this.context.terms;
    const isCertificate = first.round === rounds;
    const held = isCertificate ? this.certificate : this.lock;
    if (held.votes[0] && (isCertificate || first.attempt <= held.votes[0].attempt)) return false;
    this.context.checkQuorum(quorum, isCertificate ? rounds : rounds - 1);
    if (from !== null) {
      const report = isCertificate ? first.choice : attemptAndChoice(first);
      held.reports.set(from, report);
      const senders = [...held.reports.keys()].filter((bank) => held.reports.get(bank) === report);
      const isBelieved = isCertificate ? this.#isFinal(quorum, senders) : this.#isBinding(quorum, senders);
      if (!isBelieved) return false;
    }
    held.votes = quorum;
    return true;
  }

  /**
   * Returns whether a certificate needs no retired key, or an honest bank holds one. One honest signer is too
   * few, because a thief could complete a last round that never had a quorum.
   */
  #isFinal(certificate: readonly DecisionVote[], senders: readonly number[]): boolean {
    const { faults } = this.current.committee;
    // If f has grown, a whole earlier quorum may be Byzantine by now.
    const needed = Math.max(this.context.terms.threshold, faults + 1);
    return senders.length > faults || this.#signersInForce(certificate).length >= needed;
  }

  /**
   * Returns whether an honest bank signed round 2 for a lock's attempt and choice. That is enough even if a
   * thief completed the lock, because no honest bank signs round 2 against an earlier certificate.
   */
  #isBinding(lock: readonly DecisionVote[], senders: readonly number[]): boolean {
    if (this.#confirmed.has(attemptAndChoice(lock[0]!))) return true;
    const witnesses = new Set([...senders, ...this.#signersInForce(lock)]);
    return witnesses.size > this.current.committee.faults;
  }

  /** Returns the current indices of the signers whose keys are still in force. */
  #signersInForce(quorum: readonly DecisionVote[]): number[] {
    return quorum
      .map(({ bank }) => this.context.committee.banks[bank]!.identity)
      .map((key) => this.current.committee.banks.findIndex(({ identity }) => equalBytes(identity, key)))
      .filter((bank) => bank >= 0);
  }
}

/** One bank's records of a decision under all earlier manifests. */
export class Inheritance {
  /** The bank's last vote under an earlier manifest. */
  lastVote: DecisionVote | null = null;
  readonly records: readonly EarlierRecord[];

  /** @param earlier the contexts of the earlier manifests, oldest first */
  constructor(current: DecisionContext, earlier: readonly DecisionContext[]) {
    this.records = earlier.map((context, position) => new EarlierRecord(context, position, current));
  }

  /** The record with the latest lock. */
  get locked(): EarlierRecord | undefined {
    return this.records.findLast(({ lock }) => lock.votes.length > 0);
  }

  /** Returns the record to which a message or a log entry belongs, if it is of an earlier manifest. */
  recordOf(bytes: Uint8Array): EarlierRecord | undefined {
    return this.records.find(({ context }) => context.isOwn(bytes));
  }

  /**
   * Returns the certificates and locks as messages. A lock still binds a bank that cannot believe the
   * certificate.
   */
  messages(): Uint8Array[] {
    return this.records.flatMap(({ context, certificate, lock }) =>
      [certificate.votes, lock.votes]
        .filter((quorum) => quorum.length > 0)
        .map((quorum) => context.encode({ quorum })),
    );
  }
}
