/**
 * Recognises the entries that a book has already read from another bank statement, for each account and booking day.
 *
 * The entries of intraday **reports** and notifications are provisional: the day's statement replaces them all. A second
 * statement of a day either follows the first or corrects it. Names alone do not show which, because many banks give all
 * statements one number. Entries alone do not either, because a double debit looks like a repeat. Balances nearly always do.
 */

import type { BankStatementEntry, BankStatementHead } from '../../../data/matching-rules/statements.js';
import { append } from '../rows.js';
import type { BookExport, ExportRow } from './types.js';

interface Entry extends Pick<BankStatementEntry, 'text' | 'hasReference'> {
  /** The id of its row. A new entry has a fresh one, until it is recognised. */
  id: string;
}

/** The entries of one statement on one booking day, with the balances before and after them. */
interface Part extends Pick<BankStatementHead, 'name' | 'day' | 'opening' | 'closing'> {
  /** The statement's own opening balance, and all its booking days. */
  readonly start: bigint | null;
  readonly days: readonly bigint[];
  readonly entries: readonly Entry[];
}

/** All that a book has read for one account and booking day. */
export interface BankStatementDay {
  /** The parts of statements, oldest first. */
  readonly parts: Part[];
  /** The ids of the entries of reports, by their texts. There are none once there is a statement. */
  readonly reported: Map<string, string[]>;
  /** The signatures of those reports. */
  readonly reports: Set<string>;
}

const signatureOf = ({ name, opening, closing, entries }: Part): string =>
  [name, opening, closing, ...entries.map(({ text }) => text)].join('\n');

function byText(entries: readonly Entry[]): Map<string, Entry[]> {
  const lists = new Map<string, Entry[]>();
  for (const entry of entries) append(lists, entry.text, entry);
  return lists;
}

/** Returns the known parts of a day that have the same bookings as a new one, rather than earlier or later ones. */
function versionsOf(part: Part, known: readonly Part[]): Part[] {
  const copy = known.find((each) => each.closing === part.closing && signatureOf(each) === signatureOf(part));
  if (copy) return [copy];
  const texts = byText(part.entries);
  const hasAll = (entries: readonly Entry[]): boolean =>
    [...byText(entries)].every(([text, { length }]) => length <= (texts.get(text)?.length ?? 0));
  const isNext = part.opening === known.at(-1)?.closing;
  const isVersion = (other: Part): boolean => {
    const common = other.entries.filter(({ text }) => texts.has(text));
    const isReferenced = common.some(({ hasReference }) => hasReference);
    const isReissue = part.name === other.name && part.day === other.day;
    if (part.opening !== other.opening) {
      const isAdjacent = isNext || part.opening === other.closing || part.closing === other.opening;
      return !isAdjacent && (isReferenced || isReissue);
    }
    // A later statement may have an entry that is booked back, and open with this balance by chance.
    if (isReferenced || (!isNext && (common.length > 0 || part.day === other.day))) return true;
    // The balance has come back, as on a swept account, so the next statement would open alike too.
    if (other.closing === other.opening && hasAll(other.entries)) return true;
    return isReissue && (common.length > 0 || part.closing === other.closing);
  };
  const named = known.findLastIndex(
    (each) => each.name === part.name && each.opening === part.opening && isVersion(each),
  );
  const first = named < 0 ? known.findIndex(isVersion) : named;
  if (first < 0) return [];
  // One statement may stand for several.
  const versions = [known[first]!];
  for (const next of known.slice(first + 1)) {
    if (!hasAll([...versions, next].flatMap(({ entries }) => entries))) break;
    versions.push(next);
  }
  return versions;
}

/** The effect of an export's statements on a book. It takes them one by one, and changes nothing in the store. */
export class BankStatementChanges {
  /** The ids of the entries that statements have replaced, and no longer have. */
  readonly dropped = new Set<string>();
  /** Whether a statement has another balance than the one that it replaces. */
  hasNewBalance = false;
  readonly #entries = new Map<ExportRow, Entry>();
  /** The latest entry with each id. */
  readonly #latest = new Map<string, Entry>();
  readonly #days = new Map<string, BankStatementDay>();

  /** @param prefix the beginning of fresh ids */
  constructor(
    private readonly source: BookExport,
    private readonly load: (key: string) => BankStatementDay | undefined,
    prefix: string,
  ) {
    const { statements = [], rows } = source;
    const byStatement = new Map(statements.map((head) => [head, new Map<string, Entry[]>()]));
    for (const row of rows) {
      if (!row.entry || row.id !== null || row.isCancelled) continue;
      const { statement, booked, text, hasReference } = row.entry;
      const entry = { text, hasReference, id: `${prefix}#${this.#entries.size}` };
      this.#entries.set(row, entry);
      append(byStatement.get(statements[statement]!)!, `${booked}`, entry);
    }
    for (const [head, entries] of byStatement) this.#add(head, entries);
  }

  /** Returns the id of a row, null if another report or statement supersedes it, and undefined if it is no entry. */
  idOf(row: ExportRow): string | null | undefined {
    const entry = this.#entries.get(row);
    return entry && (this.#latest.get(entry.id) === entry && !this.dropped.has(entry.id) ? entry.id : null);
  }

  /** Returns the days to store, by their keys, with the ids that the rows have in the end. */
  days(ids: ReadonlyMap<ExportRow, string>): ReadonlyMap<string, BankStatementDay> {
    const renamed = new Map<string, string>();
    for (const [row, { id }] of this.#entries) if (ids.has(row)) renamed.set(id, ids.get(row)!);
    const rename = (id: string): string => renamed.get(id) ?? id;
    for (const entry of this.#entries.values()) entry.id = rename(entry.id);
    for (const { reported } of this.#days.values())
      for (const [text, known] of reported) reported.set(text, known.map(rename));
    return this.#days;
  }

  /** Returns a copy of a stored day. A full export starts anew on the days that it covers. */
  #dayOf({ account, currency }: BankStatementHead, day: bigint): BankStatementDay {
    const key = `${day} ${currency} ${account}`;
    if (!this.#days.has(key)) {
      const { kind, from } = this.source;
      const {
        parts = [],
        reported,
        reports,
      } = (kind === 'full' && day >= (from ?? day) ? null : this.load(key)) ?? {};
      this.#days.set(key, { parts: [...parts], reported: new Map(reported), reports: new Set(reports) });
    }
    return this.#days.get(key)!;
  }

  #add(head: BankStatementHead, entries: ReadonlyMap<string, Entry[]>): void {
    const { name, day, opening: start, totals } = head;
    const days = [...totals.keys()];
    // A correction may have removed all entries of one day.
    const ownDay = day === null ? [] : this.#dayOf(head, day).parts;
    const earlier = ownDay.find((each) => each.name === name && each.day === day && each.start === start);
    let opening = start;
    for (const booked of [...new Set(days.concat(day ?? [], earlier?.days ?? []))].sort((a, b) =>
      Number(a - b),
    )) {
      const closing = opening === null ? null : opening + (totals.get(booked) ?? 0n);
      const part = { name, day, start, days, opening, closing, entries: entries.get(`${booked}`) ?? [] };
      if (head.isReport) this.#addReport(part, this.#dayOf(head, booked));
      else this.#addStatement(part, this.#dayOf(head, booked));
      opening = closing;
    }
  }

  #addStatement(part: Part, { parts, reported, reports }: BankStatementDay): void {
    const versions = versionsOf(part, parts);
    const texts = byText(part.entries.toReversed());
    const provisional = [...reported].flatMap(([text, ids]) => ids.map((id) => ({ text, id })));
    for (const { text, id } of [...versions.flatMap(({ entries }) => entries), ...provisional]) {
      const entry = texts.get(text)?.pop();
      if (entry) entry.id = id;
      else this.dropped.add(id);
    }
    for (const entry of part.entries) this.#latest.set(entry.id, entry);
    reported.clear();
    reports.clear();
    if (versions.length === 0) parts.push(part);
    else {
      this.hasNewBalance ||= versions.at(-1)!.closing !== part.closing;
      parts.splice(parts.indexOf(versions[0]!), versions.length, part);
    }
  }

  /** A report has only new entries, unless it repeats a bank's reference, an earlier report, or all of them and more. */
  #addReport(part: Part, { parts, reported, reports }: BankStatementDay): void {
    if (parts.length > 0) return;
    const texts = byText(part.entries);
    const surpluses = () => [...reported].map(([text, ids]) => (texts.get(text)?.length ?? 0) - ids.length);
    const isCumulative =
      texts.size >= reported.size &&
      surpluses().every((surplus) => surplus >= 0) &&
      (texts.size > reported.size || surpluses().some((surplus) => surplus > 0));
    const repeats = isCumulative || reports.has(signatureOf(part));
    for (const [text, entries] of texts) {
      const known = reported.get(text) ?? [];
      const repeated = repeats || entries[0]!.hasReference ? known : [];
      for (const [at, entry] of entries.entries()) {
        entry.id = repeated[at] ?? entry.id;
        this.#latest.set(entry.id, entry);
      }
      reported.set(text, known.concat(entries.slice(repeated.length).map(({ id }) => id)));
    }
    reports.add(signatureOf(part));
  }
}
