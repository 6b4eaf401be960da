import { isConcordatError } from '../errors/error.js';
import type { TableFile } from './bank-tables.js';
import type { Dialect } from './dialects/dialect.js';
import { decodeText, encodingOf } from './encodings/decode-text.js';
import { decodeStrictly } from './encodings/decoder.js';
import { type Encoding, isStreamable } from './encodings/encodings.js';
import { linesBeyondAscii, utf8Evidence } from './encodings/utf8-evidence.js';
import { locate } from './locate.js';
import { isBinarySource, openBytes } from './open.js';
import { chunksOf, textOf } from './readers/csv/open.js';
import type { SourceBytes } from './source-file.js';
import { throwTableError } from './table-error.js';

/**
 * Returns the setting that `--encoding` adds to a source's dialect. The option names the encoding of the
 * files that cannot be read without one, so that it does not garble a file in UTF-8 beside them.
 * @throws `CSV_ENCODING` if the file may be in either encoding
 */
export async function encodingSetting(
  name: string,
  dialect: Dialect,
  encoding: Encoding | undefined,
): Promise<{ encoding?: Encoding }> {
  if (!encoding || dialect.encoding || dialect.fixedWidth || isBinarySource(name)) return {};
  let line: number | null;
  try {
    const file = await openBytes(locate(name).from);
    try {
      const { more } = textOf(file, null, decodeText);
      while (more?.());
      line = ambiguousLine(file, encoding);
    } finally {
      file.close();
    }
  } catch (error) {
    if (!isConcordatError(error)) throw error;
    // The reader reports any other fault.
    return error.code === 'CSV_ENCODING' ? { encoding } : {};
  }
  if (line === null) return {};

  const reason = [
    `is valid both as ${encoding} and as UTF-8, so --encoding cannot tell which it is.`,
    `Declare the one in which this line looks right in the file's dialect, as "encoding": "${encoding}" or "utf-8"`,
  ].join(' ');
  return throwTableError({ code: 'CSV_ENCODING', file: name, line, reason });
}

/**
 * Returns the first line beyond ASCII of a file that is valid without a declaration, if nothing shows that
 * the file is not in the other encoding. Otherwise returns null.
 */
function ambiguousLine(file: SourceBytes, encoding: Encoding): number | null {
  const isUtf8 = encodingOf(file.name, file.read(0, Math.min(4, file.size)), null) === 'utf-8';
  if (!isUtf8 || encoding === 'utf-8' || !isStreamable(encoding)) return null;
  const [first] = linesBeyondAscii(chunksOf(file));
  if (!first || decodeStrictly(encoding, first.bytes) === null) return null;
  return utf8Evidence(linesBeyondAscii(chunksOf(file)), encoding).utf8Line === null ? first.line : null;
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
