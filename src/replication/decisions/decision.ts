import { expectObject } from '../../crypto/encoding/argument.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import type { Outgoing, StepEffects, TimerRequest } from '../../protocol/wire/effects.js';
import { BallotBox } from './ballot-box.js';
import type {
  DecisionInput,
  DecisionOptions,
  DecisionOutcome,
  DecisionOutput,
  DecisionResult,
} from './decision-host.js';
import { confirmed, entered, locked, type Stance, UNVOTED } from './lock.js';
import {
  type Bulletin,
  type ChangedVote,
  DECISION_CHOICES,
  type DecisionChoice,
  type DecisionVote,
  MAX_REASON,
  Poll,
} from './poll.js';
import { byzantineRule, guaranteeOf } from './rules.js';
import { type DecisionSeat, decisionError, expectWithin, expectWords, MIN_ROUNDS } from './terms.js';

export const DECISION_TIMEOUT_MS = 30_000;
/** How often a bank repeats itself until the timeout: links may lose messages, and banks that crash forget them. */
const REPEATS = 4;

/** What a step has asked for so far. */
interface Asked {
  readonly persist: Uint8Array[];
  readonly send: Outgoing[];
  readonly timers: TimerRequest[];
  readonly output: DecisionOutput[];
}
const nothing = (): Asked => ({ persist: [], send: [], timers: [], output: [] });

/** One bank's part in one decision: a state machine without clock, network or disk. */
export interface Decision {
  /** 32 bytes that stand for consortium and terms. Every message and entry of its log begins with them. */
  readonly digest: Uint8Array;
  /** Where it stands now. */
  readonly result: DecisionResult;
  /**
   * Takes one input. The host makes `persist` durable before it does anything else of what is returned. A vote after the
   * certificate does nothing.
   * @throws {@link DecisionError} for a wrong input of the host, before anything has changed; never for what a message holds
   */
  step(input: DecisionInput): StepEffects<DecisionOutput>;
}

/**
 * Puts a question before one bank. Every bank's host does so with the same terms, and then gives it a `vote`.
 *
 * With no more liars than the rule bears, `approved` and `rejected` are never both certified, whatever the network does.
 * Not guaranteed: that either is, when banks disagree.
 * @throws {@link DecisionError}, `TOO_MANY_FAULTS`
 */
export function proposeDecision(seat: DecisionSeat, options: DecisionOptions): Decision {
  const {
    id,
    subject,
    rule = byzantineRule,
    rounds = MIN_ROUNDS,
    timeoutMs = DECISION_TIMEOUT_MS,
    log = [],
  } = options;
  expectWithin('the timeout', timeoutMs, REPEATS, 2 ** 31 - 1);
  expectObject(rule, 'rule', 'threshold');
  const terms = { id, subject, rule: rule.name, threshold: rule.threshold(seat.size, seat.faults), rounds };
  return new Voter(seat, new Poll(seat, Object.freeze(terms)), timeoutMs / REPEATS, log);
}

/** What a certificate certifies. */
export const certifiedBy = (certificate: readonly DecisionVote[]): 'approved' | 'rejected' =>
  certificate[0]!.choice === 'approve' ? 'approved' : 'rejected';

class Voter implements Decision {
  readonly digest: Uint8Array;
  readonly #seat: DecisionSeat;
  readonly #poll: Poll;
  readonly #box: BallotBox;
  readonly #pauseMs: number;
  /** Who was sent the certificate since the last pause. */
  readonly #answered = new Set<number>();
  #stance = UNVOTED;
  /** Its votes in its attempt. */
  #own: DecisionVote[] = [];
  /** The quorum that the stance's lock stands for. */
  #lock: readonly DecisionVote[] = [];
  #certificate: readonly DecisionVote[] | null = null;
  #repeats = 0;
  #invited = 0;
  #told: DecisionOutcome = 'pending';
  #asked = nothing();

  constructor(seat: DecisionSeat, poll: Poll, pauseMs: number, log: readonly Uint8Array[]) {
    this.digest = poll.digest.slice();
    this.#seat = seat;
    this.#poll = poll;
    this.#pauseMs = pauseMs;
    this.#box = new BallotBox(seat.size);
    for (const [i, entry] of log.entries()) {
      const reason = refusalOf(() => this.#restore(poll.read(entry)));
      if (reason !== null) decisionError('DECISION_LOG_INVALID', `entry ${i} of the log: ${reason}`);
    }
  }

  get result(): DecisionResult {
    const { terms } = this.#poll;
    const proofs = [...this.#box.proofs.values()].sort((a, b) => a.first.bank - b.first.bank);
    return {
      terms,
      outcome: this.#outcome(),
      attempt: this.#stance.attempt,
      votes: this.#box.counted(),
      lockedOn: this.#stance.lock?.choice ?? null,
      certificate: this.#certificate,
      proofs,
      ...guaranteeOf(this.#seat, terms.threshold, proofs.length),
    };
  }

  step(input: DecisionInput): StepEffects<DecisionOutput> {
    this.#asked = nothing();
    if (input.type === 'vote') this.#vote(input);
    else if (input.type === 'message') this.#receive(input.from, input.bytes);
    else if (input.type === 'timer') this.#paused(input.id);
    else if (input.type === 'resume') this.#repeat();
    else decisionError('DECISION_INVALID', 'an input is a vote, a message, a timer or resume');
    if (!this.#certificate) this.#advance();
    const outcome = this.#outcome();
    if (outcome !== this.#told) this.#asked.output.push({ type: 'outcome', outcome });
    this.#told = outcome;
    return this.#asked;
  }

  #restore({ votes, quorum, proofs }: Bulletin): void {
    for (const vote of votes) {
      this.#poll.checkVote(vote);
      const { bank, attempt, round, choice } = vote;
      const next =
        round === 1
          ? entered(this.#stance, attempt, choice)
          : confirmed(this.#stance, this.#poll.terms.rounds);
      if (
        bank !== this.#seat.bank ||
        next?.attempt !== attempt ||
        next.round !== round ||
        next.choice !== choice
      )
        decisionError('DECISION_LOG_INVALID', 'this bank cannot have voted so after the entries before');
      this.#stand(next, vote);
    }
    this.#takeQuorum(quorum);
    this.#takeProofs(proofs);
  }

  #vote({ attempt, choice, reason }: Extract<DecisionInput, { type: 'vote' }>): void {
    expectWithin('the attempt', attempt, 1, 2 ** 32 - 1);
    expectWords('the reason', reason, 0, MAX_REASON);
    if (!DECISION_CHOICES.includes(choice))
      decisionError('DECISION_INVALID', 'a vote is approve, reject or abstain');
    if (this.#certificate) return;
    const next = entered(this.#stance, attempt, choice);
    if (!next)
      decisionError('DECISION_INVALID', `this bank has voted in attempt ${this.#stance.attempt} already`);
    this.#sign(
      next,
      next.choice === choice
        ? reason
        : `bound by the quorum of attempt ${next.lock?.attempt}; own opinion: ${choice}`,
    );
    this.#repeats = 0;
    this.#repeat();
  }

  #sign(next: Stance, reason: string): DecisionVote {
    const vote = this.#poll.sign(this.#seat, next, reason);
    this.#persist({ votes: [vote] });
    this.#stand(next, vote);
    return vote;
  }

  #stand(next: Stance, vote: DecisionVote): void {
    this.#stance = next;
    this.#own = next.round === 1 ? [vote] : [...this.#own, vote];
    this.#box.enter(next.attempt);
    if (!this.#box.isStale(vote)) this.#count(vote);
  }

  #receive(from: number, bytes: Uint8Array): void {
    expectWithin('the sender', from, 0, this.#seat.size - 1);
    const reason = refusalOf(() => {
      const { votes, quorum, proofs } = this.#poll.read(bytes);
      this.#takeProofs(proofs);
      this.#takeVotes(votes);
      this.#takeQuorum(quorum);
      if (votes.length > 0) this.#answer(from);
    });
    if (reason !== null) this.#asked.output.push({ type: 'refused', from, reason });
  }

  #takeVotes(votes: readonly DecisionVote[]): void {
    for (const vote of votes) {
      if (this.#box.isStale(vote)) continue;
      this.#poll.checkVote(vote);
      this.#count(vote);
    }
  }

  /** A quorum holds whoever is in it: others may have acted on it before one of its voters was found out. */
  #takeQuorum(quorum: readonly DecisionVote[]): void {
    const [first] = quorum;
    if (!first) return;
    const { rounds } = this.#poll.terms;
    if (!this.#certificate && first.round === rounds) {
      this.#poll.checkQuorum(quorum, rounds);
      this.#certify(quorum);
    } else if (!this.#certificate && locked(this.#stance, first)) {
      this.#poll.checkQuorum(quorum, rounds - 1);
      this.#lockOn(quorum);
    }
    // What its voters told others may contradict what they told this bank.
    this.#takeVotes(quorum);
  }

  #takeProofs(proofs: readonly ChangedVote[]): void {
    for (const proof of proofs) {
      if (this.#box.proofs.has(proof.first.bank)) continue;
      this.#poll.checkChange(proof);
      this.#convict(proof);
    }
  }

  #count(vote: DecisionVote): void {
    const proof = this.#box.add(vote);
    if (proof) this.#convict(proof);
  }

  #convict(proof: ChangedVote): void {
    this.#box.proofs.set(proof.first.bank, proof);
    this.#persist({ proofs: [proof] });
    this.#broadcast({ proofs: [proof] });
    this.#asked.output.push({ type: 'faulty', bank: proof.first.bank, proof });
  }

  #advance(): void {
    const { rounds } = this.#poll.terms;
    for (;;) {
      const held = this.#quorum(rounds - 1);
      if (held) this.#lockOn(held);
      const isBacked = this.#quorum(this.#stance.round)?.[0]?.choice === this.#stance.choice;
      const next = isBacked && confirmed(this.#stance, rounds);
      if (!next) break;
      this.#broadcast({ votes: [this.#sign(next, this.#own[0]!.reason)] });
    }
    const certificate = this.#quorum(rounds);
    const attempt = this.#box.reachedBy(this.#seat.faults + 1);
    if (certificate) this.#certify(certificate);
    else if (attempt > Math.max(this.#invited, this.#stance.attempt)) {
      this.#invited = attempt;
      this.#asked.output.push({ type: 'invited', attempt });
    }
  }

  #quorum(round: number): DecisionVote[] | null {
    const votes = this.#box.counted(round);
    for (const outcome of ['approve', 'reject']) {
      const equal = votes.filter(({ choice }) => choice === outcome);
      if (equal.length >= this.#poll.terms.threshold) return equal;
    }
    return null;
  }

  #lockOn(quorum: readonly DecisionVote[]): void {
    const next = locked(this.#stance, quorum[0]!);
    if (!next) return;
    this.#stance = next;
    this.#lock = quorum;
    this.#persist({ quorum });
  }

  #certify(certificate: readonly DecisionVote[]): void {
    this.#certificate = certificate;
    this.#persist({ quorum: certificate });
    this.#repeat();
  }

  /** Who still votes lacks the certificate. It is far longer than a vote, so each bank gets it once in a pause. */
  #answer(to: number): void {
    if (!this.#certificate || to === this.#seat.bank || this.#answered.has(to)) return;
    if (this.#answered.size === 0) this.#pause();
    this.#answered.add(to);
    this.#asked.send.push({ to, bytes: this.#poll.write({ quorum: this.#certificate }) });
  }

  #paused(id: string): void {
    if (id !== this.#poll.terms.id) decisionError('DECISION_INVALID', 'the timer is of another decision');
    this.#answered.clear();
    if (this.#certificate || this.#stance.attempt === 0) return;
    this.#repeats++;
    this.#repeat();
  }

  #repeat(): void {
    if (this.#certificate) {
      this.#broadcast({ quorum: this.#certificate });
      for (let bank = 0; bank < this.#seat.size; bank++) this.#answered.add(bank);
      this.#pause();
    } else if (this.#stance.attempt > 0) {
      // Once in an attempt that stalls, banks compare what they were told: that finds out who tells two banks two things.
      const heard = this.#repeats === 1 ? this.#box.counted() : [];
      this.#broadcast({
        votes: [...this.#own, ...heard],
        quorum: this.#lock,
        proofs: [...this.#box.proofs.values()],
      });
      if (this.#repeats < REPEATS) this.#pause();
    }
  }

  #outcome(): DecisionOutcome {
    if (this.#certificate) return certifiedBy(this.#certificate);
    const { size } = this.#seat;
    const { threshold } = this.#poll.terms;
    const votes = this.#box.counted();
    const count = (of: DecisionChoice): number => votes.filter(({ choice }) => choice === of).length;
    const unheard = size - votes.length - this.#box.proofs.size;
    const isOpen = Math.max(count('approve'), count('reject')) + unheard >= threshold;
    if (isOpen && this.#repeats < REPEATS) return 'pending';
    if (count('reject') > size - threshold) return 'blocked';
    return isOpen ? 'timeout' : 'undecided';
  }

  #pause(): void {
    this.#asked.timers.push({ id: this.#poll.terms.id, after: this.#pauseMs });
  }

  #persist(parts: Partial<Bulletin>): void {
    this.#asked.persist.push(this.#poll.write(parts));
  }

  #broadcast(parts: Partial<Bulletin>): void {
    const bytes = this.#poll.write(parts);
    for (let to = 0; to < this.#seat.size; to++)
      if (to !== this.#seat.bank) this.#asked.send.push({ to, bytes });
  }
}

/** Why `read` refused its input; null if it did not. */
function refusalOf(read: () => void): string | null {
  try {
    read();
    return null;
  } catch (error) {
    if (isConcordatError(error)) return error.message;
    throw error;
  }
}
