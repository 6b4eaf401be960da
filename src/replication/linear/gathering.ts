import type { LinearContext } from './context.js';

/** Runs out when a leader has waited enough for more payloads. */
export const GATHER_TIMER = 'linear/gather';
/** Steps in which the wait is taken, so that a process that was busy reads its links in between. */
const GATHER_STEPS = 5;

/**
 * Group commit. Clients that a large block has answered come back a moment later; a leader that proposed the first of them alone would pay
 * for a block twice. So it waits a little, until it has as many payloads as were under way at the last decision. Where they come one by
 * one it never waits.
 */
export class BlockBatcher {
  #expected = 0;
  /** Steps that are left; null while no timer runs. */
  #left: number | null = null;

  constructor(private readonly context: LinearContext) {}

  /** A block is decided, and so many payloads were in it or behind it. */
  onDecided(inBlock: number, queued: number): void {
    this.#expected = inBlock > 1 ? inBlock + queued : 0;
    this.#left = null;
  }

  /** Whether so many payloads, with room for more, should wait. */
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
