/** The end of the balance proof: it compares a book's total with what the bank's own export says. */

import type { MatchingRules } from '../../../data/matching-rules/rules.js';
import { rowText } from '../rows.js';
import type { Account } from '../types.js';
import { chainsOf, gapsOf } from './statements.js';
import type { BookStore, Table } from './store.js';
import type { BookBalance, BookExport } from './types.js';

/** The source of one account's rows in an export. */
export interface AccountSource {
  /** Each kind recognises a known row in its own way. */
  readonly kind: 'bank statements' | 'rows with ids' | 'rows without ids';
  /** The total of its rows, if they are a table's. */
  readonly total: bigint | null;
}

/** The figures that exports have stated for one account and currency, over all counterparties. */
interface Stated extends Account {
  readonly kind: AccountSource['kind'] | undefined;
  /** The total of the last export, if that was a table with all rows. */
  readonly total: bigint | null;
  /** The balance before the book's first row. */
  readonly opening: bigint | null;
  /** The latest closing balance, or null if the account's total has since changed without one. */
  readonly closing: bigint | null;
  /** The total of the confirmed gaps between its statements. */
  readonly missing: bigint;
  /** The total of the book's live rows after the last export. */
  readonly imported: bigint;
  /** Whether `opening` comes from this very closing balance, which therefore checks nothing. */
  readonly isFirst: boolean;
}

/** The check of one account and currency. */
export interface BalanceCheck extends Omit<Stated, 'kind' | 'imported' | 'isFirst'> {
  /** The total of the book's live rows. */
  readonly live: bigint;
  /** The amount by which the export's figure exceeds the book's and its gaps, or null if the book is unchecked. */
  readonly unexplained: bigint | null;
}

const NOTHING_STATED = { opening: null, closing: null, imported: 0n, isFirst: true };

/** Returns the table of what exports have stated, by {@link accountKey}. */
export const statedOf = (store: BookStore): Table<Stated> => store.table('stated');

/** Returns the book's account for that of a statement. The rules may join several in one. */
export const accountOf = (rules: MatchingRules, { account, currency }: Account): Account => ({
  account: rules.account === null ? null : account,
  currency: rules.currency === null ? null : currency,
});

export const accountKey = (rules: MatchingRules, each: Account): string =>
  rowText(Object.values(accountOf(rules, each)));

/** Adds up an amount for each account. */
function totalsOf<T extends Account>(
  rules: MatchingRules,
  list: readonly T[],
  amountOf: (each: T) => bigint,
) {
  const totals = new Map<string, bigint>();
  for (const each of list)
    totals.set(accountKey(rules, each), (totals.get(accountKey(rules, each)) ?? 0n) + amountOf(each));
  return totals;
}

const liveTotal = ({ book, outdated }: BookBalance): bigint => book - outdated;

/** Returns the check of each account that the book has, or that an export has stated. */
export function checkBalances(
  rules: MatchingRules,
  store: BookStore,
  balances: readonly BookBalance[],
): BalanceCheck[] {
  const totals = totalsOf(rules, balances, liveTotal);
  return [...statedOf(store).values()].map(({ kind, imported, isFirst, ...each }) => {
    const { total, opening, closing, missing } = each;
    const live = totals.get(accountKey(rules, each)) ?? 0n;
    const expected = closing === null || isFirst ? total : closing - opening! - missing;
    return { ...each, live, unexplained: expected === null ? null : expected - live };
  });
}

/** Records what an export states, once the book has taken it in. */
export function recordStated(
  rules: MatchingRules,
  store: BookStore,
  source: BookExport,
  sources: ReadonlyMap<string, AccountSource>,
  balances: readonly BookBalance[],
): void {
  const stated = statedOf(store);
  const isFull = source.kind === 'full';
  const given = totalsOf(rules, source.balances ?? [], ({ amount }) => amount);
  const live = totalsOf(rules, balances, liveTotal);
  const chains = [...chainsOf(store).values()];
  const firsts = chains.map((links) => links[0]!);
  const openings = totalsOf(rules, firsts, ({ opening }) => opening);
  const lasts = chains.map((links) => links.at(-1)!);
  const closings = totalsOf(rules, lasts, ({ closing }) => closing);
  const gaps = totalsOf(rules, chains.flatMap(gapsOf), ({ amount }) => amount);
  const filtered = new Set(chains.flat().flatMap((link) => (link.isFiltered ? accountKey(rules, link) : [])));
  const named = [...stated.values(), ...balances, ...firsts];
  for (const [key, name] of new Map(named.map((each) => [accountKey(rules, each), accountOf(rules, each)]))) {
    const stored = stated.get(key);
    // The balances of statements last only as long as their chain.
    const known = stored && stored.kind !== 'bank statements' ? stored : NOTHING_STATED;
    const imported = live.get(key) ?? 0n;
    const isUnchanged = imported === known.imported;
    const last = closings.get(key) ?? (isUnchanged ? known.closing : null);
    // The first closing balance sets the opening one. Until the book changes, a mistyped one can be given again.
    const isFirst = !openings.has(key) && (known.opening === null || (known.isFirst && isUnchanged));
    const { kind, total } = sources.get(key) ?? { kind: isFull ? undefined : stored?.kind, total: 0n };
    stated.set(key, {
      ...name,
      kind,
      total: isFull && !source.statements ? total : null,
      opening: isFirst && given.has(key) ? given.get(key)! - imported : (openings.get(key) ?? known.opening),
      closing: given.get(key) ?? (filtered.has(key) ? null : last),
      missing: gaps.get(key) ?? 0n,
      imported,
      isFirst,
    });
    // Nothing would ever check an account that a full export has left without rows and balances.
    if (!kind && imported === 0n && !given.has(key)) stated.delete(key);
  }
}
