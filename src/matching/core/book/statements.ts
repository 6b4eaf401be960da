/**
 * The chain of bank statements of each account. Each statement must open with the balance at which the one before closed.
 * Where the bank numbers them, it must have the next number or that of the next day, unless a person confirms it. A statement is
 * identified by its account, period and number, because balances alone do not tell the days of a swept account apart.
 *
 * A new statement is inserted, or takes the place of known ones. If it has all their entries, it repeats or extends them.
 * Otherwise it replaces them, which a person must confirm, as they must confirm a new gap. A statement that overlaps others in
 * any other way is refused. Gaps are not stored: they are the places where the chain does not join.
 */

import { groupBy } from '../../../data/maps.js';
import type { BankStatementHead } from '../../../data/matching-rules/statements.js';
import { formatDay } from '../../../data/schema/date.js';
import { append, rowText } from '../rows.js';
import type { BookRow } from '../types.js';
import type { BookStore, Table } from './store.js';
import { type BookExport, bookError, type UnnamedRow } from './types.js';

/** A statement in a chain. */
export interface Link extends BankStatementHead {
  /** The numbers of the statement and of those whose place it has taken. */
  readonly numbers: readonly number[];
  /** The id of its first entry, under which the ids of all are stored. An idle statement has none. */
  readonly key: string | undefined;
  /** Whether it has replaced another version. That version, if it came again, could look like an extension. */
  readonly isCorrected: boolean;
}

/** An entry of a statement. Entries are equal if they have the same content, which is all that a counterparty sees. */
export type Entry = UnnamedRow & { readonly content: string };

/** Hands out the ids of known rows to equal entries, each once. Such an id is the row's content, `#` and a number. */
export class SpareIds {
  readonly left = new Set<string>();
  readonly #lists = new Map<string, string[]>();

  /** @param rows the known rows, oldest first, with their values if local fields are to tell equal ones apart */
  constructor(rows: readonly (Pick<BookRow, 'id'> & Partial<BookRow>)[]) {
    for (const { id, values } of rows.toReversed()) {
      const content = id.slice(0, id.lastIndexOf('#'));
      this.left.add(id);
      append(this.#lists, content, id);
      if (values) append(this.#lists, content + rowText(values), id);
    }
  }

  /** Returns an id for each entry while they last. Entries with a known row's local fields, such as its text, come first. */
  take(entries: readonly Entry[]): (string | undefined)[] {
    const exact = entries.map(
      ({ content, values }) => this.#lists.has(content) && this.#pop(content + rowText(values)),
    );
    return exact.map((id, at) => id || this.#pop(entries[at]!.content));
  }

  #pop(key: string): string | undefined {
    const ids = this.#lists.get(key) ?? [];
    for (let id = ids.pop(); id; id = ids.pop()) if (this.left.delete(id)) return id;
    return undefined;
  }
}

/** The limit on the statements of one account in one export. The time to place them grows with its square. */
const MAX_STATEMENTS = 10_000;

const AFTER_GAP =
  'does not open at the last closing balance, so read any missing statement first, or the gap becomes a break';

const nameOf = ({ number, day, isReport }: BankStatementHead): string =>
  `${isReport ? 'the report' : number > 0 ? `statement ${number}` : 'the statement'} of ${formatDay(day)}`;

/** Returns whether a new statement has the day of a known one that is no report, and no number tells them apart. */
const isNamesake = (link: Link, { day, number, format }: BankStatementHead): boolean =>
  link.day === day &&
  !link.isReport &&
  (!number || !link.number || link.format !== format || link.numbers.includes(number));

/** The remainder of a Monday's day number, divided by seven. */
const MONDAY = 4n;

/**
 * Returns whether no number is missing between two statements. Numbers may restart at 1, or always be the same. Up to the
 * next weekday they may also count the days, alone or followed by a run number of two digits.
 */
function isConsecutive(before: Link, { numbers, day }: Link): boolean {
  const days = Number(day - before.day);
  const isNextDay = days <= (day % 7n === MONDAY ? 3 : 1);
  return before.numbers.some((last) => {
    const byDay = isNextDay ? [last + days, last - (last % 100) + 100 * days + 1] : [];
    return numbers.some((next) => [1, last, last + 1, ...byDay].includes(next));
  });
}

/** Returns the statements whose numbers jump although the balances join. Only a person knows whether one is missing. */
function jumpsOf(links: readonly Link[]): Link[] {
  let numbered: Link | undefined;
  return links.filter((link, at) => {
    const last = numbered;
    // A report does not stand in for the numbered statement of its day.
    if (!link.isReport || link.numbers[0]) numbered = link;
    const isJoined = links[at - 1]?.closing === link.opening;
    return isJoined && last?.numbers[0] && link.numbers[0] && !isConsecutive(last, link);
  });
}

/** Returns the statements that do not open at the balance of the one before, each with the missing amount. */
export const gapsOf = (links: readonly Link[]) =>
  links.slice(1).flatMap((link, at) => {
    const amount = link.opening - links[at]!.closing;
    return amount === 0n ? [] : { ...link, amount };
  });

/** Returns the table of the chains, by account and currency. */
export const chainsOf = (store: BookStore): Table<readonly Link[]> => store.table('statements');

/** Returns the table of the ids of each statement's entries. */
export const entriesOf = (store: BookStore): Table<readonly string[]> => store.table('entries');

/** The effect of an export's statements on the chains. It changes nothing in the store before {@link commit}. */
export class ChainChanges {
  /** The reasons why a person must confirm the export. */
  readonly doubts: string[] = [];
  readonly #chains = new Map<string, Link[]>();
  /** The ids of the entries of each changed statement. They are stored apart from the chains, which every export reads. */
  readonly #entries = new Map<string, readonly string[]>();

  /**
   * @param rows receives the entries by id, with null for those that a replacement no longer has
   * @param knownRow returns the book's live row with an id
   * @param identify returns an id for each entry that no statement of the chain has
   */
  constructor(
    private readonly store: BookStore,
    private readonly source: BookExport,
    private readonly rows: Map<string, UnnamedRow | null>,
    private readonly knownRow: (id: string) => BookRow | undefined,
    private readonly identify: (entries: readonly Entry[]) => string[],
  ) {}

  /**
   * Places the statements in their chains, which a full export begins anew.
   * @throws `BOOK_INVALID`
   */
  add(statements: ReadonlyMap<BankStatementHead, readonly Entry[]>): void {
    const byAccount = groupBy(statements.keys(), (each) => rowText([each.account, each.currency]));
    for (const [key, heads] of byAccount) {
      if (heads.length > MAX_STATEMENTS)
        bookError(`an account has more than ${MAX_STATEMENTS} statements: export fewer days at a time`);
      const stored = chainsOf(this.store).get(key) ?? [];
      const links = this.source.kind === 'full' ? [] : [...stored];
      for (const head of heads.sort((a, b) => Number(a.day - b.day) || a.number - b.number))
        this.#place(links, head, statements.get(head)!);
      this.#chains.set(key, links);
      const doubtNew = (find: typeof jumpsOf, problem: string): void => {
        const found = find(links).reverse();
        // A late statement may narrow a gap or a jump freely.
        if (found.length > find(stored).length)
          for (const link of found) this.doubts.push(`${nameOf(link)} ${problem}`);
      };
      doubtNew(jumpsOf, 'does not follow the number of the one before, so check that none is missing');
      // A gap is a break either way, so the first file of an account needs no confirmation for it.
      if (stored.length > 0) doubtNew(gapsOf, AFTER_GAP);
    }
  }

  commit(): void {
    if (this.source.kind === 'full') for (const tableOf of [chainsOf, entriesOf]) tableOf(this.store).clear();
    for (const [key, links] of this.#chains) chainsOf(this.store).set(key, links);
    for (const [key, ids] of this.#entries) entriesOf(this.store).set(key, ids);
  }

  #idsOf(links: readonly Link[]): string[] {
    return links.flatMap(({ key }) =>
      key ? (this.#entries.get(key) ?? entriesOf(this.store).get(key)!) : [],
    );
  }

  /** Pairs entries with the equal ones of known statements. Returns their ids, and the entries and ids that are left. */
  #compare(entries: readonly Entry[], links: readonly Link[], rowOf = (id: string) => ({ id })) {
    const spare = new SpareIds(this.#idsOf(links).map(rowOf));
    const ids = spare.take(entries);
    return { ids, added: entries.filter((_, at) => !ids[at]), dropped: [...spare.left] };
  }

  /** Returns the known statements of which a new one is a version. `near` has those whose periods overlap its own. */
  #versionsOf(links: Link[], near: Link[], head: BankStatementHead, entries: readonly Entry[]): Link[] {
    const { day, number, opening, isReport } = head;
    const hasAll = (...others: Link[]): boolean => this.#compare(entries, others).dropped.length === 0;
    const ofDay = near.filter((each) => each.day === day);
    const named = ofDay.filter((each) => isNamesake(each, head));
    const isNext =
      named.length === 0 &&
      ofDay.some((each) => each.closing === opening && each.numbers.includes(number - 1));
    const alike = ofDay.filter((each) => each.opening === opening && (each.isReport || !isNext));
    // Banks that write the same number on all statements may send several a day, each opening where the last closed.
    const hasNewOpening = (link: Link): boolean =>
      number > 1 || ofDay.at(-1)!.closing !== opening || links[links.indexOf(link) - 1]?.closing === opening;
    const extended = near.filter((each) => each.opening === opening && each.key && hasAll(each));
    const reissued = named.filter((each) => each.firstDay >= head.firstDay && hasNewOpening(each));
    // The strongest evidence comes first: the same entries, all entries, the same opening balance, the same day.
    const first =
      alike.find((each) => hasAll(each) && this.#idsOf([each]).length === entries.length) ??
      extended.find((each) => each.day < day || alike.includes(each)) ??
      alike.findLast((each) => named.includes(each)) ??
      alike[0] ??
      (isReport ? undefined : (ofDay.find((each) => each.isReport) ?? reissued.at(-1)));
    if (!first) return [];
    // One statement may stand for several.
    const versions = [first];
    for (const next of links.slice(links.indexOf(first) + 1)) {
      const isCovered = first.day < day || (first.isReport && next.isReport);
      if (next.day > day || !(isCovered || (next.key && hasAll(...versions, next)))) break;
      versions.push(next);
    }
    return versions;
  }

  /** Puts a statement into its chain, or refuses it. */
  #place(links: Link[], head: BankStatementHead, entries: readonly Entry[]): void {
    const { day, number, opening } = head;
    const near = links.filter((each) => each.day >= head.firstDay && each.firstDay <= day);
    const versions = this.#versionsOf(links, near, head, entries);
    const [first] = versions;
    const isBefore = (link: Link) =>
      link.day < day || (link.day === day && (!number || link.number <= number));
    const at = first ? links.indexOf(first) : links.findLastIndex(isBefore) + 1;
    const isJoined = at > 0 ? links[at - 1]!.closing === opening : links[0]?.opening === head.closing;
    // A report that later ones have overtaken says nothing new. One that continues another may hold a double debit.
    const mayBeOvertaken = first || (entries.length > 0 && !(isJoined && links[at - 1]?.isReport));
    if (head.isReport && mayBeOvertaken && this.#compare(entries, near).added.length === 0) return;

    const rowOf = (id: string) => ({ ...(this.rows.get(id) ?? this.knownRow(id)), id });
    const { ids, added, dropped } = this.#compare(entries, versions, rowOf);
    const name = `${nameOf(head)} in line ${head.line}`;
    for (const other of near.filter((each) => !versions.includes(each))) {
      // Equal entries are separate bookings if the balances lead from one statement to another of a different name.
      const isApart = first ? first.opening === opening : isJoined && !isNamesake(other, head);
      const isProven = isApart && other.opening !== opening;
      const mayRepeat = !isProven && this.#compare(added, [other]).added.length < added.length;
      const isStale = other.day > day || (head.isReport && !isJoined && other.day === day && !other.isReport);
      if (mayRepeat && isJoined && (other.day === day || (other.day < day && !first)))
        this.doubts.push(`${name} repeats entries of ${nameOf(other)}, and they would count twice`);
      else if (mayRepeat || (isStale && !first))
        bookError(
          `${name} overlaps ${nameOf(other)}, but neither repeats nor extends it: leave it out, or read the right statements once as a full export`,
        );
    }
    const wasCorrected = versions.some(({ isCorrected }) => isCorrected);
    // A report that adds to the statement of its day may be older, and have an entry that the bank has taken back.
    const isContradicted =
      first?.isReport === false && (first.opening !== opening || (head.isReport && first.day === day));
    const isReplacement = dropped.length > 0 || isContradicted || (wasCorrected && added.length > 0);
    if (isReplacement)
      this.doubts.push(
        `${name} replaces ${nameOf(first!)}, which cancels ${dropped.length} and adds ${added.length} of its entries`,
      );

    const newIds = this.identify(added).reverse();
    const ownIds = ids.map((id) => id ?? newIds.pop()!);
    for (const [i, id] of ownIds.entries()) this.rows.set(id, entries[i]!);
    for (const id of dropped) this.rows.set(id, null);
    for (const { key } of versions) if (key) this.#entries.set(key, []);
    const [key] = ownIds;
    if (key) this.#entries.set(key, ownIds);
    const numbers = [...new Set([number, ...versions.flatMap((each) => each.numbers)])].filter(Boolean);
    const { format } = versions.find((each) => each.numbers.length > 0) ?? head;
    const isCorrected = isReplacement || wasCorrected;
    links.splice(at, versions.length, { ...head, numbers, format, key, isCorrected });
  }
}
