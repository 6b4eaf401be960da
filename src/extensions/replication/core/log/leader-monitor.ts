/**
 * Holds the leader to a minimum throughput, after Aardvark (Clement et al., "Making Byzantine Fault Tolerant
 * Systems Tolerate Byzantine Faults", NSDI 2009). It departs from Aardvark in two ways. Throughput is counted
 * for each bank, so a leader cannot reach it with batches of its own. And the minimum never rises above its
 * initial value, because a bank could otherwise raise it with cheap batches and then depose an honest leader
 * with expensive ones.
 */

import type { PendingBatch } from './batch-pool.js';

/** The number of ticks of the operations log in one timeout of its engine. A tick is 500 ms by default. */
export const TICKS_PER_TIMEOUT = 10;
/** A batch is overdue once it has waited for this many ticks under one leader. */
const OVERDUE_TICKS = 4;
/** The batches per tick that a leader must order, shared equally among all banks. */
const MIN_THROUGHPUT = 8;
/** A leader is slow once it owes one bank its share of this many ticks. */
const SLOW_DEBT = 10;
/** The most that a leader can owe, so that it can recover from a long outage. */
const MAX_DEBT = 15;
/** The debt that is forgiven in each tick without an overdue batch. */
const FORGIVEN = 1 / 16;
/**
 * A slow leader is pardoned after this many ticks without an overdue batch. The others have then had more
 * than a timeout to replace it, so they evidently disagree.
 */
const PARDON_TICKS = 15;
/** The requirement is halved at most this often. */
const MAX_RELAXATIONS = 10;
/** A relaxed requirement is restored once the initial one has been met for this many ticks in a row. */
const RESTORE_TICKS = 120;

/**
 * Decides what the engine is told about the leader's progress. The engine replaces a leader if {@link turn}
 * stays the same for a whole timeout, which happens in two cases:
 *
 * - No batch of the bank with the oldest pending batch is executed. Any batch of that bank counts, because
 *   the bank may have given the leader others that this replica has not seen.
 * - The leader is slow: a bank has had overdue batches for some time, and has got less than its share.
 */
export class LeaderMonitor {
  /** The number of ticks since the start. */
  now = 0;
  #turn: number | null = null;
  #turns = 0;
  #oldest: PendingBatch | undefined;
  #hasProgressed = false;
  #waitingSince = 0;
  /** The number of each bank's batches that were executed since the last tick. */
  readonly #served: number[];
  /** The throughput that the leader owes each bank, in ticks. */
  readonly #debts: number[];
  #isSlow = false;
  /** The number of leaders that were replaced while they were slow. */
  #failures = 0;
  #goodTicks = 0;
  /** The number of ticks in a row without an overdue batch. */
  #punctualTicks = 0;

  constructor(
    private readonly banks: number,
    private readonly maxByzantine: number,
  ) {
    this.#served = new Array(banks).fill(0);
    this.#debts = new Array(banks).fill(0);
  }

  /** A number that changes whenever the leader makes acceptable progress, or null if nothing is pending. */
  get turn(): number | null {
    return this.#turn;
  }

  /** The number of ticks for which batches have been pending without progress, under any leader. */
  get stalledTicks(): number {
    return this.#oldest ? this.now - this.#waitingSince : 0;
  }

  /** The leader's largest debt to a bank, from 0 for none to 1 for a slow leader. */
  get slowness(): number {
    return Math.min(1, Math.max(...this.#debts) / SLOW_DEBT);
  }

  /** Returns whether a leader that may be Byzantine has lately served this bank too slowly. */
  owes(bank: number): boolean {
    return this.maxByzantine > 0 && this.#debts[bank]! > 0;
  }

  /** Returns whether a bank has got its share of the minimum throughput since the last tick. */
  hasShare(bank: number): boolean {
    return this.#served[bank]! * this.banks >= MIN_THROUGHPUT;
  }

  /** Records that a batch was executed for the first time. */
  onServed(bank: number): void {
    this.#served[bank]!++;
    if (bank === this.#oldest?.signed.batch.bank) this.#hasProgressed = true;
  }

  /** Updates {@link turn} at the end of a step, given the batch that has been pending longest. */
  update(oldest: PendingBatch | undefined): void {
    if (oldest !== this.#oldest || this.#hasProgressed) {
      this.#turns++;
      this.#waitingSince = this.now;
    }
    this.#oldest = oldest;
    this.#hasProgressed = false;
    if (!this.#isSlow) this.#turn = oldest ? this.#turns : null;
  }

  /** Gives a new leader a fresh start. */
  onLeaderChanged(): void {
    // Half of the limit counts, because the others may have replaced the leader slightly before this replica
    // would.
    if (this.slowness >= 0.5) this.#failures++;
    this.#debts.fill(0);
    this.#isSlow = false;
  }

  /**
   * Settles the leader's debts for one tick. Returns whether the leader has just become slow.
   * @param pending the batches for which the leader is answerable
   */
  tick(pending: Iterable<PendingBatch>): boolean {
    const waited: number[] = new Array(this.banks).fill(0);
    for (const { signed, since } of pending) {
      waited[signed.batch.bank] = Math.max(waited[signed.batch.bank]!, this.now - since);
    }
    // One of any f + 1 consecutive leaders is honest, so that many failures show that too much is required.
    const slack = 2 ** Math.min(Math.floor(this.#failures / (this.maxByzantine + 1)), MAX_RELAXATIONS);
    for (const [bank, ticks] of waited.entries()) {
      const owed = ticks >= OVERDUE_TICKS * slack ? 1 : -FORGIVEN;
      const paid = (this.#served[bank]! * this.banks * slack) / MIN_THROUGHPUT;
      this.#debts[bank] = Math.max(0, Math.min(MAX_DEBT, this.#debts[bank]! + owed - paid));
    }
    const isPunctual = waited.every((ticks) => ticks < OVERDUE_TICKS * slack);
    this.#punctualTicks = isPunctual ? this.#punctualTicks + 1 : 0;
    if (this.#isSlow && this.#punctualTicks >= PARDON_TICKS) this.#debts.fill(0);
    const isGood = waited.every((ticks, bank) => ticks < OVERDUE_TICKS || this.hasShare(bank));
    this.#goodTicks = isGood ? this.#goodTicks + 1 : 0;
    if (this.#goodTicks >= RESTORE_TICKS) this.#failures = 0;
    this.#served.fill(0);
    const wasSlow = this.#isSlow;
    this.#isSlow = this.slowness === 1;
    return this.#isSlow && !wasSlow;
  }
}
