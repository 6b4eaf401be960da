import { extname } from 'node:path';
import { openCsv } from './csv.js';
import type { Source, SourceOptions } from './source.js';
import { openCamt053, openMt940 } from './statements.js';

type Opener = (path: string, options: SourceOptions) => Promise<Source>;

/** Readers of files by the ending of their names, in small letters. */
const BY_ENDING: Readonly<Record<string, Opener>> = {
  '.csv': openCsv,
  '.xml': openCamt053,
  '.sta': openMt940,
  '.mt940': openMt940,
  '.940': openMt940,
};

/**
 * Opens a source by its name or URL. The ending of a name says what it is, never its content; a file of no known ending is CSV.
 * @throws `SourceError`, `TableError`
 */
export async function openSource(name: string, options: SourceOptions = {}): Promise<Source> {
  return (BY_ENDING[extname(name).toLowerCase()] ?? openCsv)(name, options);
}
