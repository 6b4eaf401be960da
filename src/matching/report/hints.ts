/** Guesses at mistakes in the setup of a first run, each of which would leave nearly all rows open. */

import type { MatchingRules } from '../../data/matching-rules/rules.js';
import { fewNames } from '../../report/text/findings.js';
import { isReconciling } from '../core/matcher/candidates.js';
import type { Side } from '../core/rows.js';
import type { PairOutcome } from '../core/types.js';
import type { PartyResults } from './summary.js';

/** The number of rows of each side of a pair that are examined. */
const MAX_EXAMINED = 100_000;

/** Returns a sentence for each mistake that the results suggest. */
export function setupHints(rules: MatchingRules, parties: readonly PartyResults[]): string[] {
  const names = new Set(parties.map(({ name }) => name));
  const inverted = parties.flatMap(({ name, outcomes }) =>
    outcomes
      .filter((outcome) => outcome.side === 'first' && hasInvertedSigns(rules, outcome))
      .map(({ counterparty }) => `${name} and ${counterparty}`),
  );
  const strangers = parties.filter(({ book }) => {
    const faced = book.balances().map(({ counterparty }) => counterparty);
    return faced.length > 0 && !faced.some((name) => names.has(name));
  });
  const hints: string[] = [];
  const amount = rules.fields[rules.amount]!.name;
  if (inverted.length > 0)
    hints.push(
      `Many amounts of ${inverted[0]} would be equal if one party's signs were inverted. Check "mirror" in the rules, or add "negate": ["${amount}"] to one dialect.`,
    );
  if (strangers.length > 0)
    hints.push(
      `No row of ${fewNames(strangers.map(({ name }) => name))} names a party as its counterparty. Parties are named after their files, without the extension, and capitals matter.`,
    );
  return hints;
}

/** Returns whether few rows are reconciled, and many amounts have their opposite, but not their equal, on the other side. */
function hasInvertedSigns(rules: MatchingRules, { rows, matches }: PairOutcome): boolean {
  const size = Math.min(rows.first.length, rows.second.length);
  if (2 * (matches.equal.first.length + matches.matches.filter(isReconciling).length) >= size) return false;
  const amountsOf = (side: Side): bigint[] =>
    rows[side].slice(0, MAX_EXAMINED).map((row) => row[rules.amount] as bigint);
  const first = new Set(amountsOf('first'));
  const second = amountsOf('second');
  const opposite = second.filter((amount) => first.has(-amount)).length;
  const equal = second.filter((amount) => first.has(amount)).length;
  return opposite > 2 * equal && 3 * opposite > Math.min(size, MAX_EXAMINED);
}
