/**
 * Decisions: the banks approve or reject a single question by signed votes, outside any epoch or log.
 *
 * The protocol is our own construction: leaderless quorum voting with locks, in the style of BFT consensus.
 * An attempt has at least three rounds, and a bank signs the next round once a quorum has signed its choice
 * in the current one. A quorum in the second-to-last round is a lock, which binds later attempts; a quorum in
 * the last round is a certificate. Hosts start new attempts themselves, and nothing forces a decision while
 * the banks disagree.
 *
 * lock.ts holds the safety rules, and docs/explanation/security-of-features.md has the argument.
 */

import type { StepEffects } from '../../../../consortium/machine/effects.js';
import { Outbox } from '../../../../consortium/machine/effects.js';
import { expectObject } from '../../../../errors/argument.js';
import { refusalOf } from '../../../../errors/error.js';
import { type EarlierRecord, Inheritance } from './inheritance.js';
import { enterAttempt, INITIAL_STATE, nextRound, updateLock, type VoterState } from './lock.js';
import {
  byzantineRule,
  type DecisionCommittee,
  type DecisionVoter,
  expectText,
  expectWithin,
  guaranteeOf,
  MIN_ROUNDS,
  type QuorumRank,
  throwDecisionError,
} from './terms.js';
import type {
  DecisionInput,
  DecisionOptions,
  DecisionOutcome,
  DecisionOutput,
  DecisionResult,
} from './types.js';
import {
  type ChangedVote,
  DECISION_CHOICES,
  type DecisionChoice,
  DecisionContext,
  type DecisionMessage,
  type DecisionVote,
  MAX_REASON,
  VoteStore,
} from './votes.js';

export const DECISION_TIMEOUT_MS = 30_000;
/**
 * The number of times that a bank resends its votes before the timeout, because links lose messages and
 * crashed banks forget them.
 */
const RESENDS = 4;

/**
 * Creates one bank's state machine for a question. Every bank's host calls this with the same terms and then
 * passes a `vote`.
 *
 * With no more Byzantine banks than the rule tolerates, `approved` and `rejected` are never both certified,
 * whatever the network does. If the banks disagree, neither may be.
 * @throws `DecisionError`, `TOO_MANY_FAULTS`
 */
export function proposeDecision(voter: DecisionVoter, options: DecisionOptions): Decision {
  const {
    id,
    subject,
    rule = byzantineRule,
    rounds = MIN_ROUNDS,
    timeoutMs = DECISION_TIMEOUT_MS,
    log = [],
  } = options;
  expectWithin('the timeout', timeoutMs, RESENDS, 2 ** 31 - 1);
  expectObject(rule, 'rule', 'threshold');
  const contextOf = (committee: DecisionCommittee): DecisionContext => {
    const threshold = rule.threshold(committee.size, committee.faults);
    return new DecisionContext(committee, Object.freeze({ id, subject, rule: rule.name, threshold, rounds }));
  };
  return new Decision(voter, contextOf, timeoutMs / RESENDS, log);
}

/** Returns the outcome that a certificate proves. */
export const certifiedOutcome = (certificate: readonly DecisionVote[]): 'approved' | 'rejected' =>
  certificate[0]!.choice === 'approve' ? 'approved' : 'rejected';

/** One bank's state machine for one decision. It has no clock, network or disk. */
export class Decision {
  /**
   * The 32-byte digest of the consortium and the terms. Every message and log entry of the decision starts
   * with it.
   */
  readonly digest: Uint8Array;
  readonly #voter: DecisionVoter;
  readonly #context: DecisionContext;
  readonly #votes: VoteStore;
  readonly #inheritance: Inheritance;
  /** The banks that were sent the certificate since the timer last expired. */
  readonly #answered = new Set<number>();
  #state = INITIAL_STATE;
  /** This bank's votes in its current attempt. */
  #ownVotes: DecisionVote[] = [];
  /** The quorum of votes behind the current lock. */
  #lock: readonly DecisionVote[] = [];
  /** The certificate of the manifest in force. The bank takes part in the voting until it has one. */
  #certificate: readonly DecisionVote[] | null = null;
  /** The record that holds the bank's first certificate, if that is of an earlier manifest. */
  #certifiedEarlier: EarlierRecord | null = null;
  #isContestReported = false;
  #resends = 0;
  #invited = 0;
  #reportedOutcome: DecisionOutcome = 'pending';
  readonly #outbox = new Outbox<DecisionOutput>();

  constructor(
    voter: DecisionVoter,
    contextOf: (committee: DecisionCommittee) => DecisionContext,
    private readonly resendMs: number,
    log: readonly Uint8Array[],
  ) {
    const context = contextOf(voter);
    this.#inheritance = new Inheritance(context, (voter.predecessors ?? []).map(contextOf));
    this.digest = context.digest.slice();
    this.#voter = voter;
    this.#context = context;
    this.#votes = new VoteStore(voter.size);
    for (const [i, entry] of log.entries()) {
      const earlier = this.#inheritance.recordOf(entry);
      const refusal = refusalOf(() =>
        earlier ? this.#restoreEarlier(earlier, entry) : this.#restore(context.decode(entry)),
      );
      if (refusal) throwDecisionError('DECISION_LOG_INVALID', `entry ${i} of the log: ${refusal.message}`);
    }
    // Replaying a certificate sends nothing, and sets no timer that would empty this set.
    this.#answered.clear();
  }

  /** The rank of the bank's certificate, or else of its latest lock of an earlier manifest. */
  get rank(): QuorumRank | undefined {
    const { locked, records } = this.#inheritance;
    const certificate = this.#firstCertificate;
    if (certificate) {
      const position = this.#certifiedEarlier?.position ?? records.length;
      return { position, attempt: certificate[0]!.attempt, isCertificate: true };
    }
    return (
      locked && { position: locked.position, attempt: locked.lock.votes[0]!.attempt, isCertificate: false }
    );
  }

  /** Returns the bank's certificates, and its locks of earlier manifests, as messages. */
  quorumMessages(): Uint8Array[] {
    const messages = this.#inheritance.messages();
    if (this.#certificate) messages.push(this.#context.encode({ quorum: this.#certificate }));
    return messages;
  }

  /** Returns whether a message belongs to this decision, under the manifest in force or an earlier one. */
  isOwn(message: Uint8Array): boolean {
    return this.#context.isOwn(message) || this.#inheritance.recordOf(message) !== undefined;
  }

  /** The current state of the decision. */
  get result(): DecisionResult {
    const earlier = this.#certifiedEarlier;
    const { terms, committee } = earlier?.context ?? this.#context;
    const proofs = [...(earlier ?? this.#votes).proofs.values()].sort((a, b) => a.first.bank - b.first.bank);
    return {
      consortiumId: committee.consortiumId,
      isContested: this.#isContested,
      terms,
      outcome: this.#outcome(),
      attempt: this.#state.attempt || (this.#inheritance.lastVote?.attempt ?? 0),
      votes: earlier?.certificate.votes ?? this.#votes.counted(),
      lockedOn: this.#state.lock?.choice ?? this.#inheritedChoice ?? null,
      certificate: this.#firstCertificate,
      proofs,
      ...guaranteeOf(committee, terms.threshold, proofs.length),
    };
  }

  /**
   * Handles one input. The host makes `persist` durable before it carries out the other effects. A vote after
   * the certificate is ignored.
   * @throws `DecisionError` for an invalid input of the host, before anything changes; never for a
   * message's contents
   */
  step(input: DecisionInput): StepEffects<DecisionOutput> {
    // Discard the effects of replaying the log, which were carried out before the restart.
    this.#outbox.take();
    if (input.type === 'vote') this.#vote(input);
    else if (input.type === 'message') this.#receive(input.from, input.bytes);
    else if (input.type === 'timer') this.#onTimer(input.id);
    else if (input.type === 'resume') this.#resume();
    else throwDecisionError('DECISION_INVALID', 'an input must be a vote, a message, a timer or resume');
    if (!this.#certificate) this.#advance();
    const outcome = this.#outcome();
    if (outcome !== this.#reportedOutcome) this.#outbox.output({ type: 'outcome', outcome });
    this.#reportedOutcome = outcome;
    if (!this.#isContestReported && this.#isContested) {
      this.#isContestReported = true;
      this.#outbox.output({ type: 'contested' });
    }
    return this.#outbox.take();
  }

  /** The certificate that made the outcome final at this bank. */
  get #firstCertificate(): readonly DecisionVote[] | null {
    return this.#certifiedEarlier?.certificate.votes ?? this.#certificate;
  }

  /** The choice to which earlier manifests bind the bank, until it has a lock under the manifest in force. */
  get #inheritedChoice(): DecisionChoice | undefined {
    const quorum = this.#certifiedEarlier?.certificate ?? this.#inheritance.locked?.lock;
    return quorum?.votes[0]?.choice;
  }

  /** The latest attempt that f + 1 banks, and so an honest one, have reached. */
  get #reachedAttempt(): number {
    return this.#votes.reachedBy(this.#voter.faults + 1);
  }

  get #isContested(): boolean {
    const earlier = this.#inheritance.records.map(({ certificate }) => certificate.votes);
    const choices = [...earlier, this.#certificate].flatMap((votes) => votes?.[0]?.choice ?? []);
    return new Set(choices).size > 1;
  }

  #resume(): void {
    const { lastVote } = this.#inheritance;
    const isNewManifest = lastVote && this.#state.attempt === 0;
    if (isNewManifest && !this.#firstCertificate) this.#vote({ ...lastVote, type: 'vote' });
    else this.#resend();
  }

  #restoreEarlier(record: EarlierRecord, entry: Uint8Array): void {
    const { votes, quorum, proofs } = record.context.decode(entry);
    for (const vote of votes) {
      record.restoreVote(vote);
      this.#inheritance.lastVote = vote;
    }
    record.proofs.push(...proofs);
    this.#inherit(record, quorum, null);
  }

  /**
   * Adopts a lock or certificate of an earlier manifest. A certificate stays final under its own manifest.
   */
  #inherit(record: EarlierRecord, quorum: readonly DecisionVote[], from: number | null): void {
    if (!record.adopt(quorum, from)) return;
    this.#outbox.persist(record.context.encode({ quorum }));
    if (this.#firstCertificate || record.certificate.votes.length === 0) return;
    this.#certifiedEarlier = record;
    this.#resend();
  }

  #restore({ votes, quorum, proofs }: DecisionMessage): void {
    for (const vote of votes) {
      this.#context.checkVote(vote);
      const { bank, attempt, round, choice } = vote;
      const next =
        round === 1
          ? enterAttempt(this.#state, attempt, choice)
          : nextRound(this.#state, this.#context.terms.rounds);
      if (
        bank !== this.#voter.bank ||
        next?.attempt !== attempt ||
        next.round !== round ||
        next.choice !== choice
      ) {
        throwDecisionError('DECISION_LOG_INVALID', 'this vote cannot follow the earlier entries');
      }
      this.#recordOwnVote(next, vote);
    }
    this.#takeQuorum(quorum);
    this.#takeProofs(proofs);
  }

  #vote({ attempt, choice, reason }: Extract<DecisionInput, { type: 'vote' }>): void {
    expectWithin('the attempt', attempt, 1, 2 ** 32 - 1);
    expectText('the reason', reason, 0, MAX_REASON);
    if (!DECISION_CHOICES.includes(choice)) {
      throwDecisionError('DECISION_INVALID', 'a vote must be approve, reject or abstain');
    }
    if (!this.#firstCertificate) this.#enter(attempt, choice, reason);
  }

  #enter(attempt: number, choice: DecisionChoice, reason: string): void {
    const next = enterAttempt(this.#state, attempt, this.#inheritedChoice ?? choice);
    if (!next) {
      throwDecisionError('DECISION_INVALID', `this bank has already voted in attempt ${this.#state.attempt}`);
    }
    const origin = next.lock ? `attempt ${next.lock.attempt}` : 'an earlier manifest';
    this.#sign(
      next,
      next.choice === choice ? reason : `bound by the quorum of ${origin}; own opinion: ${choice}`,
    );
    this.#resends = 0;
    this.#resend();
  }

  #sign(next: VoterState, reason: string): DecisionVote {
    const vote = this.#context.sign(this.#voter, next, reason);
    this.#persist({ votes: [vote] });
    this.#recordOwnVote(next, vote);
    return vote;
  }

  #recordOwnVote(next: VoterState, vote: DecisionVote): void {
    this.#state = next;
    this.#ownVotes = next.round === 1 ? [vote] : [...this.#ownVotes, vote];
    this.#votes.enter(next.attempt);
    if (!this.#votes.isStale(vote)) this.#count(vote);
  }

  #receive(from: number, bytes: Uint8Array): void {
    expectWithin('the sender', from, 0, this.#voter.size - 1);
    const refusal = refusalOf(() => {
      const earlier = this.#inheritance.recordOf(bytes);
      if (earlier) {
        this.#inherit(earlier, earlier.context.decode(bytes).quorum, from);
        return;
      }
      const { votes, quorum, proofs } = this.#context.decode(bytes);
      this.#takeProofs(proofs);
      this.#takeVotes(votes);
      this.#takeQuorum(quorum);
      if (votes.length > 0) this.#sendCertificate(from);
    });
    if (refusal) this.#outbox.output({ type: 'refused', from, reason: refusal.message });
  }

  #takeVotes(votes: readonly DecisionVote[]): void {
    for (const vote of votes) {
      if (this.#votes.isStale(vote)) continue;
      this.#context.checkVote(vote);
      this.#count(vote);
    }
  }

  /**
   * Adopts a lock or certificate from a message or the log. It counts even if one of its voters is proven
   * faulty, because other banks may already have acted on it.
   */
  #takeQuorum(quorum: readonly DecisionVote[]): void {
    const [first] = quorum;
    if (!first) return;
    const { rounds } = this.#context.terms;
    if (!this.#certificate && first.round === rounds) {
      this.#context.checkQuorum(quorum, rounds);
      this.#certify(quorum);
    } else if (!this.#certificate && updateLock(this.#state, first)) {
      this.#context.checkQuorum(quorum, rounds - 1);
      this.#lockOn(quorum);
    }
    // The quorum's votes may contradict votes that the same banks sent to this one.
    this.#takeVotes(quorum);
  }

  #takeProofs(proofs: readonly ChangedVote[]): void {
    for (const proof of proofs) {
      if (this.#votes.proofs.has(proof.first.bank)) continue;
      this.#context.checkChange(proof);
      this.#convict(proof);
    }
  }

  #count(vote: DecisionVote): void {
    const proof = this.#votes.add(vote);
    if (proof) this.#convict(proof);
  }

  #convict(proof: ChangedVote): void {
    this.#votes.proofs.set(proof.first.bank, proof);
    this.#persist({ proofs: [proof] });
    this.#broadcast({ proofs: [proof] });
    this.#outbox.output({ type: 'faulty', bank: proof.first.bank, proof });
  }

  #advance(): void {
    this.#joinAsHolder();
    const { rounds } = this.#context.terms;
    for (;;) {
      const lockQuorum = this.#quorum(rounds - 1);
      if (lockQuorum) this.#lockOn(lockQuorum);
      const isBacked = this.#quorum(this.#state.round)?.[0]?.choice === this.#state.choice;
      const next = isBacked && nextRound(this.#state, rounds);
      if (!next || (next.round === 2 && !this.#mayConfirm())) break;
      this.#broadcast({ votes: [this.#sign(next, this.#ownVotes[0]!.reason)] });
    }
    const certificate = this.#quorum(rounds);
    const attempt = this.#reachedAttempt;
    if (certificate) this.#certify(certificate);
    else if (!this.#certifiedEarlier && attempt > Math.max(this.#invited, this.#state.attempt)) {
      this.#invited = attempt;
      this.#outbox.output({ type: 'invited', attempt });
    }
  }

  /**
   * Votes for an earlier certificate's choice in the attempt that f + 1 banks have reached. They may be
   * unable to believe that certificate, and then need this bank for a new one.
   */
  #joinAsHolder(): void {
    if (!this.#certifiedEarlier) return;
    const mayHaveForgottenVotes = this.#voter.hasLostLog && this.result.attempt === 0;
    const attempt = this.#reachedAttempt;
    if (attempt > this.#state.attempt && !mayHaveForgottenVotes) {
      this.#enter(attempt, this.#inheritedChoice!, 'certified under an earlier manifest');
    }
  }

  /**
   * Returns whether the bank may sign round 2, because no earlier manifest can have certified another choice.
   */
  #mayConfirm(): boolean {
    const { lock, choice } = this.#state;
    // The lock's honest signers have made this check.
    if (lock?.choice === choice) return true;
    // The bank may have voted before the earlier quorum reached it.
    if (this.#inheritedChoice && this.#inheritedChoice !== choice) return false;
    return !this.#voter.awaitsHandover?.(this.#context.terms.id, this.rank);
  }

  #quorum(round: number): DecisionVote[] | null {
    const votes = this.#votes.counted(round);
    for (const outcome of ['approve', 'reject']) {
      const equal = votes.filter(({ choice }) => choice === outcome);
      if (equal.length >= this.#context.terms.threshold) return equal;
    }
    return null;
  }

  #lockOn(quorum: readonly DecisionVote[]): void {
    const next = updateLock(this.#state, quorum[0]!);
    if (!next) return;
    this.#state = next;
    this.#lock = quorum;
    this.#persist({ quorum });
  }

  #certify(certificate: readonly DecisionVote[]): void {
    this.#certificate = certificate;
    this.#persist({ quorum: certificate });
    this.#resend();
  }

  /**
   * Sends the certificate to a bank that is still voting. It is far larger than a vote, so each bank gets it
   * at most once per timer period.
   */
  #sendCertificate(to: number): void {
    if (!this.#firstCertificate || to === this.#voter.bank || this.#answered.has(to)) return;
    if (this.#answered.size === 0) this.#setTimer();
    this.#answered.add(to);
    for (const bytes of this.quorumMessages()) this.#outbox.send(to, bytes);
  }

  #onTimer(id: string): void {
    if (id !== this.#context.terms.id) {
      throwDecisionError('DECISION_INVALID', 'the timer belongs to another decision');
    }
    this.#answered.clear();
    if (this.#certificate || this.#state.attempt === 0) return;
    // Answering a vote sets the timer, so two holders would otherwise keep each other sending.
    if (this.#certifiedEarlier && this.#resends >= RESENDS) return;
    this.#resends++;
    this.#resend();
  }

  #resend(): void {
    for (const bytes of this.quorumMessages()) this.#sendToAll(bytes);
    const isVoting = !this.#certificate && this.#state.attempt > 0;
    if (this.#firstCertificate) for (let bank = 0; bank < this.#voter.size; bank++) this.#answered.add(bank);
    if (isVoting) {
      // When an attempt stalls, each bank relays the votes that it received, once. That exposes equivocation.
      const received = this.#resends === 1 ? this.#votes.counted() : [];
      this.#broadcast({
        votes: [...this.#ownVotes, ...received],
        quorum: this.#lock,
        proofs: [...this.#votes.proofs.values()],
      });
    }
    if (this.#firstCertificate || (isVoting && this.#resends < RESENDS)) this.#setTimer();
  }

  #outcome(): DecisionOutcome {
    if (this.#firstCertificate) return certifiedOutcome(this.#firstCertificate);
    const { size } = this.#voter;
    const { threshold } = this.#context.terms;
    const votes = this.#votes.counted();
    const count = (of: DecisionChoice): number => votes.filter(({ choice }) => choice === of).length;
    const missing = size - votes.length - this.#votes.proofs.size;
    const isOpen = Math.max(count('approve'), count('reject')) + missing >= threshold;
    if (isOpen && this.#resends < RESENDS) return 'pending';
    if (count('reject') > size - threshold) return 'blocked';
    return isOpen ? 'timeout' : 'undecided';
  }

  #setTimer(): void {
    this.#outbox.timer(this.#context.terms.id, this.resendMs);
  }

  #persist(parts: Partial<DecisionMessage>): void {
    this.#outbox.persist(this.#context.encode(parts));
  }

  #broadcast(parts: Partial<DecisionMessage>): void {
    this.#sendToAll(this.#context.encode(parts));
  }

  #sendToAll(bytes: Uint8Array): void {
    for (let to = 0; to < this.#voter.size; to++) if (to !== this.#voter.bank) this.#outbox.send(to, bytes);
  }
}
