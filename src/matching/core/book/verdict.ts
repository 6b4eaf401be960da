/**
 * The verdict on a book: the one value that the exit code, the JSON, the terminal and each page show. It is the worst
 * verdict among the reasons that are found here, and `reconciled` only if there is no reason at all.
 */

import { abs } from '../../../data/schema/integer.js';
import { addReconciled, counterpartySign } from '../balance-proof.js';
import { append, rowText } from '../rows.js';
import type { Account } from '../types.js';
import type { Book } from './book.js';
import type { BalanceCheck } from './checks.js';
import { notifiedOf } from './import.js';
import type { Item } from './types.js';

/**
 * The state of a bank's book after a period of bilateral matching. The first value that applies holds.
 *
 * - `does-not-balance`: the rows do not add up to a stated balance.
 * - `has-breaks`: a row is open, a withdrawal waits, or a statement is known to be missing.
 * - `not-checked`: nothing is known to be wrong, but some rows were not compared, or may be missing unnoticed.
 * - `reconciled`: every row is matched, offset or written off, and every account is known to be complete.
 * @category Matching rows
 * @experimental
 */
export type MatchVerdict = 'does-not-balance' | 'has-breaks' | 'not-checked' | 'reconciled';

/** All verdicts, the worst first. */
export const VERDICTS = ['does-not-balance', 'has-breaks', 'not-checked', 'reconciled'] as const;

/** The verdict that follows from each kind of reason. */
export const VERDICT_OF = {
  /** An account's rows miss its closing balance by `amount`. */
  unexplained: 'does-not-balance',
  /** Two parties' closing balances differ by `amount` more than their rows explain. */
  'balances-differ': 'does-not-balance',
  /** The book has `count` breaks among the open rows that were compared. */
  breaks: 'has-breaks',
  /** `count` matches wait for their withdrawal. */
  withdrawals: 'has-breaks',
  /** Statements of an account are missing, and their entries add up to `amount`. */
  gap: 'has-breaks',
  /** An open row of `amount` brings the party's opening balance to that of its counterparty. */
  'opening-row': 'has-breaks',
  /** No result with `counterparty` covers all rows that face it. */
  unconfirmed: 'not-checked',
  /** `count` rows face no member, so they were compared with nothing. */
  outside: 'not-checked',
  /** `count` rows of the export could not be read. */
  skipped: 'not-checked',
  /** A file without booked balances had entries that no statement has had so far. */
  notified: 'not-checked',
  /** Neither a full export nor a balance shows that an account has all its rows. */
  unchecked: 'not-checked',
  /** The book has never had a row or a balance. */
  empty: 'not-checked',
} as const satisfies Record<string, MatchVerdict>;

/** A fact about the book of `party` that keeps a verdict from being `reconciled`. */
export interface VerdictReason extends Partial<Account> {
  readonly kind: keyof typeof VERDICT_OF;
  readonly party: string;
  readonly counterparty?: string;
  /** The amount, or null if it would show a counterparty's business with others. */
  readonly amount?: bigint | null;
  readonly count?: number;
}

/** The check of an account in one currency, with its book, the parties that its rows face, and the amount of each gap. */
export interface CheckedAccount extends BalanceCheck {
  readonly book: Book;
  readonly faced: readonly string[];
  readonly gaps: readonly bigint[];
}

/** The facts of a period that a book does not hold. */
export interface VerdictScope {
  /** The names of all members, with this party. */
  readonly members: readonly string[];
  /** The members with which a result reflects the latest export. */
  readonly confirmed: readonly string[];
  /** The number of rows of that export that could not be read. */
  readonly skipped?: number;
  /** The {@link checkedAccounts} of all parties, if one process holds their books. Nodes exchange no such balances. */
  readonly accounts?: readonly CheckedAccount[];
}

/** Returns the verdict that follows from some reasons, and those reasons with the worst first. */
export function weighReasons(found: readonly VerdictReason[]) {
  const reasons = VERDICTS.flatMap((verdict) => found.filter(({ kind }) => VERDICT_OF[kind] === verdict));
  return { verdict: (reasons[0] ? VERDICT_OF[reasons[0].kind] : 'reconciled') as MatchVerdict, reasons };
}

const keyOf = (party: string, { account, currency }: Account): string => rowText([party, account, currency]);
const isSame = (a: Account, b: Account): boolean => a.account === b.account && a.currency === b.currency;
const facesOne = ({ faced }: CheckedAccount): boolean => faced.length === 1;

/** Returns a book's accounts. One without rows faces all other members. */
export function checkedAccounts(book: Book, members: readonly string[]): CheckedAccount[] {
  const faced = new Map<string, string[]>();
  for (const each of book.balances()) append(faced, keyOf(book.bank, each), each.counterparty);
  const others = members.filter((member) => member !== book.bank);
  const allGaps = book.gaps();
  return book.checks().map((check) => {
    const gaps = allGaps.filter((gap) => isSame(gap, check)).map(({ amount }) => amount);
    return { ...check, book, gaps, faced: faced.get(keyOf(book.bank, check)) ?? others };
  });
}

/** Returns the verdict on a book after a period, with its reasons. */
export function judgeBook(book: Book, scope: VerdictScope) {
  const { members, confirmed, skipped = 0, accounts = checkedAccounts(book, members) } = scope;
  const party = book.bank;
  const breaks = book.breaks(members);
  const checks = accounts.filter((each) => each.book === book);
  const facing = accounts.filter((each) => each.book !== book && each.faced.includes(party));
  const reasons: VerdictReason[] = checks.length === 0 ? [{ kind: 'empty', party }] : [];

  // A row that was never compared is among the breaks, but is not known to be wrong.
  const waiting = breaks.filter(({ kind }) => kind === 'unconfirmed');
  const outside = breaks.filter(({ kind }) => kind === 'outside').length;
  const withdrawals = breaks.filter(({ match }) => match).length;
  const open = breaks.length - waiting.length - outside - withdrawals;
  const counts = { breaks: open, withdrawals, outside, skipped };
  for (const kind of ['breaks', 'withdrawals', 'outside', 'skipped'] as const)
    if (counts[kind] > 0) reasons.push({ kind, party, count: counts[kind] });
  const silent = members.filter((member) => member !== party && !confirmed.includes(member));
  const unconfirmed = new Set([...silent, ...waiting.map(({ counterparty }) => counterparty)]);
  for (const counterparty of unconfirmed) reasons.push({ kind: 'unconfirmed', party, counterparty });

  // A balance covers all rows of its account, so only an account that faces one party can be compared with that party's.
  const theirs = new Map(facing.filter(facesOne).map((each) => [keyOf(each.book.bank, each), each]));
  const compared = new Set<CheckedAccount | undefined>();
  const closings = checks.filter(facesOne).flatMap((ours) => {
    const other = theirs.get(keyOf(ours.faced[0]!, ours));
    const closing = unconfirmed.has(ours.faced[0]!) ? null : compareClosings(ours, other, reasons);
    if (closing && closing.unexplained !== null) compared.add(ours).add(other);
    return closing ?? [];
  });

  // Rows that match prove nothing if the counterparty's book lacks some, so its accounts count like our own.
  for (const each of [...checks, ...facing]) {
    const { account, currency, closing, unexplained } = each;
    const name = { party: each.book.bank, account, currency };
    const shown = (amount: bigint) => (each.book === book || facesOne(each) ? amount : null);
    if (unexplained) reasons.push({ kind: 'unexplained', ...name, amount: shown(unexplained) });
    for (const gap of each.gaps) reasons.push({ kind: 'gap', ...name, amount: shown(gap) });
    // A first closing balance checks nothing in its own book, but it does against the counterparty's.
    const isChecked = unexplained !== null || (closing !== null && compared.has(each));
    if (!isChecked) reasons.push({ kind: 'unchecked', ...name });
  }
  for (const { bank, store } of new Set([book, ...facing.map((each) => each.book)]))
    if ([...notifiedOf(store).values()].length > 0) reasons.push({ kind: 'notified', party: bank });
  return { ...weighReasons(reasons), breaks, checks, closings };
}

/**
 * Compares the balances at which two parties' rows end, with our signs, and adds what it finds to `reasons`. Each book's
 * own check leads from its opening to its closing balance, so what remains to compare is where the two begin. A party
 * without an opening balance is taken to begin where the other does.
 *
 * @returns figures with `ours − theirs = explained + unexplained`, where open rows, write-offs, gaps and accepted
 * differences are explained, and `unexplained` is null unless both have given a balance. `isStated` tells a balance of
 * an export from one that follows from the rows. The result is null if nothing can be said.
 */
function compareClosings(own: CheckedAccount, other: CheckedAccount | undefined, reasons: VerdictReason[]) {
  const { book, account, currency, opening } = own;
  const name = { counterparty: own.faced[0]!, account, currency };
  const sign = counterpartySign(book.rules);
  const theirOpening = other && other.opening !== null ? sign * other.opening : null;
  if (opening === null && theirOpening === null) return null;
  const turnover = ({ live, gaps }: CheckedAccount): bigint => gaps.reduce((sum, gap) => sum + gap, live);
  // Without the counterparty's book, the pair's results give the total of its rows.
  const proofs = other ? null : book.pairWith(name.counterparty).proofs();
  const theirTurnover = other ? sign * turnover(other) : proofs?.find((each) => isSame(each, own))?.theirs;
  if (theirTurnover === undefined) return null;
  // An opening row is part of the opening balance, and not of the difference that the rows explain.
  const carried = other ? openingRow(own, other, reasons) || -sign * openingRow(other, own, reasons) : 0n;
  const ours = (opening ?? theirOpening! - carried) + turnover(own);
  const theirs = (theirOpening ?? opening! + carried) + theirTurnover;
  const explained = turnover(own) - theirTurnover - carried;
  const unexplained = opening === null || theirOpening === null ? null : ours - theirs - explained;
  // Both parties name the pair in the same order, so that a summary of all has the reason once.
  const names = [book.bank, name.counterparty].sort();
  const pair = { party: names[0]!, counterparty: names[1]! };
  if (unexplained) reasons.push({ kind: 'balances-differ', ...name, ...pair, amount: abs(unexplained) });
  const isStated = { ours: own.closing === ours, theirs: other?.closing === sign * theirs };
  return { ...name, ours, theirs, isStated, explained, unexplained };
}

/**
 * Returns the amount of the unmatched row that brings a book's opening balance to the other's, or zero if it has none.
 * Many ledgers begin with such a row. Without an opening balance, only the book's first row can be one. The row stays
 * a break until a person closes it, because a payment may have the same amount.
 */
function openingRow(own: CheckedAccount, other: CheckedAccount, reasons: VerdictReason[]): bigint {
  const { book, account, currency, opening } = own;
  const amount = other.opening === null ? 0n : counterpartySign(book.rules) * other.opening - (opening ?? 0n);
  if (amount === 0n) return 0n;
  const fits = ({ values, order }: Item): boolean =>
    (opening !== null || order === 0) &&
    addReconciled(book.rules, [], { ours: [values] }).some((row) => row.ours === amount && isSame(row, own));
  const { openRows, clearings } = book.pairWith(other.book.bank);
  const writtenOff = [...clearings.values()].flatMap(({ kind, ours }) => (kind === 'writtenOff' ? ours : []));
  if (writtenOff.some(fits)) return amount;
  if (!openRows.some(fits)) return 0n;
  reasons.push({ kind: 'opening-row', party: book.bank, account, currency, amount });
  return amount;
}
