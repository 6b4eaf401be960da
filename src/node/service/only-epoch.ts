import type { Halt } from './bank-error.js';
import { haltedNight, judgeSealedNight, type NightFailure, nightWithoutEpoch } from './failed-night.js';
import type { MainJob, OwnResult } from './job.js';
import type { NodeLog } from './logger.js';
import { retryAdvice } from './retry-advice.js';
import type { InForce } from './successor.js';

/** Follows the one epoch of a node that runs with `once`, up to the verdict on its night. */
export class OnlyEpoch {
  /** The monotonic time since which the epoch has been halted, or null if it is not. */
  #haltedSince: number | null = null;
  /** The halt for which the node has given up the epoch, or null. */
  #givenUp: Halt | null = null;
  /**
   * The result with which the node has stopped by itself. An epoch that is sealed while it lingers does not
   * replace it.
   */
  #finalResult: OwnResult | null = null;
  /** The failure of the night, once it has been judged. */
  #nightFailure: NightFailure | null = null;

  /** Whether the night has been judged, and has failed. */
  get hasFailed(): boolean {
    return this.#nightFailure !== null;
  }

  /** Takes the epoch's present halt at a monotonic time, and returns for how many milliseconds it has lasted. */
  watch(halt: Halt | null, now: number): number {
    this.#haltedSince = halt ? (this.#haltedSince ?? now) : null;
    return now - (this.#haltedSince ?? now);
  }

  /** Notes the result with which the node stops by itself. */
  finish(result: OwnResult | null): void {
    this.#finalResult = result;
  }

  /** Gives the epoch up. Returns the reason, with advice on running it again. */
  giveUp(halt: Halt, results: string): string {
    this.#givenUp = { ...halt, reason: halt.reason + retryAdvice(results, halt) };
    return this.#givenUp.reason;
  }

  /** Returns the epoch's result. It is null if the node has none, or has stopped during a halt. */
  resultOf(main: MainJob): OwnResult | null {
    if (this.#finalResult) return this.#finalResult;
    return this.#haltedSince === null ? main.progress.own : null;
  }

  /** Judges and logs the night, after the last results have been written. */
  judge(main: MainJob, { config, consortium }: InForce, log: NodeLog): void {
    const own = this.resultOf(main);
    const { manifest, chain } = consortium;
    const isMember = manifest.indexOf(config.bank) >= 0;
    const why = isMember ? 'it was stopped before a seal' : `it is not a member from epoch ${chain.epoch} on`;
    if (own) this.#nightFailure = judgeSealedNight(own, config.results);
    else if (this.#givenUp) this.#nightFailure = haltedNight(this.#givenUp, main.progress.failedRead);
    else this.#nightFailure = nightWithoutEpoch(why);

    if (!this.#nightFailure) return;
    const { error, reason } = this.#nightFailure;
    log.write('error', 'run failed', { code: error.code, reason });
  }

  /**
   * Returns the number of the epoch, after the night has been judged.
   * @throws the error of a failed night
   */
  epochOf(main: MainJob): number {
    if (this.#nightFailure) throw this.#nightFailure.error;
    return this.resultOf(main)!.epoch;
  }
}
