/**
 * The balance proof of a reconciliation: for each account and currency of a pair, the two parties' balances differ
 * by exactly their open items and the differences that were accepted in matches.
 *
 * A balance here is the total of a party's rows since matching began, without those that it has written off. Add the
 * account's opening balance to compare it with a statement.
 */

import { getOrInsert } from '../../data/maps.js';
import { type MatchingRules, signedAmount } from '../../data/matching-rules/rules.js';
import { compareValues } from '../../data/resolve/field-claims.js';
import type { Value } from '../../data/schema/value.js';
import type { ItemBreak } from './book/types.js';
import { toleratedTotals } from './matcher/match-rows.js';
import { valuesOf } from './rows.js';
import type { PairOutcome, ReconciledTotal, SharedRow } from './types.js';

/** The proof for one account: `ours − theirs = open.ours − open.theirs + accepted`. */
export interface BalanceProof extends ReconciledTotal {
  readonly open: Pick<ReconciledTotal, 'ours' | 'theirs'>;
  /** Our amounts less theirs in the reconciled rows: the differences that a tolerance or a manual match accepted. */
  readonly accepted: bigint;
}

/** Rows of this bank, rows of its counterparty, and rows that each of them has. */
type RowsByParty = Partial<Record<'ours' | 'theirs' | 'both', readonly SharedRow[]>>;

/** Returns the amount of a row. A payer's is negative. */
const amountOf = (rules: MatchingRules, row: SharedRow): bigint =>
  signedAmount(rules, row) ?? (row[rules.amount] as bigint);

const textOf = (row: SharedRow, field: number | null): string | null =>
  field === null ? null : `${row[field]}`;

/** Returns the factor that turns one party's total into the signs of the other. */
export const counterpartySign = ({ payer, mirrors, amount }: MatchingRules): bigint =>
  payer || mirrors[amount] ? -1n : 1n;

/** Adds up the amounts of rows. A payer's are negative. */
export const totalOf = (rules: MatchingRules, rows: readonly SharedRow[]): bigint =>
  rows.reduce((sum, row) => sum + amountOf(rules, row), 0n);

/** Returns our amounts less theirs, where a payer's is negative, or null if the currencies differ. */
export function differenceOf(
  rules: MatchingRules,
  paired: Pick<ItemBreak, 'ours' | 'theirs' | 'differences'>,
): bigint | null {
  if (rules.currency !== null && paired.differences.includes(rules.currency)) return null;
  return totalOf(rules, valuesOf(paired.ours)) - totalOf(rules, paired.theirs);
}

/** Returns the sum of the magnitudes of the differences that tolerances accepted in some results, by currency. */
export function toleratedSums(rules: MatchingRules, outcomes: readonly PairOutcome[]): Map<Value, bigint> {
  const sums = new Map<Value, bigint>();
  for (const { rows, matches } of outcomes)
    for (const { currency, total } of toleratedTotals(rules, rows, matches.matches))
      sums.set(currency, (sums.get(currency) ?? 0n) + total);
  return sums;
}

/**
 * Adds rows in this bank's orientation to the totals, or takes them out again if `sign` is −1.
 * @returns the totals, sorted by account and currency
 */
export function addReconciled(
  rules: MatchingRules,
  earlier: readonly ReconciledTotal[],
  rows: RowsByParty,
  sign = 1n,
): ReconciledTotal[] {
  // The length keeps apart an account and a currency that would join to the same text.
  const keyOf = (account: string | null, currency: string | null) =>
    `${account?.length}:${account}${currency}`;
  const totals = new Map(earlier.map((each) => [keyOf(each.account, each.currency), { ...each }]));
  let total: ReturnType<typeof totals.get>;
  for (const party of ['ours', 'theirs', 'both'] as const)
    for (const row of rows[party] ?? []) {
      const account = textOf(row, rules.account);
      const currency = textOf(row, rules.currency);
      if (total?.account !== account || total.currency !== currency)
        total = getOrInsert(totals, keyOf(account, currency), () => ({
          account,
          currency,
          ours: 0n,
          theirs: 0n,
        }));
      const amount = sign * amountOf(rules, row);
      if (party !== 'theirs') total.ours += amount;
      if (party !== 'ours') total.theirs += amount;
    }
  return [...totals.values()].sort(
    (a, b) => compareValues(a.account, b.account) || compareValues(a.currency, b.currency),
  );
}

/** Returns the proof for each account and currency of a pair, sorted by these. */
export function proveBalances(
  rules: MatchingRules,
  reconciled: readonly ReconciledTotal[],
  openRows: RowsByParty,
): BalanceProof[] {
  const zeros = reconciled.map((each) => ({ ...each, ours: 0n, theirs: 0n }));
  const open = addReconciled(rules, zeros, openRows);
  return addReconciled(rules, reconciled, openRows).map((total, at) => {
    const { ours, theirs } = open[at]!;
    return { ...total, open: { ours, theirs }, accepted: total.ours - ours - (total.theirs - theirs) };
  });
}
