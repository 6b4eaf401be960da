/**
 * Recognises the entries that a book has already read from another bank statement. Banks correct statements, send them
 * again, and report a day several times. Names alone do not show this, because many banks give all statements one number.
 * Entries alone do not either, because a double debit looks like a repeat. So this compares names, balances and entries.
 */

import type { StatementEntry, StatementHead } from '../../../data/schema/matching/statements.js';
import { append } from '../rows.js';
import type { BookExport, ExportRow } from './types.js';

/** The entries that one statement has for one booking day. There is always a part for the statement's own day. */
interface Part<Entry = unknown> extends StatementHead {
  /** The keys of all days of the statement. */
  readonly days: readonly string[];
  readonly entries: readonly (Pick<StatementEntry, 'text' | 'hasReference'> & Entry)[];
}

/** The parts that a book has read for one account and day, oldest first, with the ids of their rows. */
export type StatementDay = readonly KnownPart[];
type KnownPart = Part<{ readonly id: string }>;
type NewPart = Part<{ readonly row: ExportRow }>;

const hasBalances = ({ opening, closing }: Part): boolean => opening !== null && closing !== null;
const startsAlike = (a: Part, b: Part): boolean => a.name === b.name && a.opening === b.opening;

const isCopy = (a: Part, b: Part): boolean =>
  startsAlike(a, b) &&
  a.closing === b.closing &&
  a.entries.length === b.entries.length &&
  a.entries.every(({ text }, at) => text === b.entries[at]!.text);

/** Returns the known parts of a day that report the same bookings as a new one, rather than earlier or later ones. */
function versionsOf(part: Part, known: StatementDay): KnownPart[] {
  const texts = new Set(part.entries.map(({ text }) => text));
  const isNext = part.opening === known.findLast(hasBalances)?.closing;
  return known.filter((other) => {
    const common = other.entries.filter(({ text }) => texts.has(text));
    const hasName = part.name === other.name;
    const isReferenced = common.some(({ hasReference }) => hasReference);
    // A report without balances is either cumulative, or has only what is new since the last.
    if (!hasBalances(part) && !hasBalances(other))
      return (
        isReferenced || (hasName && common.length >= Math.min(part.entries.length, other.entries.length))
      );
    if (!hasBalances(part) || !hasBalances(other)) return common.length > 0;
    const overlaps = isReferenced || (common.length > 0 && (hasName || `${part.days}` !== `${other.days}`));
    const isReissue = hasName && part.day === other.day;
    // Two statements open alike only if the balance has come back between them.
    if (part.opening === other.opening)
      return (
        !isNext || overlaps || (isReissue && (part.closing === other.closing || other.entries.length === 0))
      );
    const isAdjacent = isNext || part.opening === other.closing || part.closing === other.opening;
    return !isAdjacent && (overlaps || isReissue);
  });
}

/** Divides the entries without ids into parts, by the key of their day. */
function partsOf({ statements = [], rows }: BookExport, knownOn: (key: string) => StatementDay) {
  const keyOf = ({ account, currency }: StatementHead, day: bigint) => `${day} ${currency} ${account}`;
  const byStatement = new Map(
    statements.map((head) => [head, new Map<string, NewPart['entries'][number][]>()]),
  );
  for (const [head, days] of byStatement) if (head.day !== null) days.set(keyOf(head, head.day), []);
  for (const row of rows) {
    if (!row.entry || row.id !== null || row.isCancelled) continue;
    const head = statements[row.entry.statement]!;
    append(byStatement.get(head)!, keyOf(head, row.entry.booked), { ...row.entry, row });
  }
  const parts = new Map<string, NewPart[]>();
  for (const [head, entries] of byStatement) {
    const whole = { ...head, days: [...entries.keys()].sort(), entries: [] };
    // A correction may have removed all entries of one day.
    const earlier = whole.days
      .flatMap(knownOn)
      .find((each) => each.day === head.day && startsAlike(each, whole));
    for (const key of new Set([...whole.days, ...(earlier?.days ?? [])]))
      append(parts, key, { ...whole, entries: entries.get(key) ?? [] });
  }
  return parts;
}

/** The relation of an export's entries to those that a book knows. */
export interface StatementChanges {
  /** The ids of the rows that the book already has. */
  readonly ids: ReadonlyMap<ExportRow, string>;
  /** The ids of all entries of the statements that the export replaces. */
  readonly replaced: ReadonlySet<string>;
  /** Whether a statement has other balances than the one that it replaces. */
  readonly hasNewBalance: boolean;
  /** Returns the days to store, by their keys, once each row has its id. */
  days(idOf: (row: ExportRow) => string): [string, StatementDay][];
}

/** Compares the statements of an export with the known ones. A full export replaces all on its days. */
export function compareStatements(
  source: BookExport,
  load: (key: string) => StatementDay | undefined,
): StatementChanges {
  const loaded = new Map<string, StatementDay>();
  const knownOn = (key: string): StatementDay => {
    if (!loaded.has(key)) loaded.set(key, source.kind === 'full' ? [] : (load(key) ?? []));
    return loaded.get(key)!;
  };
  const ids = new Map<ExportRow, string>();
  const taken = new Set<string>();
  const replaced = new Set<string>();
  let hasNewBalance = false;
  const days = new Map<string, (KnownPart | NewPart)[]>();
  for (const [key, parts] of partsOf(source, knownOn)) {
    // A new version takes the place of the old one, so the last part still has the latest balance.
    const places = new Map<Part, NewPart[]>();
    const added: NewPart[] = [];
    for (const part of parts) {
      const copy = knownOn(key).find((each) => isCopy(each, part) && !places.has(each));
      const versions = copy ? [copy] : versionsOf(part, knownOn(key));
      const byText = new Map<string, string[]>();
      for (const { text, id } of versions.flatMap(({ entries }) => entries).reverse())
        append(byText, text, id);
      for (const { text, row } of part.entries) {
        let id = byText.get(text)?.pop();
        while (id !== undefined && taken.has(id)) id = byText.get(text)!.pop();
        if (id === undefined) continue;
        taken.add(id);
        ids.set(row, id);
      }
      // Only its balances show that a statement is complete.
      const ended = versions.filter((each) => hasBalances(part) || isCopy(each, part));
      for (const each of ended) {
        hasNewBalance ||= each.closing !== part.closing;
        for (const { id } of each.entries) replaced.add(id);
        if (!places.has(each)) places.set(each, []);
      }
      (places.get(ended.at(-1)!) ?? added).push(part);
    }
    days.set(key, [
      ...knownOn(key).flatMap<KnownPart | NewPart>((each) => places.get(each) ?? each),
      ...added,
    ]);
  }
  const stored = (part: KnownPart | NewPart, idOf: (row: ExportRow) => string): KnownPart => ({
    ...part,
    entries: part.entries.map((each) =>
      'id' in each ? each : { text: each.text, hasReference: each.hasReference, id: idOf(each.row) },
    ),
  });
  return {
    ids,
    replaced,
    hasNewBalance,
    days: (idOf) => [...days].map(([key, parts]) => [key, parts.map((part) => stored(part, idOf))]),
  };
}
