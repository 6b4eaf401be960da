/**
 * A bank's book: its rows through their life, and what has closed them. A row is new, amended or cancelled by an export.
 * It is closed by a standing match, an offset or a write-off, and whatever closed it dissolves when it changes.
 * docs/reference/matching.md has the rules. The book has no clock, and keeps nothing outside its store.
 */

import { expectVersion } from '../../../crypto/encoding/versions.js';
import { getOrInsert } from '../../../data/maps.js';
import type { MatchingRules } from '../../../data/matching-rules/rules.js';
import { findMentions } from '../matcher/mentions.js';
import { sideOf } from '../rows.js';
import { accountOf, type BalanceCheck, checkBalances, recordStated, statedOf } from './checks.js';
import { acceptExport, expectConfirmed, isSameRow, notifiedOf } from './import.js';
import { type ClosedRow, PairBook } from './pair-book.js';
import { chainsOf, gapsOf } from './statements.js';
import { type BookStore, MemoryBookStore, type Table } from './store.js';
import {
  type Approval,
  type BookBalance,
  type BookExport,
  bookError,
  type ImportSummary,
  type Item,
  type ItemBreak,
  type Proposal,
  type Revocation,
  type RowChange,
  type StatementGap,
  type UnnamedRow,
} from './types.js';

interface Head {
  readonly bank: string;
  readonly layout: string;
  /** The number of rows that have ever arrived. */
  readonly arrived: number;
  /** The digest of the latest export. */
  readonly lastDigest?: string;
}

/** The version of the stored values, which is the first item of the layout. */
const STORE_VERSION = 3;

const PARTIAL_RESTART =
  'a restart needs all rows, and this export has only some; confirm that the book has the rest';

/** Describes everything on which the meaning of stored rows and totals depends. Passes and tolerances may change. */
function layoutOf({ fields, shared, amount, account, currency, mirrors, payer }: MatchingRules): string {
  const types = fields.map((field) => [field.name, field.type === 'decimal' ? field.scale : field.type]);
  const plain = (_: string, value: unknown) =>
    value instanceof Map ? [...value] : typeof value === 'bigint' ? `${value}` : value;
  return JSON.stringify([STORE_VERSION, types, shared, amount, account, currency, mirrors, payer], plain);
}

/** One bank's book. Each method that changes it is one transaction of the store. */
export class Book {
  readonly #heads: Table<Head>;
  readonly #parties: Table<string>;
  readonly #closed: Table<ClosedRow>;
  /** The digests of the imported exports, each with its day. */
  readonly #imported: Table<number>;
  readonly #approved: Table<Pick<Approval, 'id' | 'counterparty'>>;
  readonly #changes: Table<readonly RowChange[]>;
  readonly #pairs = new Map<string, PairBook>();
  readonly #layout: string;

  /** @throws `BOOK_INVALID` if the store is another bank's; `VERSION_UNSUPPORTED` */
  constructor(
    readonly rules: MatchingRules,
    readonly bank: string,
    readonly store: BookStore = new MemoryBookStore(),
  ) {
    this.#heads = store.table('head');
    this.#parties = store.table('parties');
    this.#closed = store.table('closed');
    this.#imported = store.table('imported');
    this.#approved = store.table('approved');
    this.#changes = store.table('changes');
    this.#layout = layoutOf(rules);
    expectVersion('book', JSON.parse(this.#head.layout)[0], STORE_VERSION);
    if (this.#head.bank !== bank) bookError(`the stored book is that of ${this.#head.bank}`);
  }

  get #head(): Head {
    return this.#heads.get('book') ?? { bank: this.bank, layout: this.#layout, arrived: 0 };
  }

  /** Whether the stored rows have other fields than the rules. The book then shows nothing until its next import. */
  get isOutdated(): boolean {
    return this.#head.layout !== this.#layout;
  }

  /** The parts of the book for all counterparties that it has had, by name. */
  get pairs(): PairBook[] {
    return this.isOutdated ? [] : [...this.#parties.values()].sort().map((name) => this.pairWith(name));
  }

  pairWith(counterparty: string): PairBook {
    const { rules, bank, store } = this;
    const side = sideOf(bank, counterparty);
    return getOrInsert(this.#pairs, counterparty, () => new PairBook(rules, counterparty, side, store));
  }

  /** Like {@link pairWith}, for a caller that is about to change that part. */
  enter(counterparty: string): PairBook {
    if (this.#parties.get(counterparty) === undefined) this.#parties.set(counterparty, counterparty);
    return this.pairWith(counterparty);
  }

  /**
   * Takes in an export, whatever the pairs are doing. Additions take time in proportion to themselves, the open rows and
   * the number of statements.
   * @throws `BookError`, and the book is then unchanged
   */
  import(source: BookExport): ImportSummary {
    return this.store.transaction(() => {
      if (this.isOutdated) this.#reset(source);
      const restarting = this.pairs.filter(({ restart }) => restart.approval && !restart.isComplete);
      const isAdded = source.kind === 'additions';
      const isSeen = isAdded && source.rows.length > 0 && this.#imported.get(source.digest) !== undefined;
      // An old table would undo later amendments. Statements go to their chains, so a replaced one can come back.
      const rows = isSeen && !source.statements ? [] : source.rows;
      const counts = this.#change({ ...source, rows }, restarting.length > 0);
      for (const pair of restarting) pair.updateRestart({ isComplete: true });
      return { ...counts, isRepeat: isSeen && counts.added + counts.amended + counts.cancelled === 0 };
    });
  }

  /** Carries out the approvals that it has not seen before. */
  approve(approvals: Iterable<Approval | Revocation>, day: number): void {
    this.store.transaction(() => {
      for (const approval of approvals) {
        const { id } = approval;
        const known = this.#approved.get(id);
        if (known && approval.type === 'revoke') this.pairWith(known.counterparty).revoke(id);
        if (known || approval.type === 'revoke') continue;
        this.#approved.set(id, { id, counterparty: approval.counterparty });
        if (!this.isOutdated || approval.type === 'restart')
          this.enter(approval.counterparty).approve(approval, day);
      }
    });
  }

  /** Returns the ids of the approvals that have taken effect, or no longer can. */
  spentApprovals(): string[] {
    return [...this.#approved.values()].flatMap(({ id, counterparty }) =>
      this.pairWith(counterparty).isWaiting(id) ? [] : id,
    );
  }

  /** @param members the names of the consortium's banks, which may include this one */
  breaks(members: readonly string[]): ItemBreak[] {
    const others = new Set(members.filter((member) => member !== this.bank));
    return this.pairs.flatMap((pair) => pair.breaks(others.has(pair.counterparty)));
  }

  proposals(): Proposal[] {
    return this.pairs.flatMap((pair) => pair.proposals());
  }

  balances(): BookBalance[] {
    return this.pairs.flatMap((pair) => pair.balances());
  }

  /** Compares the book's totals with those that its exports have stated. */
  checks(): BalanceCheck[] {
    return this.isOutdated ? [] : checkBalances(this.rules, this.store, this.balances());
  }

  /** Returns the confirmed gaps in the chains of statements. Each is a break. */
  gaps(): StatementGap[] {
    const gaps = this.isOutdated ? [] : [...chainsOf(this.store).values()].flatMap(gapsOf);
    return gaps.map((gap) => ({ ...gap, ...accountOf(this.rules, gap) }));
  }

  /** Returns the rows that the last export has amended or cancelled. */
  changes(): readonly RowChange[] {
    return this.isOutdated ? [] : (this.#changes.get('last') ?? []);
  }

  #change(source: BookExport, isRestarting: boolean): Omit<ImportSummary, 'isRepeat'> {
    const { rules, store } = this;
    const { arrived: before, lastDigest } = this.#head;
    const closed = this.#closed;
    const open = new Map<string, Item>();
    for (const pair of this.pairs) for (const item of pair.openRows) open.set(item.id, item);
    const get = (id: string) => (before === 0 ? undefined : (open.get(id) ?? closed.get(id)?.item));
    function* all(): Generator<Item> {
      yield* open.values();
      for (const { item } of closed.values()) yield item;
    }
    const contents = { store, isEmpty: before === 0, lastDigest, open, get, all };
    const doubts = isRestarting && source.kind === 'additions' ? [PARTIAL_RESTART] : [];
    const { rows, cancelled, sources } = acceptExport(rules, source, contents, doubts);
    const changed: Item[] = [];
    const changes: RowChange[] = cancelled.map((item) => ({ before: item, after: null }));
    let arrived = before;
    for (const [id, row] of rows) {
      if (!row) continue;
      const { counterparty, values, line, isReversal } = row;
      const known = get(id);
      if (known && isSameRow(rules, known, row) && (open.has(id) || this.#takeText(known, row))) {
        // People look an open row up by its local fields and its line.
        if (open.has(id)) changed.push({ ...known, values, line, isReversal });
        continue;
      }
      if (known) changes.push({ before: known, after: { ...row, id } });
      const { since = source.day, order = arrived++ } = known ?? {};
      changed.push({ id, counterparty, values, line, isReversal, since, order });
    }
    for (const { before: item } of changes) this.pairWith(item.counterparty).remove(item.id);
    for (const name of new Set(changed.map(({ counterparty }) => counterparty))) this.enter(name);
    for (const item of changed) this.pairWith(item.counterparty).open.set(item.id, item);
    this.#heads.set('book', { ...this.#head, arrived, lastDigest: source.digest });
    this.#imported.set(source.digest, source.day);
    this.#changes.set('last', changes);
    for (const pair of this.pairs) pair.offset(source.day);
    // Nothing else corrects an opening balance that was derived from a wrong closing one.
    if (isRestarting && source.kind === 'full') statedOf(store).clear();
    recordStated(rules, store, source, sources, this.balances());
    const amended = changes.length - cancelled.length;
    return { added: arrived - before, amended, cancelled: cancelled.length };
  }

  /**
   * Gives a closed row the text of its new version, and returns true. Returns false instead if the text no longer names
   * the reference of the row's match, or now names another, because the row then counts as amended.
   */
  #takeText(known: Item, { values }: UnnamedRow): boolean {
    const { referenceIn } = this.rules;
    if (referenceIn === null || known.values[referenceIn] === values[referenceIn]) return true;
    const { by } = this.#closed.get(known.id)!;
    const second = typeof by === 'string' ? [] : this.pairWith(known.counterparty).match(by)!.theirs;
    const [before, after] = [known.values, values].map(
      (row) => findMentions(this.rules, { first: [row], second }, 'first', () => row)[0]?.named,
    );
    if (before !== after && typeof after !== 'number') return false;
    this.#closed.set(known.id, { item: { ...known, values }, by });
    return true;
  }

  /** Empties a book that has other fields. */
  #reset(source: BookExport): void {
    expectConfirmed(source, [
      'the fields have changed, so it replaces the whole book, and every pair needs a restart',
    ]);
    for (const name of [...this.#parties.values()]) this.pairWith(name).reset();
    for (const table of [this.#closed, this.#imported, this.#heads]) table.clear();
    for (const tableOf of [statedOf, chainsOf, notifiedOf]) tableOf(this.store).clear();
  }
}
