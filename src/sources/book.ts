import { toHex, utf8 } from '../crypto/encoding/bytes.js';
import { hash } from '../crypto/hashes/hash.js';
import { matchingRules } from '../data/matching-rules/compile.js';
import type { MatchingRules } from '../data/matching-rules/rules.js';
import type { BankStatementHead, ClosingBalance } from '../data/matching-rules/statements.js';
import { compareValues } from '../data/resolve/field-claims.js';
import { scaleOf } from '../data/schema/field.js';
import { columnKey } from '../data/schema/normalise.js';
import type { Schema } from '../data/schema/schema.js';
import { type Dialect, PLAIN_DIALECT } from './dialects/dialect.js';
import { AMOUNT_SCALE } from './readers/bank-statements/bank-statement.js';
import type { Source } from './source.js';
import { sourceError } from './source-error.js';
import { BookBuilder, type ExportedRow } from './table/book-builder.js';
import { RowFilter } from './table/row-filter.js';
import { type TableFindings, TableLoader } from './table/table-loader.js';

/** The maximum number of rows of a book. All of them are held in memory. */
const MAX_ROWS = 5_000_000;

/** A party's rows under a schema with matching rules. */
export interface ExportedBook extends TableFindings {
  /** The rows in file order. Equal rows are all kept. */
  readonly rows: ExportedRow[];
  /** Returns a digest of the rows, as 32 hexadecimal digits. */
  digest(): string;
  /** The closing balances that a bank statement states, in the unit and with the sign of the rules' amount. */
  readonly balances: readonly ClosingBalance[];
  readonly statements: readonly BankStatementHead[];
}

/**
 * Reads a source for bilateral matching, and always closes it. Headers, cells, dialects and errors are those of
 * `readSource`. A row whose `id` an earlier row has is a bad row.
 *
 * @param options `counterparty` is the other party of all rows if the source has no column for it, and
 * `cancelledWhere` has the conditions that a row must all meet to count as cancelled
 * @throws `SCHEMA_INVALID` if the schema has no matching rules, and the errors of `readSource`
 */
export async function readBook(
  schema: Schema,
  source: Source,
  options: {
    readonly skipBadRows?: boolean | undefined;
    readonly counterparty?: string | undefined;
    readonly cancelledWhere?: readonly string[] | undefined;
  } = {},
): Promise<ExportedBook> {
  try {
    const rules = matchingRules(schema);
    const dialect = withCounterparty(rules, source, options.counterparty);
    const book = new BookBuilder(rules, options.counterparty ?? '');
    const table = new TableLoader(schema, source, dialect, options.skipBadRows ?? false, book);
    const where = options.cancelledWhere ?? [];
    const marks = new RowFilter(
      schema,
      table.mapping,
      source.name,
      { ...dialect, where },
      (field, row) => table.peek(row)![field]!,
    );
    if (where.length > 0) book.isCancelled = (row) => marks.keeps(row);
    for await (const rows of source.batches(new Set([...table.wanted, ...marks.columns]))) {
      table.add(rows);
      if (book.rows.length > MAX_ROWS)
        sourceError('SOURCE_TOO_LARGE', source.name, `more than ${MAX_ROWS} rows cannot be matched at once`);
    }
    const balances = closingBalances(rules, source, dialect);
    const { statements = [] } = source;
    return {
      ...table.endBook(book),
      rows: book.rows,
      digest: digestOf.bind(null, book.rows, statements),
      balances,
      statements,
    };
  } finally {
    await source.close();
  }
}

/** The number of rows that are hashed at once. */
const DIGEST_ROWS = 1024;

/** Returns the digest of an export's rows, as 32 hexadecimal digits. */
export function digestOf(
  rows: readonly ExportedRow[],
  statements: readonly BankStatementHead[] = [],
): string {
  let digest = hash('book-export', utf8(statements.map(Object.values).join('\n')));
  for (let at = 0; at < rows.length; at += DIGEST_ROWS) {
    const texts = rows
      .slice(at, at + DIGEST_ROWS)
      .map(({ values, entry, isCancelled }) => [
        values.map((value) => `${value ?? ''}`),
        entry?.text,
        isCancelled,
      ]);
    digest = hash('book-export', digest, utf8(JSON.stringify(texts)));
  }
  return toHex(digest.subarray(0, 16));
}

/** Returns the source's dialect, with the counterparty as a constant if neither a column nor a constant gives it. */
function withCounterparty(rules: MatchingRules, source: Source, counterparty: string | undefined): Dialect {
  const { header, dialect = PLAIN_DIALECT } = source;
  if (counterparty === undefined || rules.counterparty === null) return dialect;
  const { name, columns } = rules.fields[rules.counterparty]!;
  const present = new Set(header.cells.map(columnKey));
  if (columns.some((column) => present.has(columnKey(column)))) return dialect;
  return { ...dialect, constants: { [name]: counterparty, ...dialect.constants } };
}

/** Converts a statement's balances. There are none if rows were filtered, because the rest would not add up to them. */
function closingBalances(rules: MatchingRules, source: Source, dialect: Dialect): ClosingBalance[] {
  const field = rules.fields[rules.amount]!;
  const isBankStatementAmount = field.columns.some((column) => columnKey(column) === 'amount');
  if (!isBankStatementAmount || dialect.where.length > 0) return [];
  const sign = dialect.negate.includes(field.name) ? -1n : 1n;
  const multiplier = sign * 10n ** BigInt(scaleOf(field));
  const divisor = 10n ** BigInt(AMOUNT_SCALE);
  const converted = (amount: bigint | null): bigint | null =>
    amount === null || (amount * multiplier) % divisor !== 0n ? null : (amount * multiplier) / divisor;
  const ends = new Map<string, [first: BankStatementHead, last: BankStatementHead]>();
  const inOrder = (a: BankStatementHead, b: BankStatementHead) =>
    compareValues(a.day, b.day) || Number(a.name) - Number(b.name) || 0;
  for (const each of (source.statements ?? []).toSorted(inOrder)) {
    const key = `${each.currency} ${each.account}`;
    ends.set(key, [ends.get(key)?.[0] ?? each, each]);
  }
  return [...ends.values()].flatMap(([first, { account, currency, day, closing, isReport }]) => {
    const amount = converted(closing);
    const start = converted(first.opening);
    const opening = start === null ? undefined : { amount: start, day: first.day };
    return amount === null ? [] : { account, currency, amount, day, opening, isReport };
  });
}
