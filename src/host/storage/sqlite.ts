/**
 * The SQLite binding under `SqliteFile`, and the meaning of its errors.
 */

import { createRequire } from 'node:module';
import { ConcordatError, isError } from '../../errors/error.js';
import { loadProblem, type PackageProblem, versionProblem } from '../../system/optional-packages.js';
import { facility } from '../../system/platform.js';
import type { LogError } from './log-error.js';

/** The part of `node:sqlite` that is used. */
export interface Sqlite {
  readonly DatabaseSync: new (path: string, options: { readonly readOnly: boolean }) => Database;
}

/** A connection to a database. */
export interface Database {
  prepare(sql: string): PreparedQuery;
  exec(sql: string): void;
  close(): void;
}

type Parameter = number | bigint | string | Uint8Array;

/** A row of a query's result, by column. */
export type Row = Readonly<Record<string, unknown>>;

/** A prepared query. */
export interface PreparedQuery {
  get(...values: Parameter[]): Row | undefined;
  all(...values: Parameter[]): Row[];
  run(...values: Parameter[]): unknown;
}

const PACKAGE = '@photostructure/sqlite';

// The primary result codes are listed in https://www.sqlite.org/rescode.html.
export const SQLITE_ERROR = 1;
const SQLITE_BUSY = 5;
export const SQLITE_READONLY = 8;
const SQLITE_IOERR = 10;
const SQLITE_CORRUPT = 11;
const SQLITE_FULL = 13;
const SQLITE_CANTOPEN = 14;
const SQLITE_NOTADB = 26;

/**
 * Loads SQLite. Node.js has it from 22.13 on, and the optional package is a port of that module to
 * Node.js 20.
 * @throws `SQLITE_PACKAGE_MISSING`
 */
export const loadSqlite = (): Sqlite => sqliteLoader()();

/**
 * The binding is chosen once, because two copies of SQLite in one process would release each other's locks.
 */
let binding: Sqlite | undefined;

export const sqliteLoader = facility((): Sqlite => (binding ??= loadRealSqlite()));

function loadRealSqlite(): Sqlite {
  const problem = versionProblem([PACKAGE]);
  if (problem) return fallBackToBuiltIn(problem);
  try {
    return createRequire(import.meta.url)(PACKAGE) as Sqlite;
  } catch (cause) {
    return fallBackToBuiltIn(loadProblem([PACKAGE], cause));
  }
}

function fallBackToBuiltIn({ install, needs, cause }: PackageProblem): Sqlite {
  const builtIn = process.getBuiltinModule('node:sqlite') as Sqlite | undefined;
  if (builtIn) return builtIn;
  throw new ConcordatError(
    { code: 'SQLITE_PACKAGE_MISSING', install },
    `a node stores its data in SQLite, so it needs either Node.js 22.13 or newer, or ${needs}`,
    { cause },
  );
}

/** Returns an error like SQLite's own for damage that SQLite does not notice. */
export const damageError = (reason: string): Error =>
  Object.assign(new Error(reason), { errcode: SQLITE_CORRUPT });

/** Returns the primary result code of an error of SQLite, and 0 for any other error. */
export function resultCodeOf(error: unknown): number {
  const { errcode = 0, message } = (error ?? {}) as { errcode?: number; message?: string };
  // The optional package gives no result code to the errors of `all`.
  return message === 'database disk image is malformed' ? SQLITE_CORRUPT : errcode & 0xff;
}

/** Returns whether an error says that another connection has locked the file. */
export const isBusy = (error: unknown): boolean => resultCodeOf(error) === SQLITE_BUSY;

/** Returns whether an error says that a file could not be opened, created or changed. */
export const isRefusedAccess = (error: unknown): boolean =>
  [SQLITE_CANTOPEN, SQLITE_READONLY].includes(resultCodeOf(error));

/** Returns whether an error says that the file is damaged, or is no database. */
export const isDamage = (error: unknown): boolean =>
  [SQLITE_CORRUPT, SQLITE_NOTADB].includes(resultCodeOf(error));

/**
 * Returns the name of SQLite's code if an error, or one of its causes, reports a full or failing disk, or
 * else null.
 */
export function diskFailureOf(error: unknown): 'SQLITE_FULL' | 'SQLITE_IOERR' | null {
  if (!isError(error)) return null;
  if (resultCodeOf(error) === SQLITE_FULL) return 'SQLITE_FULL';
  return resultCodeOf(error) === SQLITE_IOERR ? 'SQLITE_IOERR' : diskFailureOf(error.cause);
}

/**
 * Converts SQLite's error for a full or failing disk into one that the node waits out. Returns null for any
 * other.
 */
export function diskError(error: unknown, path: string): ConcordatError<LogError> | null {
  const cause = diskFailureOf(error);
  if (!cause) return null;
  const { message } = error as Error;
  const detail = { code: 'LOG_FAILED', path, operation: 'write', cause } as const;
  return new ConcordatError<LogError>(detail, `${path}: the disk is full or has failed (${message})`, {
    cause: error,
  });
}
