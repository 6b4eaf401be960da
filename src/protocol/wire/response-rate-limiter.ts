import type { Outbox } from './outbox.js';

/** Runs out when banks that were given much may be given some again. */
export const RATION_TIMER = 'rations';

/** How often one bank is given the same thing before anything comes back: an answer may be lost, and asked for again. */
export const AT_ONCE = 2;

/** Times that the pause until something comes back doubles, at most: from 4 Δ to 4,096 Δ. */
const MAX_DOUBLINGS = 10;

/** What a bank asks for. */
export interface Ration {
  /** The bank that is to get it. */
  readonly to: number;
  /** What it is; what is named alike counts together. */
  readonly what: string;
  /** How much of it this is; 1 by default. */
  readonly amount?: number;
  /** How much of it is given before anything comes back; {@link AT_ONCE} by default. */
  readonly most?: number;
  /** How much comes back each time; 1 by default. */
  readonly back?: number;
}

interface Given {
  amount: number;
  readonly back: number;
  /** Turns of the timer until something comes back, and how many that will be the next time. */
  left: number;
  pause: number;
}

/**
 * What this bank has given each other bank on request in an epoch, of things that weigh more than the request. The core has no
 * clock: a timer of 4 Δ gives some back, after twice as long each time. So answers that a network loses are given again, at the
 * latest when it has worked for as long as it had not; and a liar that does nothing but ask for a day gets each thing some thirty
 * times, where an even pace would give it thousands.
 */
export class Rations {
  readonly #given = new Map<string, Given>();
  #armed = false;

  constructor(
    private readonly outbox: Outbox,
    private readonly delta: number,
  ) {}

  /** Counts this, if the bank may have it now. */
  take({ to, what, amount = 1, most = AT_ONCE, back = 1 }: Ration): boolean {
    const name = `${to}/${what}`;
    const given = this.#given.get(name) ?? { amount: 0, back, left: 1, pause: 1 };
    if (given.amount + amount > most) return false;
    given.amount += amount;
    this.#given.set(name, given);
    this.#arm();
    return true;
  }

  /** The time is over: something comes back. */
  onTimer(): void {
    this.#armed = false;
    for (const given of this.#given.values()) {
      if (given.amount <= 0 || --given.left > 0) continue;
      given.amount = Math.max(0, given.amount - given.back);
      given.pause = Math.min(2 * given.pause, 2 ** MAX_DOUBLINGS);
      given.left = given.pause;
    }
    if ([...this.#given.values()].some(({ amount }) => amount > 0)) this.#arm();
  }

  /** Another epoch has begun: what was given in the ones before does not count any more. */
  renew(): void {
    this.#given.clear();
  }

  #arm(): void {
    if (this.#armed) return;
    this.#armed = true;
    this.outbox.timer(RATION_TIMER, 4 * this.delta);
  }
}
