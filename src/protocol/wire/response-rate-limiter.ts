import type { Outbox } from '../../consortium/machine/effects.js';
import type { ResponseMeter } from './response-meter.js';

/** Fires when the buckets may be refilled. */
export const RATE_LIMIT_TIMER = 'rateLimiter';

/** The default size of a bucket. It is two because a response may be lost and requested again. */
export const DEFAULT_BURST = 2;

/** The refill interval doubles at most this often: from 4Δ to 4,096Δ. */
const MAX_DOUBLINGS = 10;

/** The most timer ticks between refills while an epoch is due: 64Δ. */
const MAX_TICKS_WHILE_DUE = 16;

/** The cost of one response, and the bucket that it is charged to. */
export interface ResponseCost {
  /** The bank that receives the response. */
  readonly to: number;
  /** The name of the bucket. Responses with the same name and receiver share one. */
  readonly resource: string;
  /** The cost of this response; 1 by default. */
  readonly amount?: number;
  /** The size of the bucket; {@link DEFAULT_BURST} by default. */
  readonly burst?: number;
  /** The amount that each refill returns to the bucket; 1 by default. */
  readonly refill?: number;
  /** Whether an honest bank repeats the request for as long as it lags, so that an excess is not reported. */
  readonly isPolling?: boolean;
}

interface Bucket {
  /** The amount that has been spent and not yet refilled. */
  spent: number;
  /** The amount that has been spent, whether or not it was refilled. */
  total: number;
  readonly refill: number;
  /** The number of timer ticks until the next refill. */
  ticksLeft: number;
  /** The current number of ticks between refills. */
  interval: number;
}

/**
 * Limits large responses to each peer within an epoch, against amplification attacks. It is a token bucket
 * with exponential backoff, driven by a timer of 4Δ because the core has no clock.
 *
 * While no epoch is due, a Byzantine bank that requests the same thing for a whole day gets it about thirty
 * times, where a constant rate would allow thousands. An honest bank empties its buckets too, through lost
 * responses or restarts, and the next seal may depend on it. The pauses are therefore short while an epoch is
 * due, a state that f Byzantine banks cannot maintain.
 */
export class ResponseRateLimiter {
  readonly #buckets = new Map<string, Bucket>();
  #armed = false;

  constructor(
    private readonly outbox: Outbox<unknown>,
    private readonly delta: number,
    private readonly meter?: ResponseMeter,
  ) {}

  /**
   * Charges a response to its bucket. Returns false, and charges nothing, if the bucket cannot pay for it.
   */
  take({ to, resource, amount = 1, burst = DEFAULT_BURST, refill = 1, isPolling }: ResponseCost): boolean {
    const name = `${to}/${resource}`;
    const bucket = this.#buckets.get(name) ?? { spent: 0, total: 0, refill, ticksLeft: 1, interval: 1 };
    // Counting refusals would miss an attacker that waits for each refill.
    if (!isPolling && bucket.total + amount > burst) this.meter?.onExceeded(to);
    if (bucket.spent + amount > burst) return false;
    bucket.spent += amount;
    bucket.total += amount;
    this.#buckets.set(name, bucket);
    this.#arm();
    return true;
  }

  /**
   * Refills each bucket whose pause is over.
   * @param isEpochDue whether the bank has begun its first unsealed epoch, or has waited in vain to begin it
   */
  onTimer(isEpochDue = false): void {
    this.#armed = false;
    for (const bucket of this.#buckets.values()) {
      if (isEpochDue) bucket.ticksLeft = Math.min(bucket.ticksLeft, MAX_TICKS_WHILE_DUE);
      if (bucket.spent <= 0 || --bucket.ticksLeft > 0) continue;
      bucket.spent = Math.max(0, bucket.spent - bucket.refill);
      bucket.interval = Math.min(2 * bucket.interval, 2 ** MAX_DOUBLINGS);
      bucket.ticksLeft = bucket.interval;
    }
    if ([...this.#buckets.values()].some(({ spent }) => spent > 0)) this.#arm();
  }

  /** Refills all buckets, at the start of an epoch. */
  reset(): void {
    this.#buckets.clear();
  }

  #arm(): void {
    if (this.#armed) return;
    this.#armed = true;
    this.outbox.timer(RATE_LIMIT_TIMER, 4 * this.delta);
  }
}
