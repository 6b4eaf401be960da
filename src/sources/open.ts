import { extname } from 'node:path';
import { isUrl, locate } from './locate.js';
import { expectSupportedOptions } from './options.js';
import { openCamt053, openMt940 } from './readers/bank-statements/open.js';
import { openCsv } from './readers/csv/open.js';
import { openDuckdb } from './readers/duckdb/open.js';
import { openParquet } from './readers/parquet/open.js';
import { openPostgres } from './readers/postgres/open.js';
import { openXlsx } from './readers/xlsx/open.js';
import type { Source, SourceOptions } from './source.js';

type Opener = (path: string, options: SourceOptions) => Promise<Source>;

/** Readers of files that have more than rows of text, and check their options themselves. */
const BINARY_READERS: Readonly<Record<string, Opener>> = {
  '.xlsx': openXlsx,
  '.xlsm': openXlsx,
  '.parquet': openParquet,
  '.duckdb': openDuckdb,
};

/** Readers of texts by the ending of their names, in small letters. */
const TEXT_READERS: Readonly<Record<string, Opener>> = {
  '.csv': openCsv,
  '.xml': openCamt053,
  '.sta': openMt940,
  '.mt940': openMt940,
  '.940': openMt940,
};

/**
 * Opens a source by its name or URL. The ending of a name says what it is, never its content; a file of no known ending is CSV.
 * @param name a file, `book.xlsx#Sheet`, `book.duckdb#table`, `postgres://user@host/database#table`, or a `NAME.source.json`
 * with one of these as `from`, and options; what the name says goes before `options`
 * @throws `SourceError`, `TableError`
 */
export async function openSource(name: string, options: SourceOptions = {}): Promise<Source> {
  const { from, options: named } = locate(name);
  const all = { ...options, ...named };
  const ending = extname(from).toLowerCase();
  const open = isUrl(from) ? openPostgres : BINARY_READERS[ending];
  if (!open) expectSupportedOptions(name, all, 'layout');
  return { ...(await (open ?? TEXT_READERS[ending] ?? openCsv)(from, all)), name };
}
