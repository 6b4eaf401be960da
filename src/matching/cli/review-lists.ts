/** The lists of the review page. Both books are at hand, so they show each party's rows with its local fields. */

import { type MatchingRules, mirrorRow } from '../../data/matching-rules/rules.js';
import { compareValues } from '../../data/resolve/field-claims.js';
import { formatDay } from '../../data/schema/date.js';
import type { Book } from '../core/book/book.js';
import type { PairBook } from '../core/book/pair-book.js';
import type { Approval, Item, RowsOfPair } from '../core/book/types.js';
import { append, rowText, sharedRow } from '../core/rows.js';
import type { BookRow, SharedRow } from '../core/types.js';
import { approvalOf } from '../node/period-breaks.js';
import { allRows, type Closing, obstacleToMatch, searchClosings, showsText } from '../report/decisions.js';
import { REASONS } from '../report/party-page.js';
import type { Decision, Entry, ListName } from '../report/review-page.js';

/** An entry, with the approvals that each of its decisions stands for, and the book that takes each. */
export interface DecidableEntry extends Entry {
  approvals(decision: Decision, newId: () => string): [Book, Approval][];
}

/** The lists of one pair between two decisions. */
export class ReviewLists {
  readonly #rules: MatchingRules;
  readonly #ours: PairBook;
  readonly #theirs: PairBook;
  /** The open rows of both books, by the ids of their entries. */
  readonly #open = new Map<string, { readonly book: Book; readonly item: Item }>();
  readonly #lists: Record<Exclude<ListName, 'closed'>, DecidableEntry[]>;

  constructor(
    private readonly left: Book,
    private readonly right: Book,
  ) {
    this.#rules = left.rules;
    this.#ours = left.pairWith(right.bank);
    this.#theirs = right.pairWith(left.bank);
    for (const item of this.#ours.open.values()) this.#open.set(`left-${item.order}`, { book: left, item });
    for (const item of this.#theirs.open.values())
      this.#open.set(`right-${item.order}`, { book: right, item });
    const paired = this.#ours.breaks(true).filter(({ kind }) => kind === 'with-differences');
    // Equal amounts come next to each other.
    const amountOf = (entry: Entry) => allRows(entry)[0]![this.#rules.amount]!;
    this.#lists = {
      proposals: this.#pairings(
        this.#ours.proposals(),
        ['confirm', 'reject'],
        ({ reason, pass }) => `Proposed${this.#byPass(pass)}: ${REASONS[reason]}`,
      ),
      differences: this.#pairings(paired, ['confirm'], () => 'Paired, but beyond the tolerance'),
      open: [...this.#open.keys()]
        .map((id) => ({ ...this.selection([id])!, id }))
        .sort((a, b) => compareValues(amountOf(a), amountOf(b))),
    };
  }

  /** The lengths of the lists. The closed rows are too many to count for each view. */
  get counts(): Partial<Record<ListName, number>> {
    return Object.fromEntries(Object.entries(this.#lists).map(([name, { length }]) => [name, length]));
  }

  /** Returns the first entries of a list that show a text, and how many there are in all. */
  find(list: ListName, text: string, limit: number): { found: DecidableEntry[]; total: number } {
    if (list !== 'closed') {
      const all = this.#lists[list].filter((entry) => showsText(this.#rules, allRows(entry), text));
      return { found: all.slice(0, limit), total: all.length };
    }
    const mirrored = [...this.#theirs.clearings.values()].map((each) => ({
      ...each,
      ours: [],
      theirs: this.#mirrored(each.ours),
    }));
    const matches = text === '' ? this.#ours.matches.values() : this.#matchesAsBooked();
    const lists = [this.#ours.clearings.values(), mirrored, matches];
    const { found, total } = searchClosings(this.#rules, lists, text, limit);
    return { found: found.map((closing, index) => this.#closed(closing, `${index}`)), total };
  }

  /** Returns the ticked rows that are still open as one entry, or null if there are none. */
  selection(ids: readonly string[]): DecidableEntry | null {
    const { left, right } = this;
    const ticked = [...new Set(ids)].flatMap((id) => this.#open.get(id) ?? []);
    if (ticked.length === 0) return null;
    const itemsOf = (wanted: Book) => ticked.flatMap(({ book, item }) => (book === wanted ? item : []));
    const rows = { counterparty: right.bank, ours: itemsOf(left), theirs: this.#mirrored(itemsOf(right)) };
    return {
      ...rows,
      id: '',
      title: 'Ticked rows',
      decisions: obstacleToMatch(this.#rules, rows) ? ['write-off'] : ['match', 'write-off'],
      approvals: (decision, newId) =>
        decision === 'match'
          ? [[left, approvalOf(left, newId(), 'match', rows)]]
          : ticked.map(({ book, item }) => [
              book,
              { type: 'write-off', id: newId(), counterparty: item.counterparty, ours: [item] },
            ]),
    };
  }

  /** Yields the matches with the right party's local fields too, which takes a look-up for each. */
  *#matchesAsBooked(): Generator<Closing> {
    for (const match of this.#ours.matches.values())
      yield { ...match, theirs: this.#mirrored(this.#theirs.match(match)!.ours) };
  }

  #mirrored(rows: readonly BookRow[]): SharedRow[] {
    return rows.map(({ values }) => mirrorRow(this.#rules, values));
  }

  #byPass(pass: number | null): string {
    return pass === null ? '' : ` by the pass “${this.#rules.passes[pass]!.name}”`;
  }

  /** Returns entries for open rows of both parties. Of equal rows, a match takes the oldest, so that one is shown. */
  #pairings<R extends RowsOfPair>(
    all: readonly R[],
    decisions: readonly Decision[],
    titleOf: (rows: R) => string,
  ): DecidableEntry[] {
    const { left, right } = this;
    const items = [...this.#open.values()].flatMap(({ book, item }) => (book === right ? item : []));
    const booked = new Map<string, SharedRow[]>();
    for (const row of this.#mirrored(items.sort((a, b) => b.order - a.order)))
      append(booked, rowText(sharedRow(this.#rules, row, 'first')), row);
    return all.map((rows, index) => ({
      ...rows,
      theirs: rows.theirs.map((row) => booked.get(rowText(row))?.pop() ?? row),
      id: `${index}`,
      title: titleOf(rows),
      decisions: decisions.filter((each) => each === 'reject' || !obstacleToMatch(this.#rules, rows)),
      approvals: (decision, newId) => [
        [left, approvalOf(left, newId(), decision === 'reject' ? 'rejection' : 'match', rows)],
      ],
    }));
  }

  #closed(closing: Closing, id: string): DecidableEntry {
    const { left, right } = this;
    const { counterparty } = closing;
    const entry = { theirs: [], ...closing, id, decisions: ['undo'] } as const;
    const day = formatDay(closing.day);
    if ('leaf' in closing) {
      const { period, leaf, kind } = closing;
      return {
        ...entry,
        theirs: this.#mirrored(this.#theirs.match(closing)!.ours),
        title: `Matched on ${day}: ${kind}`,
        approvals: (_, newId) => [[left, { type: 'unmatch', id: newId(), counterparty, period, leaf }]],
      };
    }
    const book = counterparty === right.bank ? left : right;
    return {
      ...entry,
      title: `${closing.kind === 'offset' ? 'Offset by a reversal' : 'Written off'} on ${day}`,
      approvals: (_, newId) => [[book, { type: 'reopen', id: newId(), counterparty, clearing: closing.id }]],
    };
  }
}
