/**
 * A model of one token bucket at one honest OPRF server, among three honest banks and a Byzantine one. An evaluation of
 * need gains one token. Honest announcements arrive at once. The floor, the ceiling and lost counts are not modelled.
 */

import { breadthFirst } from '../base/breadth-first.js';

/** The rules that a search can remove. */
export interface Rules {
  /** The rank of the announcement that counts, from 1 for the highest. */
  readonly rank: number;
  /** Whether a bank's new need counts in each period, even if its cumulative need is behind the credited figure. */
  readonly realigns: boolean;
  /** Whether a period's grants are limited to the capacity plus the need of that period. */
  readonly limitsPeriod: boolean;
}

interface State {
  readonly period: number;
  /** The need of each honest bank in this period. The first bank runs the server. */
  readonly recent: readonly number[];
  /** The cumulative need of each honest bank, less the credited figure. */
  readonly uncredited: readonly number[];
  /** The need of this period that the server has accepted. */
  readonly accepted: number;
  readonly tokens: number;
  readonly spent: number;
}

const CAPACITY = 2;
const PERIODS = 3;
/** The figures that the Byzantine bank can announce. The last exceeds any honest one. */
const LIES = [0, 1, 2, PERIODS * CAPACITY + 1];

const ranked = (figures: readonly number[], rank: number): number =>
  figures.toSorted((a, b) => b - a)[rank - 1]!;

/** Searches all orders of exports, false announcements, requests and new periods for a violation of one property. */
export function search(rules: Rules, property: 'guessing' | 'waiting') {
  function credit(state: State, lie: number): State {
    const counted = (figures: readonly number[]) =>
      Math.max(0, figures[0]!, ranked([...figures, lie], rules.rank));
    const gain = counted(state.uncredited);
    return {
      ...state,
      uncredited: state.uncredited.map((need) => need - gain),
      accepted: Math.max(state.accepted, counted(state.recent)),
      tokens: Math.min(CAPACITY, state.tokens + gain),
    };
  }

  function* successors(state: State): Generator<State | typeof property> {
    const { period, recent, uncredited, accepted, tokens, spent } = state;
    const left = rules.limitsPeriod ? Math.min(tokens, CAPACITY + accepted - spent) : tokens;
    if (property === 'guessing' && spent > CAPACITY + ranked(recent, 1)) yield property;
    if (property === 'waiting' && spent + left < ranked(recent, 2)) yield property;
    if (left > 0) yield { ...state, tokens: tokens - 1, spent: spent + 1 };
    for (const lie of LIES) yield credit(state, lie);
    for (const [bank, need] of recent.entries()) {
      if (need === CAPACITY) continue;
      const raised = uncredited.with(bank, uncredited[bank]! + 1);
      yield credit({ ...state, recent: recent.with(bank, need + 1), uncredited: raised }, 0);
    }
    if (period === PERIODS) return;
    const carried = rules.realigns ? uncredited.map((need) => Math.max(0, need)) : uncredited;
    yield { period: period + 1, recent: [0, 0, 0], uncredited: carried, accepted: 0, tokens, spent: 0 };
  }

  const none = [0, 0, 0];
  const initial = { period: 1, recent: none, uncredited: none, accepted: 0, tokens: CAPACITY, spent: 0 };
  return breadthFirst<State, typeof property>(initial, successors);
}
