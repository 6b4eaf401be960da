/** Compares an export with the rows that a book knows. It changes nothing. */

import { ConcordatError } from '../../../crypto/encoding/error.js';
import type { MatchingRules } from '../../../data/matching-rules/rules.js';
import { append, rowText, sharedRow } from '../rows.js';
import type { BookRow } from '../types.js';
import { BankStatementChanges, type BankStatementDay } from './statements.js';
import type { BookError, BookExport, ExportRow, Item } from './types.js';

/** An export may cancel this many rows of one account without confirmation, or else this share of them. */
const FREE_CANCELLATIONS = 100;
const FREE_SHARE = 0.1;

export function bookError(reason: string): never {
  throw new ConcordatError<BookError>({ code: 'BOOK_INVALID', reason }, reason);
}

/** Refuses an export for this reason, unless an operator has confirmed it. */
export function expectConfirmed({ isConfirmed, digest }: BookExport, reason: string): void {
  if (isConfirmed) return;
  throw new ConcordatError<BookError>(
    { code: 'EXPORT_UNCONFIRMED', reason, digest },
    `the export waits for confirmation: ${reason}`,
  );
}

/** Returns whether two rows look the same to a counterparty. */
export const isSameRow = ({ shared }: MatchingRules, a: BookRow, b: BookRow): boolean =>
  a.counterparty === b.counterparty &&
  (a.values === b.values || shared.every((field) => a.values[field] === b.values[field]));

/** The contents of a book before an export. */
export interface KnownRows {
  /** The number of rows that have ever arrived. */
  readonly arrived: number;
  /** Returns the live row with an id. */
  get(id: string): Item | undefined;
  all(): Iterable<Item>;
  /** Returns whether only a report has had this row. */
  isProvisional(id: string): boolean;
  statementsOn(key: string): BankStatementDay | undefined;
}

/** The changes that an export makes. */
export interface ExportChanges extends Pick<BankStatementChanges, 'hasNewBalance'> {
  /** The export's rows by id, with their references filled, and with null for one that is marked as cancelled. */
  readonly rows: ReadonlyMap<string, BookRow | null>;
  readonly cancelled: readonly Item[];
  readonly statementDays: ReadonlyMap<string, BankStatementDay>;
}

const contentOf = (rules: MatchingRules, { counterparty, values }: Omit<BookRow, 'id'>): string =>
  rowText([counterparty, ...sharedRow(rules, values, 'first')]);

/** Gives each row an id. Additions are new unless they are known entries. */
function identifyRows(
  rules: MatchingRules,
  { kind, rows, digest }: BookExport,
  statements: BankStatementChanges,
  arrived: number,
) {
  const identified = new Map<string, BookRow | null>();
  const givenIds = new Map<ExportRow, string>();
  // The ids of a full export are new, and `keepEqualRows` then finds the rows that the book has.
  const prefix = `${kind === 'full' ? arrived : digest}#`;
  let created = 0;
  for (const row of rows) {
    const { counterparty, values, line, isCancelled } = row;
    const place = () => (line === undefined ? 'a row' : `the row in line ${line}`);
    if (isCancelled && kind === 'full') continue;
    if (isCancelled && row.id === null)
      bookError(`${place()} is cancelled, but has no id to say which row it was`);
    const entry = kind === 'additions' ? statements.idOf(row) : undefined;
    if (entry === null) continue;
    const id = row.id ?? entry ?? `${prefix}${++created}`;
    if (row.id === null) givenIds.set(row, id);
    if (identified.has(id)) bookError(`${place()} has the id of an earlier one`);
    identified.set(id, isCancelled ? null : { id, counterparty, values, line });
  }
  return { rows: identified, givenIds };
}

/** Lets a new row without an id of its own take the place of an equal absent one, whose match then stands. */
function keepEqualRows(
  rules: MatchingRules,
  { rows, givenIds }: ReturnType<typeof identifyRows>,
  absent: readonly Item[],
  known: KnownRows,
): void {
  const spare = new Map<string, string[]>();
  for (const item of absent.filter(({ id }) => /#\d+$/.test(id)).sort((a, b) => b.order - a.order))
    append(spare, contentOf(rules, item), item.id);
  for (const [exported, id] of spare.size > 0 ? givenIds : []) {
    const row = rows.get(id)!;
    const equal = spare.get(contentOf(rules, row));
    if (!equal?.length || known.get(id)) continue;
    const kept = equal.pop()!;
    rows.delete(id);
    rows.set(kept, { ...row, id: kept });
    givenIds.set(exported, kept);
  }
}

/** @throws `BookError` */
export function compareExport(rules: MatchingRules, source: BookExport, known: KnownRows): ExportChanges {
  const { kind, from = null } = source;
  if (from !== null && rules.date === null) bookError('an export with a first date needs "matching.date"');
  const isCovered = ({ values }: Item): boolean => from === null || (values[rules.date!] as bigint) >= from;
  const statements = new BankStatementChanges(
    source,
    known.statementsOn,
    `${source.digest}/${known.arrived}`,
  );
  const identified = identifyRows(rules, source, statements, known.arrived);
  const { rows, givenIds } = identified;
  const absent: Item[] = [];
  const expected =
    kind === 'full' ? known.all() : [...statements.dropped].flatMap((id) => known.get(id) ?? []);
  for (const item of expected)
    if (!rows.has(item.id) && (givenIds.size > 0 || isCovered(item))) absent.push(item);
  keepEqualRows(rules, identified, absent, known);
  const cancelled = absent.filter((item) => !rows.has(item.id) && isCovered(item));
  if (kind === 'additions') {
    const earlier = [...givenIds.values()].flatMap((id) => known.get(id) ?? []);
    const amended = earlier.filter((item) => !isSameRow(rules, item, rows.get(item.id)!));
    const changed = [...cancelled, ...amended].filter(({ id }) => !known.isProvisional(id)).length;
    if (changed > 0)
      expectConfirmed(
        source,
        `it replaces a statement that was read before, and changes ${changed} of its entries`,
      );
    for (const [id, row] of rows) if (!row && known.get(id)) cancelled.push(known.get(id)!);
  }
  if (kind === 'full' && rows.size === 0 && cancelled.length > 0) expectConfirmed(source, 'it is empty');
  expectFewCancelled(rules, source, cancelled, known, isCovered);
  const { hasNewBalance } = statements;
  return { rows, cancelled, hasNewBalance, statementDays: statements.days(givenIds) };
}

/** Refuses an export that cancels so many rows that it may be cut short. */
function expectFewCancelled(
  rules: MatchingRules,
  source: BookExport,
  cancelled: readonly Item[],
  known: KnownRows,
  isCovered: (item: Item) => boolean,
): void {
  if (cancelled.length <= FREE_CANCELLATIONS) return;
  const countBy = (items: Iterable<Item>): Map<string, number> => {
    const counts = new Map<string, number>();
    for (const item of items) {
      const account = rules.account === null ? null : item.values[rules.account]!;
      for (const name of isCovered(item)
        ? [rowText([item.counterparty]), rowText([item.counterparty, account])]
        : [])
        counts.set(name, (counts.get(name) ?? 0) + 1);
    }
    return counts;
  };
  const sizes = countBy(known.all());
  for (const [name, count] of countBy(cancelled))
    if (count > FREE_CANCELLATIONS && count > FREE_SHARE * sizes.get(name)!)
      expectConfirmed(
        source,
        `it would cancel ${count} of the ${sizes.get(name)} rows of one counterparty or account`,
      );
}
