/**
 * The part of a decision that outlasts a change of manifest: the locks and certificates of earlier manifests, and the
 * bank's last vote. Nothing is signed under an earlier manifest any more, but its quorums still bind and still spread.
 *
 * Safety follows Raft's single-server change (Ongaro, 2014, section 4.1): a quorum before the change and a quorum after
 * it share an honest bank. docs/explanation/security-of-features.md has the argument and its limits.
 */

import { equalBytes } from '../../../crypto/encoding/bytes.js';
import type { ChangedVote, DecisionChoice, DecisionContext, DecisionVote } from './votes.js';

/** The record of a decision under one earlier manifest. */
export interface EarlierRecord {
  readonly context: DecisionContext;
  /** The certificate, or else the latest lock. It is empty if the bank knows of neither. */
  quorum: readonly DecisionVote[];
  readonly proofs: ChangedVote[];
  /** The rank and choice of the last valid quorum that each current bank has sent. */
  readonly reports: Map<number, string>;
}

const CERTIFIED = Number.POSITIVE_INFINITY;

/** Orders the quorums of one manifest: locks by their attempt, and a certificate above all locks. */
function rankOf({ terms }: DecisionContext, [first]: readonly DecisionVote[]): number {
  if (!first) return 0;
  return first.round === terms.rounds ? CERTIFIED : first.attempt;
}

/** Returns whether a record holds a certificate. */
export const hasCertificate = ({ context, quorum }: EarlierRecord): boolean =>
  rankOf(context, quorum) === CERTIFIED;

/** Returns whether every quorum of one manifest shares an honest bank with every quorum of another. */
function quorumsOverlap(one: DecisionContext, other: DecisionContext): boolean {
  const banks = new Set([...one.committee.banks, ...other.committee.banks].map(({ id }) => id));
  const shared = one.terms.threshold + other.terms.threshold - banks.size;
  return shared > Math.min(one.committee.faults, other.committee.faults);
}

/** One bank's records of a decision under all earlier manifests. */
export class Inheritance {
  /** The bank's last vote under an earlier manifest. */
  lastVote: DecisionVote | null = null;
  readonly #records: readonly EarlierRecord[];

  /** @param earlier the contexts of the earlier manifests, oldest first */
  constructor(
    private readonly current: DecisionContext,
    earlier: readonly DecisionContext[],
  ) {
    this.#records = earlier.map((context) => ({ context, quorum: [], proofs: [], reports: new Map() }));
  }

  /** The records that hold a quorum, oldest first. */
  get held(): EarlierRecord[] {
    return this.#records.filter(({ quorum }) => quorum.length > 0);
  }

  /** The choice of the latest quorum. It binds the bank until it has a lock under the manifest in force. */
  get choice(): DecisionChoice | undefined {
    return this.held.at(-1)?.quorum[0]?.choice;
  }

  /** Returns the record to which a message or a log entry belongs, if it is of an earlier manifest. */
  recordOf(bytes: Uint8Array): EarlierRecord | undefined {
    return this.#records.find(({ context }) => context.isOwn(bytes));
  }

  /**
   * Verifies and keeps a quorum that outranks the record's. Returns whether it was kept.
   * @param from the bank that sent it, or null if it comes from this bank's log
   * @throws `DECISION_NOT_PROVEN`
   */
  adopt(record: EarlierRecord, quorum: readonly DecisionVote[], from: number | null): boolean {
    const { context } = record;
    const rank = rankOf(context, quorum);
    if (rank <= rankOf(context, record.quorum)) return false;
    context.checkQuorum(quorum, context.terms.rounds - (rank === CERTIFIED ? 0 : 1));
    if (from !== null) {
      const report = `${rank}/${quorum[0]!.choice}`;
      record.reports.set(from, report);
      const senders = [...record.reports.values()].filter((each) => each === report);
      const signers = quorum.filter((vote) => this.#hasKeyInForce(context, vote));
      // Retired keys may be stolen, so an honest bank of the manifest in force must have signed or sent the quorum.
      // A thief then cannot invent a choice, but can still complete a quorum that an honest bank began.
      if (Math.max(senders.length, signers.length) <= this.current.committee.faults) return false;
    }
    record.quorum = quorum;
    return true;
  }

  /** Returns whether another manifest has certified the opposite of a certificate's choice, or may have. */
  contests(certified: DecisionContext, choice: DecisionChoice): boolean {
    const contexts = [...this.#records.map(({ context }) => context), this.current];
    return this.held.some((record) => {
      if (record.quorum[0]!.choice === choice) return false;
      // Where all quorums overlap, the later certificate proves that the lock never became a certificate.
      const later = contexts.slice(contexts.indexOf(record.context) + 1, contexts.indexOf(certified) + 1);
      return hasCertificate(record) || !later.every((each) => quorumsOverlap(record.context, each));
    });
  }

  #hasKeyInForce({ committee }: DecisionContext, { bank }: DecisionVote): boolean {
    const key = committee.banks[bank]!.identity;
    return this.current.committee.banks.some(({ identity }) => equalBytes(identity, key));
  }
}
