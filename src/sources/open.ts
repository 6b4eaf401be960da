import { extname } from 'node:path';
import { isUrl, locate } from './locate.js';
import { expectSupportedOptions } from './options.js';
import { BANK_STATEMENT_FORMATS } from './readers/bank-statements/archive.js';
import { openBankStatementArchive, openBankStatements } from './readers/bank-statements/open.js';
import { openCsv } from './readers/csv/open.js';
import { openDuckdb } from './readers/duckdb/open.js';
import { openParquet } from './readers/parquet/open.js';
import { openPostgres } from './readers/postgres/open.js';
import { openXlsx } from './readers/xlsx/open.js';
import type { Source, SourceOptions } from './source.js';
import { sourceError } from './source-error.js';

type Opener = (path: string, options: SourceOptions) => Promise<Source>;

/** The readers of binary formats, by lower-case file extension. They validate their own options. */
const BINARY_READERS: Readonly<Record<string, Opener>> = {
  '.xlsx': openXlsx,
  '.xlsm': openXlsx,
  '.parquet': openParquet,
  '.duckdb': openDuckdb,
};

const TEXT_FORMATS: readonly SourceOptions['format'][] = ['csv', 'mt940', 'camt053'];

/** Returns the path of a source that {@link openSource} reads as CSV, and null for any other source. */
export function csvPathOf(name: string): string | null {
  const { from, options } = locate(name);
  const ending = extname(from).toLowerCase();
  const isOther =
    isUrl(from) || ending in BINARY_READERS || ending in BANK_STATEMENT_FORMATS || ending === '.zip';
  return !isOther && Object.entries(options).every((option) => option.join() === 'format,csv') ? from : null;
}

/**
 * Opens a file or a database table, for {@link readSource}. The extension selects the reader, never the content:
 * `.xlsx`, `.xlsm`, `.parquet`, `.duckdb`, `.xml` for camt.052, camt.053 and camt.054, `.sta`, `.mt940` or `.940` for
 * MT940, and `.zip` for an archive of such statements. Any other file is read as CSV, unless `options.format` names
 * another format.
 *
 * @param name a file path, `data.xlsx#Sheet`, `data.duckdb#table`, `postgres://user@host/database#table`, or
 * a `NAME.source.json` file that gives one of these as `from` along with options. Options in the name take
 * precedence over `options`.
 * @throws {@link SourceError}, {@link TableError}, or a `SOURCE_BANK_STATEMENT_…` code for bank statements that are
 * malformed or do not add up
 * @category Reading
 * @experimental
 */
export async function openSource(name: string, options: SourceOptions = {}): Promise<Source> {
  const { from, options: named } = locate(name);
  const all = { ...options, ...named };
  const ending = extname(from).toLowerCase();
  const open = isUrl(from) ? openPostgres : BINARY_READERS[ending];
  if (open && all.format) sourceError('SOURCE_INVALID', name, '"format" applies only to text files');
  if (open) return { ...(await open(from, all)), name };
  expectSupportedOptions(name, all, 'layout');
  const format = all.format ?? BANK_STATEMENT_FORMATS[ending];
  if (format && !TEXT_FORMATS.includes(format))
    sourceError('SOURCE_INVALID', name, `"format" is none of ${TEXT_FORMATS.join(', ')}`);
  if (ending === '.zip' && format !== 'csv')
    return { ...(await openBankStatementArchive(from, format, all)), name };
  const source = format && format !== 'csv' ? openBankStatements(from, format, all) : openCsv(from, all);
  return { ...(await source), name };
}
