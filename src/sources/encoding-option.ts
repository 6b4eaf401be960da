import { isConcordatError } from '../errors/error.js';
import type { TableFile } from './bank-tables.js';
import type { Dialect } from './dialects/dialect.js';
import { decodeText } from './encodings/decode-text.js';
import type { Encoding } from './encodings/encodings.js';
import { locate } from './locate.js';
import { isBinarySource, openBytes } from './open.js';
import { textOf } from './readers/csv/open.js';

/**
 * Returns the setting that `--encoding` adds to a source's dialect. The option names the encoding of the
 * files that cannot be read without one, so that it does not garble a file in UTF-8 beside them.
 */
export async function encodingSetting(
  name: string,
  dialect: Dialect,
  encoding: Encoding | undefined,
): Promise<{ encoding?: Encoding }> {
  if (!encoding || dialect.encoding || dialect.fixedWidth || isBinarySource(name)) return {};
  try {
    const file = await openBytes(locate(name).from);
    try {
      const { more } = textOf(file, null, decodeText);
      while (more?.());
    } finally {
      file.close();
    }
  } catch (error) {
    if (!isConcordatError(error)) throw error;
    // The reader reports any other fault.
    if (error.code === 'CSV_ENCODING') return { encoding };
  }
  return {};
}

/** Returns the files with the settings that `--encoding` adds to their dialects. */
export async function withEncoding(
  files: readonly TableFile[],
  encoding: Encoding | undefined,
): Promise<TableFile[]> {
  const all: TableFile[] = [];
  for (const each of files) {
    const setting = await encodingSetting(each.file, each.dialect, encoding);
    all.push(setting.encoding ? { ...each, dialect: { ...each.dialect, ...setting } } : each);
  }
  return all;
}
