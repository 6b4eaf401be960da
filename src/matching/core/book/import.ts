/** Compares an export with the rows that a book knows, and refuses one whose meaning is in doubt. The book applies the changes. */

import { ConcordatError } from '../../../crypto/encoding/error.js';
import { countOccurrences } from '../../../data/maps.js';
import type { MatchingRules } from '../../../data/matching-rules/rules.js';
import type { BankStatementHead } from '../../../data/matching-rules/statements.js';
import { addReconciled } from '../balance-proof.js';
import { append, rowText, sharedRow, valuesOf } from '../rows.js';
import type { BookRow } from '../types.js';
import { type AccountSource, accountKey, statedOf } from './checks.js';
import { ChainChanges, type Entry, entriesOf, SpareIds } from './statements.js';
import type { BookStore, Table } from './store.js';
import {
  type BookError,
  type BookExport,
  bookError,
  type ExportRow,
  type Item,
  type UnnamedRow,
} from './types.js';

/** An export may cancel this many rows of one account without confirmation, or else this share of them. */
const FREE_CANCELLATIONS = 100;
const FREE_SHARE = 0.1;
/** The most reasons that a request for confirmation lists. */
const MAX_REASONS = 5;

/** Refuses an export if there is any reason to doubt it, unless an operator has confirmed it. */
export function expectConfirmed({ isConfirmed, digest }: BookExport, reasons: readonly string[]): void {
  if (isConfirmed || reasons.length === 0) return;
  const rest = reasons.length > MAX_REASONS ? `; and ${reasons.length - MAX_REASONS} more` : '';
  const reason = reasons.slice(0, MAX_REASONS).join('; ') + rest;
  throw new ConcordatError<BookError>(
    { code: 'EXPORT_UNCONFIRMED', reason, digest },
    `the export waits for confirmation: ${reason}`,
  );
}

/** Returns whether two rows look the same to a counterparty. */
export const isSameRow = ({ shared }: MatchingRules, a: UnnamedRow, b: UnnamedRow): boolean =>
  a.counterparty === b.counterparty &&
  (a.values === b.values || shared.every((field) => a.values[field] === b.values[field]));

/** Orders rows by their arrival. */
export const byOrder = (a: Item, b: Item): number => a.order - b.order;

/** The contents of a book before an export. */
interface KnownRows {
  readonly store: BookStore;
  /** Whether no row has ever arrived. */
  readonly isEmpty: boolean;
  readonly lastDigest: string | undefined;
  readonly open: ReadonlyMap<string, Item>;
  /** Returns the live row with an id. */
  get(id: string): Item | undefined;
  all(): Iterable<Item>;
}

/**
 * Returns the table of the entries that came without booked balances, and that no statement has had so far. The bank may
 * never book them, so they are not matched. Each has the id that it would get from a statement.
 */
export const notifiedOf = (store: BookStore): Table<BookRow> => store.table('notified');

const placeOf = (line: number | undefined): string =>
  line === undefined ? 'a row' : `the row in line ${line}`;

/** Gives each row an id. A row without one is known by its content, and among equal rows by its local fields or its order. */
function identifyRows(rules: MatchingRules, source: BookExport, known: KnownRows) {
  const isFull = source.kind === 'full';
  const copies = new Map<string, number>();
  const createId = (content: string): string => {
    let copy = (copies.get(content) ?? 0) + 1;
    while (known.get(`${content}#${copy}`)) copy++;
    copies.set(content, copy);
    return `${content}#${copy}`;
  };
  // In a full export, such a row may be any known one. Reading them all is wasted if every row has an id.
  const mayBeKnown = isFull && (source.statements || source.rows.some(({ id }) => id === null));
  const before = mayBeKnown ? [...known.all()].sort(byOrder) : [];
  const spare = new SpareIds(before);
  const identify = (entries: readonly Entry[]): string[] =>
    spare.take(entries).map((id, at) => id ?? createId(entries[at]!.content));
  const statements = new Map<BankStatementHead, Entry[]>();
  for (const head of source.statements ?? []) if (head) statements.set(head, []);
  const rows = new Map<string, UnnamedRow | null>();
  const unnamed: Entry[] = [];
  const notified = new Map<string, UnnamedRow[]>();
  for (const row of source.rows) {
    const { id: given, counterparty, values, line, page, isCancelled } = row;
    const head = source.statements?.[page!];
    if (isCancelled && (isFull || source.statements)) continue;
    if (isCancelled && given === null)
      bookError(`${placeOf(line)} is cancelled, but has no id to say which row it was`);
    // The null character keeps these ids apart from the export's own.
    const id = given ?? (source.isStateless ? `\0${rows.size}` : null);
    // Notifications alone are matched like a table if the book will not last. No balance then checks it.
    const isNotified = head === null && (statements.size > 0 || !source.isStateless);
    if (head || isNotified || id === null) {
      const content = rowText([counterparty, ...sharedRow(rules, values, 'first')]);
      if (isNotified) append(notified, content, row);
      else (statements.get(head!) ?? unnamed).push({ ...row, content });
    } else if (rows.has(id)) bookError(`${placeOf(line)} has the id of an earlier one`);
    else rows.set(id, isCancelled ? null : row);
  }
  for (const [at, id] of identify(unnamed).entries()) rows.set(id, unnamed[at]!);
  const chains = new ChainChanges(known.store, source, rows, known.get, identify);
  chains.add(statements);
  // A book that has the last of several equal entries has them all.
  const last = [...notified].map(([content, equal]) => ({ ...equal[0]!, id: `${content}#${equal.length}` }));
  return { rows, chains, notified: last };
}

const kindOf = ({ id }: ExportRow) => (id === null ? 'rows without ids' : 'rows with ids');

/** Returns the source of each account in an export. Refuses additions that could repeat known rows unnoticed. */
function checkSources(rules: MatchingRules, source: BookExport, known: KnownRows) {
  const sources = new Map<string, AccountSource>();
  for (const head of source.statements ?? [])
    if (head) sources.set(accountKey(rules, head), { kind: 'bank statements', total: null });
  for (const kind of source.statements ? [] : (['rows with ids', 'rows without ids'] as const)) {
    const rows = source.rows.filter((row) => !row.isCancelled && kindOf(row) === kind);
    for (const each of addReconciled(rules, [], { ours: valuesOf(rows) })) {
      const key = accountKey(rules, each);
      sources.set(key, { kind, total: each.ours + (sources.get(key)?.total ?? 0n) });
    }
  }
  for (const [account, { kind }] of source.kind === 'full' ? [] : sources) {
    const { kind: before = kind, opening = null } = statedOf(known.store).get(account) ?? {};
    // A closing balance reveals a row of a table that counts twice, whatever the ids.
    const isChecked =
      opening !== null && source.balances?.some((each) => accountKey(rules, each) === account);
    if (isChecked && ![before, kind].includes('bank statements')) continue;
    if (before !== kind)
      bookError(
        `it has ${kind} for an account that was read from ${before}, so rows could count twice: keep to one kind of source, or read all rows once as a full export`,
      );
    if (kind === 'rows without ids' && !known.isEmpty)
      bookError(
        'additions without ids could repeat known rows unnoticed: give each row an id, use bank statements, or read all rows as a full export',
      );
  }
  return sources;
}

/** Returns whether an export must have a notified entry: it has the account's statement of that day or later, or is a table. */
const isDue = ({ account, date }: MatchingRules, { statements }: BookExport, { values }: BookRow): boolean =>
  statements?.some(
    (head) =>
      head?.isReport === false &&
      (account === null || head.account === values[account]) &&
      (date === null || head.day >= (values[date] as bigint)),
  ) ?? true;

/**
 * Accepts an export, and stores the chains of its statements.
 * @param doubts the caller's reasons why a person must confirm the export
 * @returns its rows by id, with null for one that it cancels; the known rows that it cancels; and each account's source
 * @throws `BookError`, before anything is stored
 */
export function acceptExport(rules: MatchingRules, source: BookExport, known: KnownRows, doubts: string[]) {
  const { rows, chains, notified } = identifyRows(rules, source, known);
  const sources = checkSources(rules, source, known);
  const isFull = source.kind === 'full';
  const cancelled: Item[] = [];
  if (isFull) for (const item of known.all()) if (!rows.get(item.id)) cancelled.push(item);
  if (rows.size === 0 && cancelled.length > 0) doubts.push('it is empty');
  // Leaving a row out explains no break. Nor does it take back an entry of a statement.
  const booked = new Set(cancelled.length > 0 ? [...entriesOf(known.store).values()].flat() : []);
  const lost = cancelled.find(
    ({ id }) => booked.has(id) || (known.open.has(id) && !source.excludedIds?.has(id)),
  );
  if (lost)
    doubts.push(
      `read as full and not as additions, it would cancel booked entries, such as ${placeOf(lost.line)} of an earlier file`,
    );
  // A full export may correct an amount if all else shows the same payment.
  const fixed = { ...rules, shared: rules.shared.filter((at) => !isFull || at !== rules.amount) };
  for (const [id, row] of rows) {
    const item = (isFull ? known.open : known).get(id);
    if (item && !row && !isFull) cancelled.push(item);
    if (!item || !row) continue;
    // Other changes to a closed row need no confirmation, because they undo whatever has closed it.
    if (
      known.open.has(id)
        ? !isSameRow(fixed, item, row)
        : item.values[rules.amount] !== row.values[rules.amount]
    )
      doubts.push(
        `${placeOf(row.line)} has the id of a known row with other values and would replace it, so give it an id of its own if it is another payment`,
      );
  }
  const waiting = notifiedOf(known.store);
  const settled = [...waiting.values()].filter((row) => rows.get(row.id) || isDue(rules, source, row));
  if (settled.some(({ id }) => !rows.get(id)))
    doubts.push('it lacks entries that the bank has notified, which would count as never booked');
  const unknown = notified.filter(({ id }) => !rows.get(id) && !known.get(id));
  // Nothing tells a late notification from a second, equal payment. But a node reads the same file until the next comes.
  if (unknown.length < notified.length && source.digest !== known.lastDigest)
    doubts.push('it notifies entries that would count as known ones, and not as further payments');
  expectConfirmed(source, [...doubts, ...chains.doubts, ...largeLosses(rules, cancelled, known)]);
  chains.commit();
  for (const { id } of settled) waiting.delete(id);
  for (const row of unknown) waiting.set(row.id, row);
  return { rows, cancelled, sources };
}

/** Describes the counterparties and accounts of which an export cancels so many rows that it may be cut short. */
function largeLosses(rules: MatchingRules, cancelled: readonly Item[], known: KnownRows): string[] {
  if (cancelled.length <= FREE_CANCELLATIONS) return [];
  const namesOf = ({ counterparty, values }: Item) => [
    rowText([counterparty]),
    rowText([counterparty, values[rules.account ?? -1] ?? null]),
  ];
  const sizes = countOccurrences([...known.all()].flatMap(namesOf));
  const losses = new Set<string>();
  for (const [name, count] of countOccurrences(cancelled.flatMap(namesOf)))
    if (count > FREE_CANCELLATIONS && count > FREE_SHARE * sizes.get(name)!)
      losses.add(`it would cancel ${count} of the ${sizes.get(name)} rows of one counterparty or account`);
  return [...losses];
}
