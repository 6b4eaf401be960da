import { scaleOf } from '../data/schema/field.js';
import { matchingRules } from '../data/schema/matching/compile.js';
import type { MatchingRules } from '../data/schema/matching/rules.js';
import { columnKey } from '../data/schema/normalise.js';
import type { Schema } from '../data/schema/schema.js';
import type { Value } from '../data/schema/value.js';
import { type Dialect, PLAIN_DIALECT } from './dialects/dialect.js';
import { AMOUNT_SCALE } from './readers/bank-statements/bank-statement.js';
import type { Source } from './source.js';
import { sourceError } from './source-error.js';
import type { ClosingBalance } from './source-row.js';
import { BookBuilder } from './table/book-builder.js';
import { type TableFindings, TableLoader } from './table/table-loader.js';

/** The maximum number of rows of a book. All of them are held in memory. */
const MAX_ROWS = 5_000_000;

/** A party's rows under a schema with matching rules. */
export interface Book extends TableFindings {
  /** The values of each row in schema order. Rows are in file order, and equal rows are all kept. */
  readonly rows: readonly (readonly Value[])[];
  /** The line of each row, from 1. */
  readonly lines: readonly number[];
  /** The closing balances that a bank statement states, in the unit and with the sign of the rules' amount. */
  readonly balances: readonly ClosingBalance[];
}

/**
 * Reads a source for bilateral matching, and always closes it. Headers, cells, dialects and errors are those of
 * `readSource`. A row whose `id` an earlier row has is a bad row.
 *
 * @param options `counterparty` is the other party of all rows if the source has no column for it
 * @throws `SCHEMA_INVALID` if the schema has no matching rules, and the errors of `readSource`
 */
export async function readBook(
  schema: Schema,
  source: Source,
  options: { readonly skipBadRows?: boolean | undefined; readonly counterparty?: string | undefined } = {},
): Promise<Book> {
  try {
    const rules = matchingRules(schema);
    const dialect = withCounterparty(rules, source, options.counterparty);
    const book = new BookBuilder(rules);
    const table = new TableLoader(schema, source, dialect, options.skipBadRows ?? false, book);
    for await (const rows of source.batches(table.wanted)) {
      table.add(rows);
      if (book.rows.length > MAX_ROWS)
        sourceError('SOURCE_TOO_LARGE', source.name, `more than ${MAX_ROWS} rows cannot be matched at once`);
    }
    const balances = closingBalances(rules, source, dialect);
    return { ...table.endBook(book), rows: book.rows, lines: book.lines, balances };
  } finally {
    await source.close();
  }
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
  return (source.balances ?? [])
    .filter(({ amount }) => (amount * multiplier) % divisor === 0n)
    .map((balance) => ({ ...balance, amount: (balance.amount * multiplier) / divisor }));
}
