import { extname } from 'node:path';
import { expectChoices } from './choices.js';
import { openCsv } from './csv.js';
import { openDuckdb } from './duckdb.js';
import { isUrl, locate } from './locate.js';
import { openParquet } from './parquet.js';
import { openPostgres } from './postgres.js';
import type { Source, SourceOptions } from './source.js';
import { openCamt053, openMt940 } from './statements.js';
import { openXlsx } from './xlsx.js';

type Opener = (path: string, options: SourceOptions) => Promise<Source>;

/** Readers of files that have more than rows of text, and check their options themselves. */
const BINARY: Readonly<Record<string, Opener>> = {
  '.xlsx': openXlsx,
  '.xlsm': openXlsx,
  '.parquet': openParquet,
  '.duckdb': openDuckdb,
};

/** Readers of texts by the ending of their names, in small letters. */
const BY_ENDING: Readonly<Record<string, Opener>> = {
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
  const open = isUrl(from) ? openPostgres : BINARY[ending];
  if (!open) expectChoices(name, all, 'layout');
  return { ...(await (open ?? BY_ENDING[ending] ?? openCsv)(from, all)), name };
}
