import type { LinearContext } from './context.js';

export const GATHER_TIMER = 'linear/gather';
/** The wait is split into this many timers, so that a busy process reads its links in between. */
const GATHER_STEPS = 5;

/**
 * Group commit for the leader. The clients that a large block answered submit again a moment later, and
 * proposing the first of them alone would cost an extra block. So the leader briefly waits for as many
 * payloads as were in flight at the last decision. It never waits when payloads arrive one at a time.
 */
export class BlockBatcher {
  #expected = 0;
  /** The number of timer steps left, or null while no timer runs. */
  #left: number | null = null;

  constructor(private readonly context: LinearContext) {}

  /** Records how many payloads were in a decided block, and how many were queued behind it. */
  onDecided(inBlock: number, queued: number): void {
    this.#expected = inBlock > 1 ? inBlock + queued : 0;
    this.#left = null;
  }

  /** Returns whether the leader should wait for more payloads than are queued, and starts the timer if so. */
  shouldWait(queued: number): boolean {
    if (queued === 0 || queued >= this.#expected || this.context.settings.gather === 0) return false;
    if (this.#left === null) this.#step(GATHER_STEPS);
    return true;
  }

  onTimer(): void {
    if (this.#left === 1) this.#expected = 0;
    else if (this.#left !== null) this.#step(this.#left - 1);
  }

  #step(left: number): void {
    this.#left = left;
    this.context.outbox.timer(GATHER_TIMER, Math.ceil(this.context.settings.gather / GATHER_STEPS));
  }
}
