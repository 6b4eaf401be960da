import { ConcordatError } from '../../../crypto/encoding/error.js';
import { formatDay } from '../../../data/schema/date.js';
import type { SourceRow } from '../../table/source-row.js';

/** Why a file of account statements was refused. It names no amount, account or text of the file. */
export type BankStatementError = {
  /** It is not of its format; entries do not add up to balances or totals; a page is missing, or a statement is there twice. */
  readonly code: 'SOURCE_STATEMENT_MALFORMED' | 'SOURCE_STATEMENT_UNBALANCED' | 'SOURCE_STATEMENT_SEQUENCE';
  /** The file. */
  readonly source: string;
  /** From 1. */
  readonly line: number;
  /** In words. */
  readonly reason: string;
};

/** Digits after the point at which amounts are held: the most that ISO 20022 allows. */
export const AMOUNT_SCALE = 5;

/** One booking. Texts are empty where there is none; days count from 1970-01-01. */
export interface Booking {
  readonly line: number;
  readonly booked: bigint;
  readonly valueDate: bigint | null;
  /** What it adds to the balance, times 10^5. */
  readonly amount: bigint;
  readonly isReversal: boolean;
  readonly bankReference: string;
  readonly ownerReference: string;
  readonly code: string;
  /** What one format has alone, by column. */
  readonly texts: Record<string, string>;
}

/** A booked balance. */
export interface Balance {
  readonly line: number;
  readonly currency: string;
  /** Times 10^5. */
  readonly amount: bigint;
  /** Whether it stands between two pages. */
  readonly isInterim: boolean;
}

/** A statement, or a page of one. */
export interface BankStatement {
  /** All that the file says to tell it from others of its account. */
  readonly id: string;
  readonly account: string;
  /** Its place among those of the account, and that of the page; 0 or NaN where the file does not say. */
  readonly number: number;
  readonly page: number;
  readonly opening: Balance;
  readonly closing: Balance;
  readonly entries: readonly Booking[];
}

/** What is found wrong or odd in one file. */
export class Diagnostics {
  readonly #noted = new Map<string, { line: number; count: number }>();

  constructor(private readonly source: string) {}

  /** @throws {@link BankStatementError} */
  refuse(line: number, reason: string, kind: 'MALFORMED' | 'UNBALANCED' | 'SEQUENCE' = 'MALFORMED'): never {
    const { source } = this;
    throw new ConcordatError<BankStatementError>(
      { code: `SOURCE_STATEMENT_${kind}`, source, line, reason },
      `${source}:${line}: ${reason}`,
    );
  }

  note(line: number, text: string): void {
    const known = this.#noted.get(text);
    if (known) known.count++;
    else this.#noted.set(text, { line, count: 1 });
  }

  get notices(): string[] {
    return [...this.#noted].map(
      ([text, { line, count }]) => `${text} (line ${line}${count > 1 ? `, and ${count - 1} more` : ''})`,
    );
  }
}

const COLUMNS = [
  'amount',
  'account',
  'currency',
  'booked',
  'value_date',
  'reversal',
  'reference',
  'occurrence',
  'amount_occurrence',
  'owner_reference',
  'code',
];
const TYPED = [true];

/**
 * The entries of statements as rows.
 *
 * References repeat or are missing, and two equal payments are two. So `occurrence` numbers the entries of one account, currency,
 * day and reference, and `amount_occurrence` those of one amount instead: by content, not by the order of the file.
 * @param texts the format's own columns
 * @throws {@link BankStatementError}
 */
export function statementTable(
  statements: readonly BankStatement[],
  texts: readonly string[],
  remarks: Diagnostics,
): { header: SourceRow; rows: SourceRow[] } {
  checkRepeats(statements, remarks);
  checkBalances(statements, remarks);
  const all = statements.flatMap(({ account, opening: { currency }, entries }) =>
    entries.map((entry) => {
      const { line, valueDate, ownerReference } = entry;
      const reference = entry.bankReference || ownerReference || 'NONREF';
      const cells = [
        amountText(entry.amount),
        account,
        currency,
        formatDay(entry.booked),
        valueDate === null ? '' : formatDay(valueDate),
        String(entry.isReversal),
        reference,
        '',
        '',
        ownerReference,
        entry.code,
        ...texts.map((name) => entry.texts[name] ?? ''),
      ];
      return { line, cells, typed: TYPED };
    }),
  );
  const sorted = all.toSorted(({ cells: a }, { cells: b }) => {
    const c = a.findIndex((cell, i) => cell !== b[i]);
    return c < 0 ? 0 : a[c]! < b[c]! ? -1 : 1;
  });
  for (const [column, by] of [
    ['occurrence', 'reference'],
    ['amount_occurrence', 'amount'],
  ] as const) {
    const places = ['account', 'currency', 'booked', by].map((name) => COLUMNS.indexOf(name));
    const counts = new Map<string, number>();
    for (const { cells } of sorted) {
      const group = JSON.stringify(places.map((c) => cells[c]));
      counts.set(group, (counts.get(group) ?? 0) + 1);
      cells[COLUMNS.indexOf(column)] = String(counts.get(group));
    }
  }
  return { header: { line: 1, cells: [...COLUMNS, ...texts] }, rows: all };
}

function amountText(amount: bigint): string {
  const digits = (amount < 0n ? -amount : amount).toString().padStart(AMOUNT_SCALE + 1, '0');
  return `${amount < 0n ? '-' : ''}${digits.slice(0, -AMOUNT_SCALE)}.${digits.slice(-AMOUNT_SCALE)}`;
}

function checkBalances(statements: readonly BankStatement[], remarks: Diagnostics): void {
  if (statements.length === 0) remarks.refuse(1, 'there is no statement in the file');
  const last = new Map<string, BankStatement>();
  for (const statement of statements) {
    const { account, opening, closing, entries } = statement;
    if (closing.currency !== opening.currency)
      remarks.refuse(closing.line, 'the balances are in two currencies');
    if (entries.reduce((sum, { amount }) => sum + amount, opening.amount) !== closing.amount)
      remarks.refuse(
        closing.line,
        `the closing balance is not that of line ${opening.line} plus the entries (${entries.length}): one is missing or wrong`,
        'UNBALANCED',
      );
    const accountKey = `${opening.currency} ${account}`;
    checkSequence(last.get(accountKey), statement, remarks);
    last.set(accountKey, statement);
  }
  for (const { closing } of last.values())
    if (closing.isInterim) remarks.refuse(closing.line, 'a page is missing after this one', 'SEQUENCE');
}

/** By numbers too: all statements of an account that is swept every night open and close alike. */
function checkSequence(before: BankStatement | undefined, next: BankStatement, remarks: Diagnostics): void {
  const { line, amount, isInterim } = next.opening;
  const follows = before?.closing.amount === amount;
  const skips = (count: 'number' | 'page'): boolean => !!before?.[count] && next[count] > before[count] + 1;
  if (isInterim !== (before?.closing.isInterim ?? false) || (isInterim && (!follows || skips('page'))))
    remarks.refuse(line, 'a page is missing before this one', 'SEQUENCE');
  if (before && !follows)
    remarks.note(
      line,
      'a statement does not open with the balance that the one before closed with: one may be missing',
    );
  else if (skips('number'))
    remarks.note(line, 'the numbers of the statements have a gap: one may be missing');
}

/** A copy may have an id of its own, and the statement of a month has the entries of its days: `occurrence` would count both. */
function checkRepeats(statements: readonly BankStatement[], remarks: Diagnostics): void {
  const seen = new Set<string>();
  /** By account, and by entry: the first page of the statement that is being read, or that had it. */
  const current = new Map<string, number>();
  const origins = new Map<string, number>();
  for (const [place, { id, account, opening, closing, entries }] of statements.entries()) {
    const accountKey = `${opening.currency} ${account}`;
    if (!opening.isInterim || !current.has(accountKey)) current.set(accountKey, place);
    const again = entries.filter(({ booked, amount, bankReference, ownerReference }) => {
      const entry = [accountKey, booked, amount, bankReference, ownerReference].join('\n');
      if (!origins.has(entry)) origins.set(entry, current.get(accountKey)!);
      return origins.get(entry) !== current.get(accountKey);
    });
    const [first] = entries;
    if (!first) continue;
    const outline = [
      accountKey,
      opening.amount,
      closing.amount,
      entries.length,
      first.booked,
      first.bankReference,
    ].join('\n');
    const isCopy =
      seen.has(outline) &&
      again.length === entries.length &&
      entries.some(({ bankReference }) => bankReference);
    if (isCopy || seen.has(`${outline}\n${id}`))
      remarks.refuse(opening.line, 'this statement is in the file twice', 'SEQUENCE');
    seen.add(outline).add(`${outline}\n${id}`);
    for (const { line } of again)
      remarks.note(
        line,
        'an entry has the day, amount and references of one in another statement, and both count: they may overlap',
      );
  }
}
