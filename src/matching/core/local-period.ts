/**
 * A period in a process that holds the books of all parties. It runs the matcher and the transitions of the books as
 * nodes do. It has no exchange and no signatures, because they would protect nobody.
 */

import type { Book } from './book/book.js';
import { canonicalRows } from './exchange/row-codec.js';
import { findMentions } from './matcher/mentions.js';
import { concludePeriod, outcomeAt } from './pair/conclusion.js';
import { commonActions, listActions } from './pair/manual.js';
import { mapSides, SIDES } from './rows.js';
import type { BothSides, PairOutcome } from './types.js';

/**
 * Runs the next period of each pair, and applies it to both books. The books must change in one transaction, because
 * nothing repairs a pair in which only one has applied a period.
 * @returns the outcomes of each book, in the order of its counterparties' names
 */
export function runLocalPeriod(books: readonly Book[], day: number): PairOutcome[][] {
  const outcomes = new Map(books.map((book): [Book, PairOutcome[]] => [book, []]));
  const sorted = books.toSorted((a, b) => (a.bank < b.bank ? -1 : 1));
  for (const [index, first] of sorted.entries())
    for (const second of sorted.slice(index + 1)) {
      const both = runPair({ first, second }, day);
      outcomes.get(first)!.push(both.first);
      outcomes.get(second)!.push(both.second);
    }
  return [...outcomes.values()];
}

function runPair({ first, second }: BothSides<Book>, day: number): BothSides<PairOutcome> {
  const { rules, store } = first;
  const pairs = { first: first.enter(second.bank), second: second.enter(first.bank) };
  const periods = store.table<number>('periods');
  const period = (periods.get(second.bank) ?? 0) + 1;
  periods.set(second.bank, period);
  const isRestart = SIDES.every((side) => pairs[side].restart.isComplete);
  // Both books have the same days, so no withdrawal is ever disputed.
  const days = { first: day, second: day };
  const terms = { withdrawals: mapSides((side) => pairs[side].withdrawals()), days, isRestart };
  const inputs = mapSides((side) => pairs[side].offer(terms));
  const rows = mapSides((side) => canonicalRows(rules, inputs[side].rows, side));
  const listed = mapSides((side) => listActions(rules, inputs[side].manual));
  const digests = listed.second.map(({ digest }) => digest);
  const common = commonActions(listed.first, digests).map(({ action }) => action);
  const shared = mapSides((side) => rows[side].shared);
  const mentions = mapSides((side) => findMentions(rules, shared, side, (i) => rows[side].own[i]!.values));
  const conclusion = concludePeriod(rules, shared, mentions, inputs.first, common);
  const head = { first: first.bank, second: second.bank, period, days, isRestart };
  return mapSides((side) => {
    const outcome = outcomeAt(side, head, { ...inputs[side], rows: rows[side].own }, conclusion);
    pairs[side].apply(outcome);
    return outcome;
  });
}
