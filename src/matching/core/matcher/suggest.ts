/** The search for near misses among the rows that no pass has paired. Its suggestions become proposals. */

import type { MatchingRules } from '../../../data/matching-rules/rules.js';
import { compareValues } from '../../../data/resolve/field-claims.js';
import { editDistance } from '../../../data/schema/spelling.js';
import { otherSide, SIDES, type Side } from '../rows.js';
import type { BothSides, IndexedProposal, PairMatches, SharedRow } from '../types.js';
import { bucketsBy, bySide, hasBothSides } from './candidates.js';

/** Open rows that may belong together. `MatchProposal` explains the reasons. A row is in at most one suggestion. */
type Suggestion = Pick<IndexedProposal, 'first' | 'second' | 'reason'>;

/** The steps of each of the two searches. A step compares two characters, or adds one amount. */
const MAX_STEPS = 4_000_000;
/** The most edits in a typo. Exchanging two neighbouring characters takes two. */
const MAX_EDITS = 2;
/** The lengths of the texts that are searched for typos. Two short texts are always within a few edits. */
const MIN_TEXT = 5;
const MAX_TEXT = 140;
/** The most rows in a sum. */
const MAX_PARTS = 4;
/** The rows, nearest by date, among which the parts of a sum are sought. Among many, some add up by chance. */
const MAX_NEIGHBOURS = 16;

interface OpenRow {
  readonly side: Side;
  readonly index: number;
  readonly values: SharedRow;
  isSuggested: boolean;
}

/** Looks for near misses among the unpaired and the ambiguous rows. `isComplete` is false if its steps ran out. */
export function suggestMatches(
  rules: MatchingRules,
  rows: BothSides<readonly SharedRow[]>,
  { unpaired, ambiguous }: Pick<PairMatches, 'unpaired' | 'ambiguous'>,
) {
  const openRows = (indexes: PairMatches['unpaired']): OpenRow[] =>
    SIDES.flatMap((side) =>
      indexes[side].map((index) => ({ side, index, values: rows[side][index]!, isSuggested: false })),
    );
  const alone = openRows(unpaired);
  const open = alone.concat(openRows(ambiguous));
  const scope = [rules.currency, rules.account, rules.payer?.field ?? null].filter((field) => field !== null);
  const search = new Search(rules);
  for (const bucket of bucketsBy(open, [...scope, rules.amount]).filter(hasBothSides)) {
    search.findTypos(bySide(bucket));
    if (bucket.length === 2) search.suggest('same-amount', bucket);
  }
  const foundAllTypos = search.steps >= 0;
  search.steps = MAX_STEPS;
  // An ambiguous row has candidates of its own amount, so a sum with it is most likely chance.
  const left = alone.filter(({ isSuggested }) => !isSuggested);
  for (const bucket of bucketsBy(left, scope)) search.findSums(bySide(bucket));
  return { suggestions: search.suggestions, isComplete: foundAllTypos && search.steps >= 0 };
}

class Search {
  readonly suggestions: Suggestion[] = [];
  /** The steps that are left. */
  steps = MAX_STEPS;
  readonly #texts: readonly number[];

  constructor(private readonly rules: MatchingRules) {
    this.#texts = rules.shared.filter((field) => rules.fields[field]!.type === 'string');
  }

  /** Suggests these rows, unless one of them is in an earlier suggestion. */
  suggest(reason: Suggestion['reason'], rows: readonly OpenRow[]): void {
    if (rows.some(({ isSuggested }) => isSuggested)) return;
    for (const row of rows) row.isSuggested = true;
    const indexes = (own: readonly OpenRow[]) => own.map(({ index }) => index).sort((a, b) => a - b);
    const { first, second } = bySide(rows);
    this.suggestions.push({ reason, first: indexes(first), second: indexes(second) });
  }

  /** Among rows of one amount, suggests those that are each other's nearest in spelling, without a tie. */
  findTypos({ first, second }: BothSides<readonly OpenRow[]>): void {
    const nearest = new Map<OpenRow, { readonly edits: number; readonly partner: OpenRow | null }>();
    const offer = (row: OpenRow, partner: OpenRow, edits: number): void => {
      const least = nearest.get(row)?.edits ?? Infinity;
      if (edits <= least) nearest.set(row, { edits, partner: edits < least ? partner : null });
    };
    for (const a of first)
      for (const b of second) {
        const edits = this.#editsBetween(a.values, b.values);
        if (this.steps < 0) return;
        if (edits > MAX_EDITS) continue;
        offer(a, b, edits);
        offer(b, a, edits);
      }
    for (const a of first) {
      const b = nearest.get(a)?.partner;
      if (b && nearest.get(b)!.partner === a) this.suggest('typo', [a, b]);
    }
  }

  /** Returns the edit distance in the one text that both rows have filled differently, or else infinity. */
  #editsBetween(a: SharedRow, b: SharedRow): number {
    this.steps -= 1 + this.#texts.length;
    const differing = this.#texts.filter((field) => a[field] !== b[field] && a[field] && b[field]);
    if (differing.length !== 1) return Infinity;
    const one = a[differing[0]!] as string;
    const other = b[differing[0]!] as string;
    const shorter = Math.min(one.length, other.length);
    const longer = Math.max(one.length, other.length);
    if (shorter < MIN_TEXT || longer > MAX_TEXT || longer - shorter > MAX_EDITS) return Infinity;
    this.steps -= shorter * longer;
    return editDistance(one, other);
  }

  /** Suggests each row for which exactly one set of the other party's neighbouring rows has its amount. */
  findSums(open: BothSides<OpenRow[]>): void {
    const { date } = this.rules;
    const dayOf = ({ values }: OpenRow) => (date === null ? null : values[date]!);
    for (const side of SIDES) open[side].sort((a, b) => compareValues(dayOf(a), dayOf(b)));
    for (const side of SIDES) {
      const others = open[otherSide(side)];
      let earlier = 0;
      for (const whole of open[side].filter(({ isSuggested }) => !isSuggested)) {
        if (this.steps < 0) return;
        while (earlier < others.length && compareValues(dayOf(others[earlier]!), dayOf(whole)) < 0) earlier++;
        const start = Math.max(0, Math.min(earlier - MAX_NEIGHBOURS / 2, others.length - MAX_NEIGHBOURS));
        const sums = this.#partsOf(whole, others.slice(start, start + MAX_NEIGHBOURS));
        if (sums.length === 1) this.suggest('sum', [whole, ...sums[0]!]);
      }
    }
  }

  /** Returns the sets of two or more rows whose amounts have the sign of `whole` and add up to it. */
  #partsOf(whole: OpenRow, neighbours: readonly OpenRow[]): OpenRow[][] {
    const { amount } = this.rules;
    const sign = (whole.values[amount] as bigint) < 0n ? -1n : 1n;
    const sizeOf = ({ values }: OpenRow): bigint => sign * (values[amount] as bigint);
    const parts = neighbours.filter((row) => !row.isSuggested && sizeOf(row) > 0n);
    const sums: OpenRow[][] = [];
    const extend = (chosen: readonly OpenRow[], from: number, missing: bigint): void => {
      for (let i = from; i < parts.length; i++) {
        this.steps--;
        const rest = missing - sizeOf(parts[i]!);
        if (rest === 0n && chosen.length > 0) sums.push([...chosen, parts[i]!]);
        if (rest > 0n && chosen.length + 1 < MAX_PARTS) extend([...chosen, parts[i]!], i + 1, rest);
      }
    };
    extend([], 0, sizeOf(whole));
    return sums;
  }
}
