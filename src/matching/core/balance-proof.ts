/**
 * The balance proof of a reconciliation: for each account and currency of a pair, the two parties' balances differ
 * by exactly their open items and the differences that were accepted in matches.
 *
 * A balance here is the total of a party's rows since matching began, without those that it has written off. Add the
 * account's opening balance to compare it with a statement.
 */

import { type MatchingRules, signedAmount } from '../../data/matching-rules/rules.js';
import { compareValues } from '../../data/resolve/field-claims.js';
import type { ReconciledTotal, SharedRow } from './types.js';

/** The proof for one account: `ours − theirs = open.ours − open.theirs + accepted`. */
export interface BalanceProof extends ReconciledTotal {
  readonly open: Pick<ReconciledTotal, 'ours' | 'theirs'>;
  /** Our amounts less theirs in the reconciled rows: the differences that a tolerance or a manual match accepted. */
  readonly accepted: bigint;
}

/** Rows of this bank, rows of its counterparty, and rows that each of them has. */
type RowsByParty = Partial<Record<'ours' | 'theirs' | 'both', readonly SharedRow[]>>;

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
  type Group = {
    readonly total: ReconciledTotal;
    readonly added: [ours: bigint, theirs: bigint, both: bigint];
  };
  const groups = new Map<string | null, Map<string | null, Group>>();
  const create = (total: ReconciledTotal): Group => {
    const group: Group = { total, added: [0n, 0n, 0n] };
    groups.set(total.account, (groups.get(total.account) ?? new Map()).set(total.currency, group));
    return group;
  };
  for (const total of earlier) create(total);
  let group: Group | undefined;
  for (const [party, list = []] of [rows.ours, rows.theirs, rows.both].entries())
    for (let at = 0; at < list.length; at++) {
      const row = list[at]!;
      const account = textOf(row, rules.account);
      const currency = textOf(row, rules.currency);
      if (group?.total.account !== account || group.total.currency !== currency)
        group = groups.get(account)?.get(currency) ?? create({ account, currency, ours: 0n, theirs: 0n });
      group.added[party]! += amountOf(rules, row);
    }
  return [...groups.values()]
    .flatMap((each) => [...each.values()])
    .map(({ total, added: [ours, theirs, both] }) => ({
      ...total,
      ours: total.ours + sign * (ours + both),
      theirs: total.theirs + sign * (theirs + both),
    }))
    .sort((a, b) => compareValues(a.account, b.account) || compareValues(a.currency, b.currency));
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
