/** Compares an export with the rows that a book knows. It changes nothing. */

import { ConcordatError } from '../../../crypto/encoding/error.js';
import type { MatchingRules } from '../../../data/schema/matching/rules.js';
import { fillReference } from '../matcher/preparation.js';
import { rowText, sharedRow } from '../rows.js';
import type { BookRow } from '../types.js';
import type { BookError, BookExport, Item } from './types.js';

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

/** Returns the rows of an export by id, with their references filled, and with null for one that is marked as cancelled. */
export function identifyRows(
  rules: MatchingRules,
  { kind, rows, digest }: BookExport,
): Map<string, BookRow | null> {
  const identified = new Map<string, BookRow | null>();
  const copies = new Map<string, number>();
  /** Equal rows of a full export are counted, and every row of additions is new. */
  const createId = ({ counterparty, values }: Omit<BookRow, 'id'>): string => {
    const name = kind === 'full' ? rowText([counterparty, ...sharedRow(rules, values, 'first')]) : digest;
    copies.set(name, (copies.get(name) ?? 0) + 1);
    return `${name}#${copies.get(name)}`;
  };
  for (const row of rows) {
    const { counterparty, line, isCancelled } = row;
    const place = () => (line === undefined ? 'a row' : `the row in line ${line}`);
    if (isCancelled && kind === 'full') continue;
    if (isCancelled && row.id === null)
      bookError(`${place()} is cancelled, but has no id to say which row it was`);
    const values = fillReference(rules, row.values);
    // A full statement is often issued anew each day under another name, so its entries go by their contents.
    const id = row.id ?? (kind === 'additions' ? row.entry : null) ?? createId({ counterparty, values });
    if (identified.has(id)) bookError(`${place()} has the id of an earlier one`);
    identified.set(id, isCancelled ? null : { id, counterparty, values, line });
  }
  return identified;
}

/** The live rows of a book. */
interface KnownRows {
  get(id: string): Item | undefined;
  all(): Iterable<Item>;
}

/**
 * Returns the known entries beyond the end of a statement that has been issued again.
 * @throws `EXPORT_UNCONFIRMED` if it changes known entries, because it may be another statement under the same name
 */
function droppedEntries(
  rules: MatchingRules,
  source: BookExport,
  rows: ReadonlyMap<string, BookRow | null>,
  known: KnownRows,
): Item[] {
  const after = (entry: string): string => entry.replace(/(?<=#)\d+$/, (place) => `${Number(place) + 1}`);
  const dropped: Item[] = [];
  let amended = 0;
  for (const { entry } of source.rows) {
    const row = entry && rows.get(entry);
    const earlier = row && known.get(entry);
    if (!earlier) continue;
    if (!isSameRow(rules, earlier, row)) amended++;
    for (let id = after(entry); !rows.has(id) && known.get(id); id = after(id)) dropped.push(known.get(id)!);
  }
  if (amended + dropped.length > 0)
    expectConfirmed(
      source,
      `it replaces a statement that was read before, and changes ${amended + dropped.length} of its entries`,
    );
  return dropped;
}

/**
 * Returns the known rows that an export cancels.
 * @throws `EXPORT_UNCONFIRMED` if they are so many that the export may be cut short
 */
export function cancelledRows(
  rules: MatchingRules,
  source: BookExport,
  rows: ReadonlyMap<string, BookRow | null>,
  known: KnownRows,
): Item[] {
  const { kind, from = null } = source;
  if (from !== null && rules.date === null) bookError('an export with a first date needs "matching.date"');
  const isCovered = ({ values }: Item): boolean => from === null || (values[rules.date!] as bigint) >= from;
  const cancelled: Item[] = [];
  if (kind === 'full') {
    for (const item of known.all()) if (!rows.has(item.id) && isCovered(item)) cancelled.push(item);
  } else {
    for (const [id, row] of rows) if (!row && known.get(id)) cancelled.push(known.get(id)!);
    for (const item of droppedEntries(rules, source, rows, known)) cancelled.push(item);
  }
  if (rows.size === 0 && cancelled.length > 0) expectConfirmed(source, 'it is empty');
  if (cancelled.length <= FREE_CANCELLATIONS) return cancelled;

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
  return cancelled;
}
