import type { SealedOutput } from '../../protocol/effects/effects.js';
import { isSignedCommitment } from '../../protocol/model/commitment/commitment.js';
import type { Message } from '../../protocol/wire/messages.js';
import { GuaranteeChecker } from './facts.js';

/**
 * Checks that no stale records are sealed in one epoch. A run is stale for a bank in a view if its host had
 * given it a later run before it entered that view. An honest bank commits only to runs that it was given and
 * that are not stale. All inputs of a seal are of one run, which was not stale for a quorum in the view of
 * the sealed draft. That view may be long past, if the draft was locked in it.
 */
export class FreshnessChecker extends GuaranteeChecker {
  /** The runs that each honest bank's host has given it. */
  readonly #given = new Map<number, number[]>();
  /** The latest run that each honest bank had been given when it first entered a view, by bank and view. */
  readonly #entered = new Map<string, number>();

  /** Records that an honest bank's host starts a run. */
  onStart(bank: number, run: number): void {
    this.#given.set(bank, [...(this.#given.get(bank) ?? []), run]);
  }

  /** Records that an honest bank is in a view. */
  onView(bank: number, view: number): void {
    const name = `${bank}/${view}`;
    if (!this.#entered.has(name)) this.#entered.set(name, Math.max(0, ...(this.#given.get(bank) ?? [])));
  }

  /** Checks a message that an honest bank sends. */
  onMessage(from: number, message: Message): void {
    // The output that reports a view is lost in a crash, but the messages of the same step may be sent.
    if (message.type === 'vote') this.onView(from, message.slot.view);
    if (message.type !== 'commitment') return;
    const { run = 0 } = message.commitment;
    const { view } = message.sketch;
    this.onView(from, view);
    if (!this.#isCurrent(from, view, run)) {
      this.alarm('freshness', `honest ${this.nameOf(from)} commits to the stale run ${run} in view ${view}`);
    }
  }

  /** Checks a seal that an honest bank reports. */
  onSealed({ seal, draft }: SealedOutput): void {
    const { ids, honest, faults } = this.facts;
    const { run = 0, slot } = seal.header;
    for (const { bank, run: committed = 0 } of draft?.commitments.filter(isSignedCommitment) ?? []) {
      if (committed !== run) {
        this.alarm('freshness', `${this.nameOf(bank)} is an input of run ${run} with run ${committed}`);
      }
    }
    const stale = honest.filter((bank) => !this.#isCurrent(bank, slot.view, run));
    if (2 * (ids.length - stale.length) <= ids.length + faults) {
      this.alarm('freshness', `run ${run} is sealed, but ${stale.length} honest banks were not in it`);
    }
  }

  #isCurrent(bank: number, view: number, run: number): boolean {
    // A checker that is driven without hosts is told of no start.
    const given = this.#given.get(bank) ?? [0];
    return given.includes(run) && run >= (this.#entered.get(`${bank}/${view}`) ?? 0);
  }
}
