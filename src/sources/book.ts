import { toHex, utf8 } from '../crypto/encoding/bytes.js';
import { unlessRefused } from '../crypto/encoding/error.js';
import { hash } from '../crypto/hashes/hash.js';
import { matchingRules } from '../data/matching-rules/compile.js';
import type { MatchingRules } from '../data/matching-rules/rules.js';
import type { BankStatementHead } from '../data/matching-rules/statements.js';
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

type Heads = readonly (BankStatementHead | null)[];

/** A party's rows under a schema with matching rules. */
export interface ExportedBook extends TableFindings {
  /** The rows in file order. Equal rows are all kept. */
  readonly rows: ExportedRow[];
  /** The ids of the rows that are marked as cancelled, or that `where` excludes. */
  readonly excludedIds: ReadonlySet<string>;
  /** Returns a digest of the rows, as 32 hexadecimal digits. */
  digest(): string;
  /** The statement of each page, in the terms of the rows, if the source has bank statements. */
  readonly statements: Heads | undefined;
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
    const filterOf = (where: readonly string[]) =>
      new RowFilter(schema, table.mapping, source.name, { ...dialect, where }, table.peekField.bind(table));
    const where = options.cancelledWhere ?? [];
    const marks = filterOf(where);
    if (where.length > 0) book.isCancelled = (row) => marks.keeps(row);
    for await (const rows of source.batches(new Set([...table.wanted, ...marks.columns]))) {
      table.add(rows, (row) => {
        // Without its id, an excluded row counts as absent, and a book then asks before it cancels it.
        if (book.excludedIds.size < MAX_ROWS)
          unlessRefused(() => book.exclude((field) => table.peekField(field, row)));
      });
      if (book.rows.length > MAX_ROWS)
        sourceError('SOURCE_TOO_LARGE', source.name, `more than ${MAX_ROWS} rows cannot be matched at once`);
    }
    const findings = table.endBook(book);
    const accounts = filterOf(dialect.where.filter((text) => /^\s*(account|currency)\b/i.test(text)));
    const statements = convertHeads(rules, source, book.rows, table, accounts);
    const { rows, excludedIds } = book;
    return { ...findings, rows, excludedIds, digest: digestOf.bind(null, rows, statements), statements };
  } finally {
    await source.close();
  }
}

/** The number of rows that are hashed at once. */
const DIGEST_ROWS = 1024;

/** Returns the digest of an export's rows, as 32 hexadecimal digits. */
export function digestOf(rows: readonly ExportedRow[], statements: Heads = []): string {
  let digest = hash('book-export', utf8(statements.map((head) => Object.values(head ?? {})).join('\n')));
  for (let at = 0; at < rows.length; at += DIGEST_ROWS) {
    const texts = rows
      .slice(at, at + DIGEST_ROWS)
      .map(({ values, page, isCancelled }) => [values.map((value) => `${value ?? ''}`), page, isCancelled]);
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

/**
 * Converts a source's statements to the terms of its rows: the same names of accounts, and the same unit and sign.
 * @param accounts leaves out the statements of accounts that the dialect excludes
 */
function convertHeads(
  rules: MatchingRules,
  { name, header, statements, dialect = PLAIN_DIALECT }: Source,
  rows: readonly ExportedRow[],
  table: TableLoader<Schema>,
  accounts: RowFilter,
): Heads | undefined {
  if (!statements) return undefined;
  const field = rules.fields[rules.amount]!;
  const multiplier = (dialect.negate.includes(field.name) ? -1n : 1n) * 10n ** BigInt(scaleOf(field));
  const divisor = 10n ** BigInt(AMOUNT_SCALE);
  const tooFine = `a balance has more decimals than "${field.name}": raise its scale`;
  const inUnit = (amount: bigint): bigint => {
    if ((amount * multiplier) % divisor !== 0n) sourceError('SOURCE_INVALID', name, tooFine);
    return (amount * multiplier) / divisor;
  };
  const totals = new Map<BankStatementHead | null | undefined, bigint>();
  for (const { page, values } of rows)
    totals.set(statements[page!], (totals.get(statements[page!]) ?? 0n) + (values[rules.amount] as bigint));
  const convert = (head: BankStatementHead): BankStatementHead | null => {
    const cells = header.cells.map((column) =>
      column === 'account' || column === 'currency' ? head[column] : '',
    );
    const row = { line: head.line, cells };
    if (!accounts.keeps(row)) return null;
    const [account, currency] = (['account', 'currency'] as const).map(
      (role) =>
        `${(rules[role] === null ? null : unlessRefused(() => table.peekField(rules[role]!, row))) ?? head[role]}`,
    );
    const opening = inUnit(head.opening);
    const closing = inUnit(head.closing);
    const isFiltered = dialect.where.length > 0 && opening + (totals.get(head) ?? 0n) !== closing;
    return { ...head, account: account!, currency: currency!, opening, closing, isFiltered };
  };
  const converted = new Map([...new Set(statements)].map((head) => [head, head && convert(head)]));
  return statements.map((head) => converted.get(head)!);
}
