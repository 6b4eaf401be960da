/**
 * The balance proof of a reconciliation: for each account and currency of a pair, the two parties' balances differ
 * by exactly their open items and the differences that were accepted in matches.
 *
 * A balance here is the total of a party's rows since matching began, without those that it has written off. Add the
 * account's opening balance to compare it with a statement.
 */

import { compareValues } from '../../data/resolve/field-claims.js';
import { type MatchingRules, signedAmount } from '../../data/schema/matching/rules.js';
import type { ReconciledTotal, SharedRow } from './types.js';

/** The oldest age in days of each band of open items. One more band holds the items that are older still. */
export const AGE_BANDS = [7, 30, 90] as const;

/** One thing for this bank, and one for its counterparty. */
export interface OursAndTheirs<T> {
  readonly ours: T;
  readonly theirs: T;
}

/** A number of rows, and the total of their amounts. */
export interface RowTotal {
  readonly rows: number;
  readonly amount: bigint;
}

/** The proof for one account: `ours − theirs = open.ours.amount − open.theirs.amount + accepted`. */
export interface BalanceProof extends ReconciledTotal {
  readonly open: OursAndTheirs<RowTotal>;
  /** Our amounts less theirs in the reconciled rows: the differences that a tolerance or a manual match accepted. */
  readonly accepted: bigint;
  /** The open items by the age of their value date, as in {@link AGE_BANDS}. Empty if the rules have no date. */
  readonly ages: readonly OursAndTheirs<RowTotal>[];
}

const PARTIES = ['ours', 'theirs'] as const;

const amountOf = (rules: MatchingRules, row: SharedRow): bigint =>
  signedAmount(rules, row) ?? (row[rules.amount] as bigint);

const textOf = (row: SharedRow, field: number | null): string | null =>
  field === null ? null : `${row[field]}`;

/** Adds each row to the group of its account and currency, and returns the groups sorted. Each of `earlier` has one. */
function byAccount<Group extends Pick<ReconciledTotal, 'account' | 'currency'>>(
  rules: MatchingRules,
  earlier: readonly ReconciledTotal[],
  rows: OursAndTheirs<readonly SharedRow[]>,
  {
    create,
    add,
  }: {
    create(total: ReconciledTotal): Group;
    add(group: Group, party: (typeof PARTIES)[number], row: SharedRow): void;
  },
): Group[] {
  const groups = new Map<string | null, Map<string | null, Group>>();
  const groupOf = (total: ReconciledTotal): Group => {
    const group = create(total);
    groups.set(total.account, (groups.get(total.account) ?? new Map()).set(total.currency, group));
    return group;
  };
  for (const total of earlier) groupOf(total);
  for (const party of PARTIES) {
    let group: Group | undefined;
    for (const row of rows[party]) {
      const account = textOf(row, rules.account);
      const currency = textOf(row, rules.currency);
      if (group?.account !== account || group.currency !== currency)
        group = groups.get(account)?.get(currency) ?? groupOf({ account, currency, ours: 0n, theirs: 0n });
      add(group, party, row);
    }
  }
  return [...groups.values()]
    .flatMap((each) => [...each.values()])
    .sort((a, b) => compareValues(a.account, b.account) || compareValues(a.currency, b.currency));
}

/** Counts rows, and adds up their amounts. */
export const totalOf = (rules: MatchingRules, rows: readonly SharedRow[]): RowTotal => ({
  rows: rows.length,
  amount: rows.reduce((sum, row) => sum + amountOf(rules, row), 0n),
});

const totalsOf = (
  rules: MatchingRules,
  rows: OursAndTheirs<readonly SharedRow[]>,
): OursAndTheirs<RowTotal> => ({
  ours: totalOf(rules, rows.ours),
  theirs: totalOf(rules, rows.theirs),
});

/** Adds rows in this bank's orientation to the totals, or takes them out again if `sign` is −1. */
export function addReconciled(
  rules: MatchingRules,
  earlier: readonly ReconciledTotal[],
  rows: OursAndTheirs<readonly SharedRow[]>,
  sign = 1n,
): ReconciledTotal[] {
  return byAccount(rules, earlier, rows, {
    create: (total) => ({ ...total }),
    add(total, party, row) {
      const amount = sign === 1n ? amountOf(rules, row) : -amountOf(rules, row);
      if (party === 'ours') total.ours += amount;
      else total.theirs += amount;
    },
  });
}

/**
 * Returns the proof for each account and currency of a pair, sorted by these.
 * @param today the day, since 1970-01-01, on which ages are taken
 */
export function proveBalances(
  rules: MatchingRules,
  reconciled: readonly ReconciledTotal[],
  openRows: OursAndTheirs<readonly SharedRow[]>,
  today: bigint,
): BalanceProof[] {
  const { date } = rules;
  const bands = date === null ? [] : [...AGE_BANDS.keys(), AGE_BANDS.length];
  const isIn = (band: number) => (row: SharedRow) =>
    AGE_BANDS.filter((days) => today - (row[date!] as bigint) > days).length === band;
  const groups = byAccount(rules, reconciled, openRows, {
    create: (total) => ({ ...total, rows: { ours: [] as SharedRow[], theirs: [] as SharedRow[] } }),
    add: (group, party, row) => group.rows[party].push(row),
  });
  return groups.map(({ rows: { ours, theirs }, ...total }) => {
    const open = totalsOf(rules, { ours, theirs });
    return {
      ...total,
      ours: total.ours + open.ours.amount,
      theirs: total.theirs + open.theirs.amount,
      open,
      accepted: total.ours - total.theirs,
      ages: bands.map((band) =>
        totalsOf(rules, { ours: ours.filter(isIn(band)), theirs: theirs.filter(isIn(band)) }),
      ),
    };
  });
}
