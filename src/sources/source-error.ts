import { ConcordatError, isConcordatError } from '../crypto/encoding/error.js';

/** Why a source gives no rows, or no more. */
export type SourceError = {
  /**
   * An optional package is not installed; what to read is not said, or wrongly; it is missing, damaged, refused by its server or
   * changed meanwhile; it is beyond a bound; a column that is needed has a type without exact values.
   */
  readonly code:
    | 'SOURCE_PACKAGE_MISSING'
    | 'SOURCE_INVALID'
    | 'SOURCE_UNREADABLE'
    | 'SOURCE_TOO_LARGE'
    | 'SOURCE_COLUMN_TYPE';
  /** Its name, without a password. */
  readonly source: string;
  /** Of `SOURCE_COLUMN_TYPE`: the name of the column. */
  readonly column?: string;
  /** In words, with what to do. */
  readonly reason: string;
};

/** Throws a typed {@link SourceError}. */
export function sourceError(code: SourceError['code'], source: string, reason: string): never {
  throw new ConcordatError<SourceError>({ code, source, reason }, `${source}: ${reason}`);
}

/** Throws what a package or the system threw as `SOURCE_UNREADABLE`, and errors of this library as they are. */
export function sourceFailed(source: string, error: unknown): never {
  if (isConcordatError(error)) throw error;
  const message = error instanceof Error ? error.message : String(error);
  return sourceError('SOURCE_UNREADABLE', source, message.split('\n', 1)[0]!.slice(0, 300));
}

/** Optional packages, loaded; `SOURCE_PACKAGE_MISSING` says what to install. */
export async function importOptional<T>(source: string, names: string, loading: Promise<T>): Promise<T> {
  try {
    return await loading;
  } catch (error) {
    if (!/MODULE_NOT_FOUND/.test(String((error as { code?: unknown }).code))) sourceFailed(source, error);
    return sourceError('SOURCE_PACKAGE_MISSING', source, `reading it needs: npm install ${names}`);
  }
}

/** Throws `SOURCE_COLUMN_TYPE`. */
export function columnTypeError(source: string, column: string, type: string): never {
  const reason = `column ${JSON.stringify(column)} is ${type}, which has no exact reading: cast it to a decimal or a text where it is exported`;
  throw new ConcordatError<SourceError>(
    { code: 'SOURCE_COLUMN_TYPE', source, column, reason },
    `${source}: ${reason}`,
  );
}
