/**
 * The step from the rows of two banks to the outcome that each book applies. It is pure, and knows no keys. Between nodes
 * each bank runs it in its `PairSession`, and a process that holds both books runs it once.
 */

import type { MatchingRules } from '../../../data/matching-rules/rules.js';
import { addReconciled } from '../balance-proof.js';
import { isReconciling } from '../matcher/candidates.js';
import { lowerCeilings, matchRows, namesOf } from '../matcher/match-rows.js';
import type { Mention } from '../matcher/mentions.js';
import { mapSides, otherSide, pick, RowLocator, type Side } from '../rows.js';
import type { BothSides, ManualMatch, PairInput, PairMatches, PairOutcome, SharedRow } from '../types.js';

/** The part of an outcome that is the same at both banks. */
export type Conclusion = Pick<PairOutcome, 'rows' | 'matches' | 'manual' | 'restrictions' | 'agreed'>;

/**
 * Runs the matcher on the rows of a period.
 * @param rows the shared rows of both banks, in canonical order
 * @param mentions the result of `findMentions` at each bank
 * @param input the input of either bank, because both derive the same history
 * @param common the manual matches that both banks have approved, in the order of their digests
 */
export function concludePeriod(
  rules: MatchingRules,
  rows: BothSides<readonly SharedRow[]>,
  mentions: BothSides<readonly Mention[]>,
  input: Pick<PairInput, 'withdrawn' | 'restrictions' | 'agreed'>,
  common: readonly ManualMatch[],
): Conclusion {
  const locator = new RowLocator(rows);
  const { restrictions: earlier, withdrawn } = input;
  const byHand = [...earlier.undone, ...withdrawn.filter((match) => match.byHand)];
  const undone = byHand.filter((match) => locator.take(match));
  const changed = withdrawn.filter((match) => !match.byHand);
  const ceilings = lowerCeilings(rules, earlier.ceilings, changed);
  const context = { mentions, handOnly: locator.taken, ceilings };
  const { takesEffect, ...matches } = matchRows(rules, rows, common, context);
  const { reconciled, open } = divide(rows, matches);
  const agreed = addReconciled(rules, input.agreed, {
    both: pick(rows.first, matches.equal.first),
    ours: reconciled.first,
    theirs: reconciled.second,
  });
  const remaining = new RowLocator(open);
  const openNames = new Set(ceilings.size > 0 ? namesOf(open) : []);
  const restrictions = {
    undone: undone.filter((match) => remaining.take(match)),
    ceilings: new Map([...ceilings].filter(([name]) => openNames.has(name))),
  };
  return { rows, matches, manual: takesEffect, restrictions, agreed };
}

/**
 * Returns the outcome that the bank on `side` applies to its book.
 * @param head the names of the two banks, and the terms of the period
 * @param input that bank's input, with its rows in canonical order
 */
export function outcomeAt(
  side: Side,
  head: BothSides<string> & Pick<PairOutcome, 'period' | 'days' | 'isRestart'>,
  input: PairInput,
  conclusion: Conclusion,
): PairOutcome {
  const { period, days, isRestart } = head;
  const counterparty = head[otherSide(side)];
  return { ...input, ...conclusion, period, days, isRestart, counterparty, side, ownRows: input.rows };
}

/** Divides the rows without an equal partner into reconciled and open ones. Both stay in canonical order. */
function divide(rows: BothSides<readonly SharedRow[]>, { matches, ambiguous, unpaired }: PairMatches) {
  const rowsOf = (lists: readonly BothSides<readonly number[]>[]) =>
    mapSides((side) => pick(rows[side], Uint32Array.from(lists.flatMap((each) => each[side])).sort()));
  const differing = matches.filter((each) => !isReconciling(each));
  return {
    reconciled: rowsOf(matches.filter(isReconciling)),
    open: rowsOf([...differing, ambiguous, unpaired]),
  };
}
