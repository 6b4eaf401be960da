/** Guesses at mistakes in the setup of a first run, each of which would leave nearly all rows open. */

import type { MatchingRules } from '../../data/matching-rules/rules.js';
import { fewNames } from '../../report/text/findings.js';
import { isReconciling } from '../core/matcher/candidates.js';
import type { Side } from '../core/rows.js';
import type { PairOutcome } from '../core/types.js';
import type { PartyFindings } from './party-period.js';

/** The number of rows of each side of a pair that are examined. */
const MAX_EXAMINED = 100_000;

/** Yields a sentence for each mistake that the results suggest. */
export function* setupHints(parties: readonly PartyFindings[]): Generator<string> {
  const { rules, members } = parties[0]!;
  const isInverted = (outcome: PairOutcome) => outcome.side === 'first' && hasInvertedSigns(rules, outcome);
  const inverted = parties.find(({ outcomes }) => outcomes.some(isInverted));
  if (inverted)
    yield `Many amounts of ${inverted.book.bank} and ${inverted.outcomes.find(isInverted)!.counterparty} would be equal if one party's signs were inverted. Check "mirror" in the rules, or add "negate": ["${rules.fields[rules.amount]!.name}"] to one dialect.`;
  const strangers = parties.flatMap(({ book }) => {
    const faced = book.balances().map(({ counterparty }) => counterparty);
    return faced.length > 0 && !faced.some((name) => members.includes(name)) ? book.bank : [];
  });
  if (strangers.length > 0)
    yield `No row of ${fewNames(strangers)} names a party as its counterparty. Parties are named after their files, without the extension, and capitals matter.`;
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
