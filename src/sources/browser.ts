/**
 * The part of `concordat/sources` that needs no Node.js API. Bundlers resolve the entry to this file through
 * the `browser` export condition.
 */

export {
  DELIMITERS,
  type DebitMarks,
  type Debits,
  type Dialect,
  type DialectError,
  defineDialect,
  expectDialectFields,
  PLAIN_DIALECT,
} from './dialects/dialect.js';
export { plainNumber } from './dialects/plain-number.js';
export { ENCODINGS, type Encoding } from './encodings/encodings.js';
export type { BankStatementError } from './readers/bank-statements/bank-statement.js';
export { STATEMENT_SCHEMAS, statementSchema } from './readers/bank-statements/schemas.js';
export { MAX_TABLE_BYTES, type ReadCsvOptions, readCsv } from './readers/csv/read-csv.js';
export type { CellSample, ColumnSummary } from './table/column-summary.js';
export type { SourceRow, TableInfo } from './table/source-row.js';
export { type BadCell, type BadRow, type TableError, tableError } from './table/table-error.js';
export type { ReadTable } from './table/table-loader.js';
