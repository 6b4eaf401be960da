/** The end of the balance proof: it compares a book's total with what the bank's own export says. */

import type { MatchingRules } from '../../../data/matching-rules/rules.js';
import type { ClosingBalance } from '../../../data/matching-rules/statements.js';
import { compareValues } from '../../../data/resolve/field-claims.js';
import { addReconciled } from '../balance-proof.js';
import { rowText } from '../rows.js';
import type { Table } from './store.js';
import type { BookBalance, BookExport, Item } from './types.js';

type Account = Pick<BookBalance, 'account' | 'currency'>;

type Closing = Pick<Stated, 'day'> & Pick<ClosingBalance, 'amount' | 'opening'>;

/** The figures that exports have stated for one account and currency, over all counterparties. */
export interface Stated extends Account {
  /** The total of the last export, if that had all rows. */
  readonly total: bigint | null;
  /** The balance before the book's first row. */
  readonly opening: bigint | null;
  /** The latest closing balance, or null if the account's total has since changed without one. */
  readonly closing: bigint | null;
  /** The date of the latest closing balance, if it had one. */
  readonly day: bigint | null;
  /** The date of the statement from which `opening` comes, if it had one. */
  readonly firstDay: bigint | null;
  /** The total of the rows that only intraday reports have had. No closing balance includes them. */
  readonly provisional: bigint;
  /** The total of the book's other live rows after the last export. */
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
    const expected = closing === null || isFirst ? total : closing - opening! + each.provisional;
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
    readonly hasNewBalance: boolean;
    readonly provisional: readonly Item[];
  },
): void {
  const totalsOf = (rows: readonly Pick<Item, 'values'>[]) =>
    new Map(
      addReconciled(rules, [], { ours: rows.map(({ values }) => values) }).map((each) => [
        keyOf(each),
        each.ours,
      ]),
    );
  const totals = totalsOf(source.rows.filter(({ isCancelled }) => !isCancelled));
  const reported = totalsOf(after.provisional);
  const closings = new Map<string, Account & Closing>();
  for (const { account, currency, amount, day = null, opening, isReport } of source.balances ?? []) {
    if (isReport) continue;
    const name = {
      account: rules.account === null ? null : account,
      currency: rules.currency === null ? null : currency,
    };
    const other = closings.get(keyOf(name));
    // The rules may join several accounts, or give the rows of this one another name.
    const isOwn = !other && (totals.has(keyOf(name)) || opening?.amount === amount);
    const sum = amount + (other?.amount ?? 0n);
    closings.set(keyOf(name), { ...name, day, amount: sum, opening: isOwn ? opening : undefined });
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
      provisional: 0n,
      imported: 0n,
      isFirst: true,
    };
    if (!stated.get(keyOf(blank))) stated.set(keyOf(blank), blank);
  }
  for (const { live: all, unexplained, ...known } of checkBalances(stated, after.balances)) {
    const key = keyOf(known);
    const closing = closings.get(key);
    // A balance without a date, as the operator gives it, is that of all rows.
    const provisional = closing?.day === null ? 0n : (reported.get(key) ?? 0n);
    const live = all - provisional;
    const next = {
      ...known,
      provisional,
      total: after.isComplete ? (totals.get(key) ?? 0n) : null,
      imported: live,
    };
    if (!closing) {
      // A statement of another account must not hide a difference in this one.
      if (live !== known.imported) stated.set(key, { ...next, closing: null, isFirst: false });
      else stated.set(key, next);
      continue;
    }
    const start = startOf(known, closing, live, after);
    const isBalanced = !after.hasNewBalance && known.closing === start.opening! + live;
    // A statement that arrives late fills a gap. Within one day, only the balances show the order.
    const isLate =
      source.kind === 'additions' &&
      closing.day !== null &&
      known.day !== null &&
      (closing.day < known.day || (closing.day === known.day && isBalanced));
    stated.set(key, { ...next, ...start, ...(!isLate && { closing: closing.amount, day: closing.day }) });
  }
}

/** Returns the balance before the book's first row: as its earliest statement gives it, or from its first closing balance. */
function startOf(
  known: Stated,
  { amount, day, opening }: Closing,
  live: bigint,
  { isComplete, hasChanged }: { readonly isComplete: boolean; readonly hasChanged: boolean },
): Pick<Stated, 'opening' | 'firstDay' | 'isFirst'> {
  const isNew = known.opening === null;
  if (opening) {
    const order = compareValues(opening.day, known.firstDay);
    const isBetter =
      known.opening !== amount - live && [amount, known.closing].includes(opening.amount + live);
    const isEarliest = isNew ? known.imported === 0n : order < 0 || (order === 0 && isBetter);
    if (isComplete || isEarliest) return { opening: opening.amount, firstDay: opening.day, isFirst: false };
  }
  // Until the book changes, a first closing balance that was mistyped can be given again.
  if (isNew || (known.isFirst && !hasChanged && day === known.day))
    return { opening: amount - live, firstDay: day, isFirst: true };
  return { opening: known.opening, firstDay: known.firstDay, isFirst: false };
}
