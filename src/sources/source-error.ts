import { ConcordatError, errorMessage, isConcordatError } from '../errors/error.js';

/** The details of the error for a source that could not be opened, or read to its end. */
export type SourceError = {
  /**
   * The kind of failure.
   * - `SOURCE_PACKAGE_MISSING`: an optional package is missing, has an unsupported version, or fails to load.
   * - `SOURCE_INVALID`: the name or options are incomplete or wrong.
   * - `SOURCE_UNREADABLE`: the source is missing, damaged, refused by its server, or changed while it was
   *   read.
   * - `SOURCE_TOO_LARGE`: the source exceeds a limit.
   * - `SOURCE_COLUMN_TYPE`: a needed column has a type without exact values.
   */
  readonly code:
    | 'SOURCE_PACKAGE_MISSING'
    | 'SOURCE_INVALID'
    | 'SOURCE_UNREADABLE'
    | 'SOURCE_TOO_LARGE'
    | 'SOURCE_COLUMN_TYPE';
  /** The name of the source, without any password. */
  readonly source: string;
  /** The name of the column, for `SOURCE_COLUMN_TYPE`. */
  readonly column?: string;
  /** A human-readable reason, with advice if there is any. */
  readonly reason: string;
  /** @internal Set if the source changed while it was read, so that another read may succeed. */
  readonly hasChanged?: true;
  /** @internal PostgreSQL's code for its error. Unlike the server's message, it never quotes a cell. */
  readonly sqlState?: string;
};

/** Throws a typed `SourceError`. */
export function throwSourceError(code: SourceError['code'], source: string, reason: string): never {
  throw new ConcordatError<SourceError>({ code, source, reason }, `${source}: ${reason}`);
}

/** Throws `SOURCE_UNREADABLE` for a source that was written to or replaced during a read. */
export function throwSourceChanged(source: string): never {
  const reason = 'it changed while it was read';
  const detail = { code: 'SOURCE_UNREADABLE', source, reason, hasChanged: true } as const;
  throw new ConcordatError<SourceError>(detail, `${source}: ${reason}`);
}

/**
 * Rethrows an error from a package or the operating system as `SOURCE_UNREADABLE`. Errors of this library
 * pass unchanged.
 * @param remedy the advice that follows the error's message
 * @param sqlState the code of the error, if a database server has sent it
 */
export function throwSourceFailed(source: string, error: unknown, remedy?: string, sqlState?: string): never {
  if (isConcordatError(error)) throw error;
  const message = errorMessage(error).split('\n', 1)[0]!.slice(0, 300);
  const reason = remedy ? `${message}; ${remedy}` : message;
  const detail = { code: 'SOURCE_UNREADABLE', source, reason, ...(sqlState && { sqlState }) } as const;
  throw new ConcordatError<SourceError>(detail, `${source}: ${reason}`);
}

/** Throws `SOURCE_COLUMN_TYPE`. */
export function throwColumnTypeError(source: string, column: string, type: string): never {
  const consent = /^(float|double|double precision|real)$/i.test(type)
    ? ', or declare "floats": "round" in a dialect'
    : '';
  const reason = [
    `column ${JSON.stringify(column)} is ${type}, which has no exact reading:`,
    `cast it to a decimal or a text where it is exported${consent};`,
    'under --key, --ignore leaves it out, and it is then not compared',
  ].join(' ');
  throw new ConcordatError<SourceError>(
    { code: 'SOURCE_COLUMN_TYPE', source, column, reason },
    `${source}: ${reason}`,
  );
}
