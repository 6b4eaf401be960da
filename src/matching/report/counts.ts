/** The counts of one party's period, which its page, the terminal and a node's summary all show. */

import { getOrInsert } from '../../data/maps.js';
import type { MatchingRules } from '../../data/matching-rules/rules.js';
import { percent } from '../../report/text/numbers.js';
import type { Book } from '../core/book/book.js';
import type { ItemBreak } from '../core/book/types.js';
import { leavesOf } from '../core/matcher/candidates.js';
import type { IndexedMatch, MatchKind, PairOutcome } from '../core/types.js';

/** A map of counts, in which an absent key counts as zero. */
export class Tally<Key> extends Map<Key, number> {
  add(key: Key, count: number): void {
    this.set(key, this.sum(key) + count);
  }

  sum(...keys: readonly Key[]): number {
    return sumOf(keys, (key) => this.get(key) ?? 0);
  }
}

/** Adds up one number for each entry of a list. */
export const sumOf = <T>(list: readonly T[], count: (each: T) => number): number =>
  list.reduce((sum, each) => sum + count(each), 0);

/** Formats a share of rows, or a dash if there are none. */
export const rateText = (part: number, whole: number): string => (whole === 0 ? '–' : percent(part / whole));

/** The fate of one of the party's rows, or `theirs` for a counterparty's row without a partner. */
type Fate = 'reconciled' | ItemBreak['kind'] | 'theirs';

/** The fates of the party's rows that face a member: those without a partner, those that are open, and all. */
export const ALONE: readonly Fate[] = ['ambiguous', 'unpaired', 'unconfirmed'];
export const OPEN: readonly Fate[] = ['with-differences', ...ALONE];
export const FACING: readonly Fate[] = ['reconciled', ...OPEN];

/**
 * Counts a party's newly matched and open rows: in all, with each member, and the reconciled ones by pass. `matches` has
 * only the pairs in which the party is the first, so that the sum over all parties has each match once.
 */
export function countParty(book: Book, outcomes: readonly RuledOutcome[], breaks: readonly ItemBreak[]) {
  const rows = new Tally<Fate>();
  const byCounterparty = new Map<string, Tally<Fate>>();
  const byPass = new Tally<string>();
  for (const name of ['exact', ...book.rules.passes.map((pass) => pass.name)]) byPass.add(name, 0);
  const matches = new Tally<MatchKind | 'withdrawn'>();
  const addRows = (counterparty: string, fate: Fate, count: number): void => {
    rows.add(fate, count);
    if (count === 0 || fate === 'outside') return;
    getOrInsert(byCounterparty, counterparty, () => new Tally()).add(fate, count);
  };
  const latest = new Map(outcomes.map(({ counterparty, period }) => [counterparty, period]));
  for (const { counterparty, period, side, rules, withdrawn, matches: found } of outcomes) {
    const addMatches = (kind: MatchKind, pass: string, count: number, ownRows: number): void => {
      if (side === 'first') matches.add(kind, count);
      byPass.add(pass, ownRows);
      addRows(counterparty, 'reconciled', ownRows);
    };
    // A pair may have several results, and a later one may withdraw a match of an earlier one.
    const isLast = period === latest.get(counterparty);
    // Nearly all matches are exact, so counting those of the last result at once saves time.
    const exact = isLast ? found.equal.first.length : 0;
    addMatches('exact', 'exact', exact, exact);
    for (const [leaf, match] of leavesOf(found, exact))
      if (isLast || book.pairWith(counterparty).match({ period, leaf }))
        addMatches(match.kind, passName(rules, match), 1, match[side].length);
    if (side === 'first') matches.add('withdrawn', withdrawn.length);
  }
  for (const { kind, counterparty, ours, theirs } of breaks.filter(({ match }) => !match)) {
    addRows(counterparty, kind, ours.length);
    if (kind !== 'with-differences') addRows(counterparty, 'theirs', theirs.length);
    else if (book.pairWith(counterparty).side === 'first') matches.add(kind, 1);
  }
  return { rows, byCounterparty, byPass, matches };
}

/** Returns the name of the pass that found a match. */
export const passName = ({ passes }: MatchingRules, { kind, pass }: IndexedMatch): string =>
  pass === null ? kind : passes[pass]!.name;

/** The outcome of a pair's period, with the rules under which it was computed. */
export interface RuledOutcome extends PairOutcome {
  readonly rules: MatchingRules;
}
