/** The end of the balance proof: it compares a book's total with what the bank's own export says. */

import type { MatchingRules } from '../../../data/schema/matching/rules.js';
import { addReconciled } from '../balance-proof.js';
import { rowText } from '../rows.js';
import type { Table } from './store.js';
import type { BookBalance, BookExport } from './types.js';

type Account = Pick<BookBalance, 'account' | 'currency'>;

type Closing = Pick<Stated, 'day'> & { readonly amount: bigint };

/** The figures that exports have stated for one account and currency, over all counterparties. */
export interface Stated extends Account {
  /** The total of the last export, if that had all rows. */
  readonly total: bigint | null;
  /** The balance before the book's first row. It is the first closing balance, less the book's total at the time. */
  readonly opening: bigint | null;
  /** The latest closing balance, or null if the account's total has since changed without one. */
  readonly closing: bigint | null;
  /** The date of the latest closing balance, if it had one. */
  readonly day: bigint | null;
  /** The date of the closing balance from which `opening` comes, if it had one. */
  readonly firstDay: bigint | null;
  /** The total of the book's live rows after the last export. */
  readonly imported: bigint;
  /** Whether `opening` comes from this very closing balance, which therefore checks nothing. */
  readonly isFirst: boolean;
}

/** The check of one account and currency. */
export interface BalanceCheck extends Stated {
  /** The total of the book's live rows. */
  readonly live: bigint;
  /** The amount by which the export's figure exceeds the book's, or null if the book is unchecked. */
  readonly unexplained: bigint | null;
}

const keyOf = ({ account, currency }: Account): string => rowText([account, currency]);

/** Returns the check of each account that the book has, or that an export has stated. */
export function checkBalances(stated: Table<Stated>, balances: readonly BookBalance[]): BalanceCheck[] {
  const totals = new Map<string, bigint>();
  for (const each of balances)
    totals.set(keyOf(each), (totals.get(keyOf(each)) ?? 0n) + each.book - each.outdated);
  return [...stated.values()].map((each) => {
    const { total, opening, closing, isFirst } = each;
    const live = totals.get(keyOf(each)) ?? 0n;
    const expected = closing === null || isFirst ? total : closing - opening!;
    return { ...each, live, unexplained: expected === null ? null : expected - live };
  });
}

/** Records what an export states, once the book has taken it in. */
export function recordStated(
  rules: MatchingRules,
  stated: Table<Stated>,
  source: BookExport,
  after: {
    readonly balances: readonly BookBalance[];
    readonly isComplete: boolean;
    readonly hasChanged: boolean;
  },
): void {
  const ours = source.rows.filter(({ isCancelled }) => !isCancelled).map(({ values }) => values);
  const totals = new Map(addReconciled(rules, [], { ours }).map((each) => [keyOf(each), each.ours]));
  const closings = new Map<string, Account & Closing>();
  for (const { account, currency, amount, day = null } of source.balances ?? []) {
    const name = {
      account: rules.account === null ? null : account,
      currency: rules.currency === null ? null : currency,
    };
    closings.set(keyOf(name), { ...name, day, amount: amount + (closings.get(keyOf(name))?.amount ?? 0n) });
  }
  for (const { account, currency } of [...after.balances, ...closings.values()]) {
    const blank = {
      account,
      currency,
      total: null,
      opening: null,
      closing: null,
      day: null,
      firstDay: null,
      imported: 0n,
      isFirst: true,
    };
    if (!stated.get(keyOf(blank))) stated.set(keyOf(blank), blank);
  }
  for (const { live, unexplained, ...known } of checkBalances(stated, after.balances)) {
    const key = keyOf(known);
    const closing = closings.get(key);
    const next = { ...known, total: after.isComplete ? (totals.get(key) ?? 0n) : null, imported: live };
    if (!closing) {
      // A statement of another account must not hide a difference in this one.
      if (live !== known.imported) stated.set(key, { ...next, closing: null, isFirst: false });
      else stated.set(key, next);
    } else if (source.kind === 'additions' && isEarlier(closing, known)) {
      // A statement that arrives late fills a gap before the latest balance. Before the first, the opening balance had it.
      const moved = isEarlier(closing, { day: known.firstDay }) ? live - known.imported : 0n;
      stated.set(key, { ...next, opening: known.opening! - moved });
    } else {
      // Until the book changes, a first closing balance that was mistyped can be given again.
      const isFirst =
        known.opening === null || (known.isFirst && !after.hasChanged && !isEarlier(known, closing));
      const start = isFirst && { opening: closing.amount - live, firstDay: closing.day };
      stated.set(key, { ...next, ...start, closing: closing.amount, day: closing.day, isFirst });
    }
  }
}

const isEarlier = (a: Pick<Stated, 'day'>, b: Pick<Stated, 'day'>): boolean =>
  a.day !== null && b.day !== null && a.day < b.day;
