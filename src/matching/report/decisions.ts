/** Shows, finds and checks the rows on which a person decides, both in the break ledger and on the review page. */

import type { MatchingRules } from '../../data/matching-rules/rules.js';
import { totalOf } from '../core/balance-proof.js';
import type { Clearing, RowsOfPair, StandingMatch } from '../core/book/types.js';
import { rowText, valuesOf } from '../core/rows.js';
import type { SharedRow } from '../core/types.js';
import { maskedAmount, maskedCell } from './party-period.js';

/** Anything that closes rows, and that a person can undo. */
export type Closing = StandingMatch | Clearing;

/** Returns the values of both banks' rows. */
export const allRows = (rows: RowsOfPair | Clearing): SharedRow[] =>
  valuesOf(rows.ours).concat('theirs' in rows ? rows.theirs : []);

/** Returns whether a row shows a text, in either case. It searches the masked values, so it confirms no guess. */
export function showsText(rules: MatchingRules, rows: readonly SharedRow[], text: string): boolean {
  const wanted = text.toLowerCase();
  return (
    wanted === '' ||
    rows.some((row) => row.some((_, field) => maskedCell(rules, row, field).toLowerCase().includes(wanted)))
  );
}

/** Within a day, clearings come before the matches, which are many more. */
const periodOf = (closing: Closing): number =>
  'period' in closing ? closing.period : Number.MAX_SAFE_INTEGER;
const newestFirst = (a: Closing, b: Closing): number => b.day - a.day || periodOf(b) - periodOf(a);

/** Returns the newest closings that show a text, and how many there are in all. It holds at most twice the limit. */
export function searchClosings(
  rules: MatchingRules,
  lists: readonly Iterable<Closing>[],
  text: string,
  limit: number,
): { found: Closing[]; total: number } {
  const found: Closing[] = [];
  let total = 0;
  for (const list of lists)
    for (const closing of list) {
      if (!showsText(rules, allRows(closing), text)) continue;
      total++;
      found.push(closing);
      if (found.length >= 2 * limit) found.sort(newestFirst).splice(limit);
    }
  return { found: found.sort(newestFirst).slice(0, limit), total };
}

/** Returns a text for the counterparty, account and currency of some rows, or null if they have several. */
export function matchGroup({ account, currency }: MatchingRules, rows: RowsOfPair): string | null {
  const groups = allRows(rows).map((row) =>
    rowText([rows.counterparty, row[account ?? -1] ?? null, row[currency ?? -1] ?? null]),
  );
  return new Set(groups).size === 1 ? groups[0]! : null;
}

/** Returns the reason why open rows cannot be matched by hand, or null if they can. It quotes no value. */
export function obstacleToMatch(rules: MatchingRules, rows: RowsOfPair): string | null {
  if (rows.ours.length === 0 || rows.theirs.length === 0)
    return 'a match needs at least one row of each bank';
  return matchGroup(rules, rows) === null ? 'the rows of a match must have one account and currency' : null;
}

/** Describes the total amount of each bank's rows, and their difference. */
export function totalsText(rules: MatchingRules, rows: RowsOfPair, names = ['ours', 'theirs']): string {
  const own = totalOf(rules, valuesOf(rows.ours));
  const other = totalOf(rules, rows.theirs);
  const currency = allRows(rows)[0]?.[rules.currency ?? -1] ?? null;
  const shown = (amount: bigint) => maskedAmount(rules, amount, currency);
  return `${names[0]} ${shown(own)}, ${names[1]} ${shown(other)}, difference ${shown(own - other)}`;
}
