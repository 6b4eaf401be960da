/**
 * A bank's book: its rows through their life, and what has closed them. A row is new, amended or cancelled by an export.
 * It is closed by a standing match, an offset or a write-off, and whatever closed it dissolves when it changes.
 * docs/reference/matching.md has the rules. The book has no clock, and keeps nothing outside its store.
 */

import type { MatchingRules } from '../../../data/matching-rules/rules.js';
import { sideOf } from '../rows.js';
import { type BalanceCheck, checkBalances, recordStated, type Stated } from './checks.js';
import { bookError, compareExport, expectConfirmed, isSameRow } from './import.js';
import { type ClosedRow, PairBook } from './pair-book.js';
import type { BankStatementDay } from './statements.js';
import { type BookStore, MemoryBookStore, type Table } from './store.js';
import type {
  Approval,
  BookBalance,
  BookExport,
  ImportSummary,
  Item,
  ItemBreak,
  Proposal,
  Revocation,
} from './types.js';
import { type BookVerdict, judgeBook, type VerdictScope } from './verdict.js';

interface Head {
  readonly bank: string;
  readonly layout: string;
  /** The number of rows that have ever arrived. */
  readonly arrived: number;
  /** The digest of the last export. */
  readonly digest?: string;
}

/** The version of the stored values. A book of another version is outdated, like one with other fields. */
const STORE_VERSION = 2;

const NO_CHANGES = { added: 0, amended: 0, cancelled: 0, hasNewBalance: false };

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
  readonly #stated: Table<Stated>;
  readonly #statements: Table<BankStatementDay>;
  /** The ids of the entries that only reports have had, for each of those days. */
  readonly #reported: Table<string[]>;
  readonly #pairs = new Map<string, PairBook>();
  readonly #layout: string;

  /** @throws `BOOK_INVALID` if the store is another bank's */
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
    this.#stated = store.table('stated');
    this.#statements = store.table('statements');
    this.#reported = store.table('reported');
    this.#layout = layoutOf(rules);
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
    return this.isOutdated ? [] : this.#storedPairs;
  }

  get #storedPairs(): PairBook[] {
    return [...this.#parties.values()].sort().map((name) => this.pairWith(name));
  }

  pairWith(counterparty: string): PairBook {
    if (!this.#pairs.has(counterparty))
      this.#pairs.set(
        counterparty,
        new PairBook(this.rules, counterparty, sideOf(this.bank, counterparty), this.store),
      );
    return this.#pairs.get(counterparty)!;
  }

  /** Like {@link pairWith}, for a caller that is about to change that part. */
  enter(counterparty: string): PairBook {
    if (this.#parties.get(counterparty) === undefined) this.#parties.set(counterparty, counterparty);
    return this.pairWith(counterparty);
  }

  /**
   * Takes in an export, whatever the pairs are doing. Additions take time in proportion to themselves and the open rows.
   * @throws `BookError`
   */
  import(source: BookExport): ImportSummary {
    return this.store.transaction(() => {
      const restarting = this.#storedPairs.filter(({ restart }) => restart.approval && !restart.isComplete);
      const isComplete = source.kind === 'full' && (source.from ?? null) === null;
      if (restarting.length > 0 && !isComplete)
        expectConfirmed(
          source,
          'a restart needs all rows, and this export has only some; confirm that the book has the rest',
        );
      // All exports without rows have one digest, but each may have its own closing balance.
      const isSeen =
        !this.isOutdated && source.rows.length > 0 && this.#imported.get(source.digest) !== undefined;
      const mayRepeat = isSeen && source.kind === 'additions';
      // The entries of statements are recognised one by one, so a file that was replaced can come back.
      const isSkipped = mayRepeat && !source.rows.every(({ id, entry }) => id === null && entry);
      const isLatest = source.digest === this.#head.digest;
      const { hasNewBalance, ...counts } = isSkipped ? NO_CHANGES : this.#change(source);
      const hasChanged = counts.added + counts.amended + counts.cancelled > 0;
      const isRepeat = mayRepeat && !hasChanged && !hasNewBalance;
      if (!isRepeat) this.#heads.set('book', { ...this.#head, digest: source.digest });
      for (const pair of restarting) pair.updateRestart({ isComplete: true });
      // An old statement that is read again must not bring its closing balance back.
      if (!isRepeat || isLatest)
        recordStated(this.rules, this.#stated, source, {
          balances: this.balances(),
          provisional: this.#provisionalRows(),
          isComplete,
          hasChanged,
          hasNewBalance,
        });
      return { ...counts, isRepeat };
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

  /** Returns the verdict on the book after a period, with its reasons. */
  verdict(scope: VerdictScope): BookVerdict {
    return judgeBook(this, scope);
  }

  proposals(): Proposal[] {
    return this.pairs.flatMap((pair) => pair.proposals());
  }

  balances(): BookBalance[] {
    return this.pairs.flatMap((pair) => pair.balances());
  }

  /** Compares the book's totals with those that its exports have stated. */
  checks(): BalanceCheck[] {
    return this.isOutdated ? [] : checkBalances(this.#stated, this.balances());
  }

  #provisionalRows(): Item[] {
    const { pairs } = this;
    const itemOf = (id: string) =>
      this.#closed.get(id)?.item ?? pairs.flatMap(({ open }) => open.get(id) ?? []);
    return [...this.#reported.values()].flat().flatMap(itemOf);
  }

  #change(source: BookExport): typeof NO_CHANGES {
    const before = this.isOutdated ? 0 : this.#head.arrived;
    const closed = this.#closed;
    const open = new Map<string, Item>();
    for (const pair of this.pairs) for (const item of pair.open.values()) open.set(item.id, item);
    const get = (id: string) => (before === 0 ? undefined : (open.get(id) ?? closed.get(id)?.item));
    function* all(): Generator<Item> {
      yield* open.values();
      if (before > 0) for (const { item } of closed.values()) yield item;
    }
    const statementsOn = (key: string) => (before === 0 ? undefined : this.#statements.get(key));
    const reported = new Set([...this.#reported.values()].flat());
    const book = { arrived: before, get, all, statementsOn, isProvisional: (id: string) => reported.has(id) };
    const { rows, cancelled, statementDays, hasNewBalance } = compareExport(this.rules, source, book);
    if (this.isOutdated) this.#reset(source);
    for (const [key, day] of statementDays) {
      this.#statements.set(key, day);
      if (day.reported.size > 0) this.#reported.set(key, [...day.reported.values()].flat());
      else this.#reported.delete(key);
    }
    const changed: Item[] = [];
    const replaced: Item[] = [];
    let arrived = before;
    for (const row of rows.values()) {
      if (!row) continue;
      const { id, counterparty, values, line } = row;
      const known = get(id);
      if (known && isSameRow(this.rules, known, row)) {
        // People look an open row up by its local fields and its line.
        if (open.has(id)) changed.push({ ...known, values, line });
        continue;
      }
      if (known) replaced.push(known);
      changed.push({
        id,
        counterparty,
        values,
        line,
        since: known?.since ?? source.day,
        order: known?.order ?? arrived++,
      });
    }
    for (const { id, counterparty } of [...cancelled, ...replaced]) this.pairWith(counterparty).remove(id);
    for (const name of new Set(changed.map(({ counterparty }) => counterparty))) this.enter(name);
    for (const item of changed) this.pairWith(item.counterparty).open.set(item.id, item);
    this.#heads.set('book', { ...this.#head, arrived });
    this.#imported.set(source.digest, source.day);
    for (const pair of this.pairs) pair.offset(source.day);
    return { added: arrived - before, amended: replaced.length, cancelled: cancelled.length, hasNewBalance };
  }

  #reset(source: BookExport): void {
    expectConfirmed(
      source,
      'the fields have changed, so it replaces the whole book, and every pair needs a restart',
    );
    for (const pair of this.#storedPairs) pair.reset();
    for (const table of [
      this.#closed,
      this.#imported,
      this.#stated,
      this.#statements,
      this.#reported,
      this.#heads,
    ])
      table.clear();
  }
}
