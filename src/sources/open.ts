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

/** The readers of binary formats, by lower-case file extension. They validate their own options. */
const BINARY_READERS: Readonly<Record<string, Opener>> = {
  '.xlsx': openXlsx,
  '.xlsm': openXlsx,
  '.parquet': openParquet,
  '.duckdb': openDuckdb,
};

/** The readers of text formats, by lower-case file extension. */
const TEXT_READERS: Readonly<Record<string, Opener>> = {
  '.csv': openCsv,
  '.xml': openCamt053,
  '.sta': openMt940,
  '.mt940': openMt940,
  '.940': openMt940,
};

/**
 * Opens a source by its name or URL. The file extension selects the reader, never the content, and a file
 * with an unknown extension is read as CSV.
 * @param name a file path, `data.xlsx#Sheet`, `data.duckdb#table`, `postgres://user@host/database#table`, or
 * a `NAME.source.json` file that gives one of these as `from` along with options. Options in the name take
 * precedence over `options`.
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
