/** Opens the files of `--key` and of inference, for which no schema says what columns to expect. */

import { columnKey } from '../../data/schema/normalise.js';
import { isConcordatError } from '../../errors/error.js';
import { throwInputError } from '../../system/errors.js';
import { readJson } from '../../system/input.js';
import { dialectFileOf } from '../bank-tables.js';
import { defineDialect, respellDialect } from '../dialects/define-dialect.js';
import { encodingSetting } from '../encoding-option.js';
import type { Encoding } from '../encodings/encodings.js';
import { hasNumber } from '../layout/header-row.js';
import { isUrl } from '../locate.js';
import type { Source } from '../source.js';
import type { DialectJson } from './notation.js';

/** The dialect file beside a source, which need not exist. */
export interface DialectFile {
  /** The path of the file. Null for the URL of a database, which can have none. */
  readonly path: string | null;
  /** The content of the file, or null if it does not exist. */
  readonly declared: DialectJson | null;
}

/**
 * Calls `read` with the dialect that the file beside a source and `--encoding` declare. Errors then name the
 * file at fault.
 */
export async function withDialectOf<T>(
  file: string,
  encoding: Encoding | undefined,
  read: (dialect: DialectJson, dialectFile: DialectFile) => Promise<T>,
): Promise<T> {
  const declaredIn = dialectFileOf(file);
  const path = declaredIn ?? (isUrl(file) ? null : `${file}.dialect.json`);
  const declared = declaredIn ? respellDialect(readJson(declaredIn) as DialectJson) : null;
  try {
    const setting = await encodingSetting(file, defineDialect(declared ?? {}), encoding);
    return await read({ ...declared, ...setting }, { path, declared });
  } catch (cause) {
    if (!isConcordatError(cause) || 'file' in cause.detail || 'source' in cause.detail) throw cause;
    const faulty = (cause.code === 'DIALECT_INVALID' && declaredIn) || file;
    return throwInputError(faulty, cause.message, {}, { cause });
  }
}

/** Adds the delimiter that a source was found to have, so that its backslashes get only a notice. */
export const withDelimiterOf = ({ delimiter = ',' }: Source, dialect: DialectJson): DialectJson =>
  delimiter === ',' ? dialect : { ...dialect, delimiter };

/** The header of a file. */
interface Headed {
  readonly columns: readonly string[];
  /** Whether the source is a text table or a sheet, which may lack a header or end with totals. */
  readonly hasLayout: boolean;
}

/** Returns a file's names, or none if its first row may be a record, which the other files would have too. */
const namesOf = ({ columns, hasLayout }: Headed): readonly string[] =>
  hasLayout && hasNumber({ line: 1, cells: columns }) ? [] : columns;

/**
 * Reads each file with the names of the key as the expected columns. If that leaves a file's layout in doubt,
 * or gives it names that no other file has, it is read again with the names of the others. That reading
 * knows more, so its refusal stands.
 * @param keyValues the values of `--key`, each of which is a header or a list of them
 * @param read reads the file with this index, and gets the results so far by their indexes
 */
export async function readByCommonNames<T extends Headed>(
  count: number,
  keyValues: readonly string[],
  read: (index: number, names: readonly string[], results: readonly (T | undefined)[]) => Promise<T>,
): Promise<T[]> {
  // A header with commas counts as much as all the names that it would otherwise list.
  const keyNames = keyValues.flatMap((value) => value.split(',').flatMap((part) => [part, value]));
  const results: (T | undefined)[] = [];
  const doubts: unknown[] = [];
  for (let i = 0; i < count; i++) {
    try {
      results[i] = await read(i, keyNames, results);
    } catch (error) {
      if (!isConcordatError(error, 'CSV_MALFORMED')) throw error;
      doubts[i] = error;
    }
  }

  for (let i = 0; i < count; i++) {
    const others = results.flatMap((other, j) => (j === i || !other ? [] : namesOf(other)));
    const known = new Set(others.map(columnKey).filter(Boolean));
    const own = results[i];
    const shared = own?.columns.filter((name) => known.has(columnKey(name))) ?? [];
    const isOdd = !own || (own.hasLayout && shared.length < Math.min(own.columns.length, known.size));
    if (isOdd && known.size > 0) results[i] = await read(i, [...keyNames, ...known], results);
    if (!results[i]) throw doubts[i];
  }
  return results as T[];
}
