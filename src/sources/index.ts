/**
 * Reads a bank's records from files and databases into a `Dataset`. A value is either read exactly or
 * refused.
 *
 * {@link openSource} opens a file or a table, and {@link readSource} parses its cells under a schema. In a
 * browser bundle, this entry has only {@link readCsv}, {@link defineDialect} and {@link bankStatementSchema}.
 *
 * @module concordat/sources
 *
 * @categoryDescription Reading
 * Open a file or a database table, and read it into a dataset.
 *
 * @categoryDescription Formats
 * Describe how one bank writes its numbers, dates and columns, or use a schema for bank statements.
 */

// To add a format, create `readers/FORMAT/open.ts` and list it in `open.ts` and `locate.ts`. A binary format
// gets a `decoder.ts` instead, which runs in the process that `readers/sandbox-process.ts` defines.
export { defineDialect } from './dialects/define-dialect.js';
export type { DebitMarks, Dialect } from './dialects/dialect.js';
export type { Encoding } from './encodings/encodings.js';
export type { Notice } from './notice.js';
export { openSource } from './open.js';
export { bankStatementSchema } from './readers/bank-statements/schemas.js';
export { type ReadCsvOptions, readCsv } from './readers/csv/read-csv.js';
export { readSource, type Source, type SourceOptions } from './source.js';
export type { SourceRow, TableInfo } from './source-row.js';
export type { ReadTable } from './table/table-loader.js';
export type { BadRow } from './table-error.js';
