/**
 * A model of one client's token bucket at one honest OPRF server. A tick earns one token. The server restarts, its wall
 * clock jumps, it loses its counts, and manifests succeed each other. The client is either Byzantine, and spends whatever
 * it can, or honest, with an export that every tick replaces. Top-ups and lost messages are left to the campaign.
 */

import { breadthFirst } from '../base/breadth-first.js';

/** The rules that a search can remove. */
export interface Rules {
  /** Whether a running server refills by monotonic time, instead of its wall clock. */
  readonly isMonotonic: boolean;
  /** Whether the credit for downtime ends at the capacity. */
  readonly capsDowntime: boolean;
  /** Whether a start resets a stored time that lies in the future. */
  readonly resetsFuture: boolean;
  /** Whether a successor manifest keeps the bucket. */
  readonly outlivesManifest: boolean;
  /** Whether an honest client spends nothing until it can pay for its whole export. */
  readonly saves: boolean;
}

interface State {
  readonly ticks: number;
  /** The error of the wall clock, now and at the last start. */
  readonly skew: number;
  readonly skewAtStart: number;
  /** The time up to which the bucket has been refilled. */
  readonly refilledAt: number;
  readonly tokens: number;
  /** What the stated bound still allows: a bucket, a token a tick, and a bucket for each start that may refill. */
  readonly allowed: number;
  /** The ticks since the honest client last paid for a whole export. */
  readonly waited: number;
}

const CAPACITY = 4;
const TICKS = 8;
const SKEWS = [-6, 0, 6];
/** The cost of the honest client's export, which exceeds what a tick earns. */
const EXPORT = 3;

/** Searches all orders of events for a violation of one property. */
export function search(rules: Rules, property: 'guessing' | 'waiting') {
  function refill(state: State, now: number, limit = CAPACITY): State {
    const earned = Math.max(0, now - state.refilledAt);
    return {
      ...state,
      refilledAt: state.refilledAt + earned,
      tokens: Math.min(limit, state.tokens + earned),
    };
  }

  function restart(state: State): State {
    const now = state.ticks + state.skew;
    const refilledAt = rules.resetsFuture ? Math.min(state.refilledAt, now) : state.refilledAt;
    const allowed = state.allowed + (state.skew > state.skewAtStart ? CAPACITY : 0);
    const started = {
      ...state,
      refilledAt,
      skewAtStart: state.skew,
      allowed: Math.min(allowed, 4 * CAPACITY),
    };
    return refill(started, now, rules.capsDowntime ? CAPACITY : Number.POSITIVE_INFINITY);
  }

  function tick(state: State): State {
    const ticks = state.ticks + 1;
    const now = ticks + (rules.isMonotonic ? state.skewAtStart : state.skew);
    const next = refill({ ...state, ticks, allowed: state.allowed + 1 }, now);
    if (property === 'guessing') return next;
    if (next.tokens >= EXPORT) return { ...next, tokens: next.tokens - EXPORT, waited: 0 };
    return { ...next, tokens: rules.saves ? next.tokens : 0, waited: next.waited + 1 };
  }

  function* successors(state: State): Generator<State | typeof property> {
    const { tokens, allowed, waited } = state;
    if (property === 'guessing' ? allowed < 0 : waited >= EXPORT) yield property;
    if (property === 'guessing' && tokens > 0) yield { ...state, tokens: tokens - 1, allowed: allowed - 1 };
    if (state.ticks < TICKS) yield tick(state);
    for (const skew of SKEWS) yield { ...state, skew };
    yield restart(state);
    if (!rules.outlivesManifest) yield { ...state, tokens: CAPACITY };
    if (allowed <= CAPACITY) yield { ...state, tokens: CAPACITY, allowed: allowed + CAPACITY };
  }

  const start = { ticks: 0, skew: 0, skewAtStart: 0, refilledAt: 0, waited: 0 };
  return breadthFirst<State, typeof property>({ ...start, tokens: CAPACITY, allowed: CAPACITY }, successors);
}
