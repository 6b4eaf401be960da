import type { Outbox } from './outbox.js';

/** Runs out when banks that were given much may be given some again. */
export const RATE_LIMIT_TIMER = 'rateLimiter';

/** How often one bank is given the same thing before anything comes back: an answer may be lost, and asked for again. */
export const DEFAULT_BURST = 2;

/** Times that the pause until something comes back doubles, at most: from 4 Δ to 4,096 Δ. */
const MAX_DOUBLINGS = 10;

/** What a bank asks for. */
export interface ResponseCost {
  /** The bank that is to get it. */
  readonly to: number;
  /** What it is; what is named alike counts together. */
  readonly resource: string;
  /** How much of it this is; 1 by default. */
  readonly amount?: number;
  /** How much of it is given before anything comes back; {@link DEFAULT_BURST} by default. */
  readonly burst?: number;
  /** How much comes back each time; 1 by default. */
  readonly refill?: number;
}

interface Bucket {
  amount: number;
  readonly refill: number;
  /** Turns of the timer until something comes back, and how many that will be the next time. */
  ticksLeft: number;
  interval: number;
}

/**
 * What this bank has given each other bank on request in an epoch, of things that weigh more than the request. The core has no
 * clock: a timer of 4 Δ gives some back, after twice as long each time. So answers that a network loses are given again, at the
 * latest when it has worked for as long as it had not; and a liar that does nothing but ask for a day gets each thing some thirty
 * times, where an even pace would give it thousands.
 */
export class ResponseRateLimiter {
  readonly #buckets = new Map<string, Bucket>();
  #armed = false;

  constructor(
    private readonly outbox: Outbox,
    private readonly delta: number,
  ) {}

  /** Counts this, if the bank may have it now. */
  take({
    to,
    resource: what,
    amount = 1,
    burst: most = DEFAULT_BURST,
    refill: back = 1,
  }: ResponseCost): boolean {
    const name = `${to}/${what}`;
    const bucket = this.#buckets.get(name) ?? { amount: 0, refill: back, ticksLeft: 1, interval: 1 };
    if (bucket.amount + amount > most) return false;
    bucket.amount += amount;
    this.#buckets.set(name, bucket);
    this.#arm();
    return true;
  }

  /** The time is over: something comes back. */
  onTimer(): void {
    this.#armed = false;
    for (const bucket of this.#buckets.values()) {
      if (bucket.amount <= 0 || --bucket.ticksLeft > 0) continue;
      bucket.amount = Math.max(0, bucket.amount - bucket.refill);
      bucket.interval = Math.min(2 * bucket.interval, 2 ** MAX_DOUBLINGS);
      bucket.ticksLeft = bucket.interval;
    }
    if ([...this.#buckets.values()].some(({ amount }) => amount > 0)) this.#arm();
  }

  /** Another epoch has begun: what was given in the ones before does not count any more. */
  reset(): void {
    this.#buckets.clear();
  }

  #arm(): void {
    if (this.#armed) return;
    this.#armed = true;
    this.outbox.timer(RATE_LIMIT_TIMER, 4 * this.delta);
  }
}
