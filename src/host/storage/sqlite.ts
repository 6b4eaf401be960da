/**
 * The SQLite binding that a node's stores share, and the meaning of its errors.
 */

import { createRequire } from 'node:module';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { facility } from '../../system/platform.js';

/** The part of `node:sqlite` that the stores use. */
export interface Sqlite {
  readonly DatabaseSync: new (path: string, options: { readonly readOnly: boolean }) => Database;
}

/** A connection to a database. */
export interface Database {
  prepare(sql: string): PreparedQuery;
  exec(sql: string): void;
  close(): void;
}

type Parameter = number | string | Uint8Array;

/** A prepared query. By convention, it names its main column `value`. */
export interface PreparedQuery {
  get(...values: Parameter[]): { readonly value: unknown; readonly checksum?: unknown } | undefined;
  all(...values: Parameter[]): { readonly value: unknown; readonly checksum?: unknown }[];
  run(...values: Parameter[]): unknown;
}

const INSTALL = 'npm install @photostructure/sqlite@1.2.1';

// The primary result codes are listed in https://www.sqlite.org/rescode.html.
const SQLITE_BUSY = 5;
const SQLITE_IOERR = 10;
const SQLITE_CORRUPT = 11;
const SQLITE_FULL = 13;
const SQLITE_NOTADB = 26;

/**
 * Loads SQLite. Node.js has it from 22.13 on, and the optional package is a port of that module to Node.js 20.
 * @throws `SQLITE_PACKAGE_MISSING`
 */
export const loadSqlite = (): Sqlite => sqliteLoader()();

export const sqliteLoader = facility(loadRealSqlite);

function loadRealSqlite(): Sqlite {
  try {
    return createRequire(import.meta.url)('@photostructure/sqlite') as Sqlite;
  } catch (cause) {
    const builtIn = process.getBuiltinModule('node:sqlite') as Sqlite | undefined;
    if (builtIn) return builtIn;
    throw new ConcordatError(
      { code: 'SQLITE_PACKAGE_MISSING', install: INSTALL },
      `a node stores its data in SQLite, which this Node.js lacks: use Node.js 22.13 or newer, or run ${INSTALL}`,
      { cause },
    );
  }
}

/** Returns a plain array, because the `slice` of a `Buffer` does not copy. */
export function plainBytes(value: unknown): Uint8Array {
  const { buffer, byteOffset, length } = value as Uint8Array;
  return new Uint8Array(buffer, byteOffset, length);
}

/** Runs `write` in one transaction, which is rolled back if it throws. */
export function inTransaction<T>(database: Database, write: () => T): T {
  database.exec('BEGIN IMMEDIATE');
  try {
    const result = write();
    database.exec('COMMIT');
    return result;
  } catch (error) {
    try {
      database.exec('ROLLBACK');
    } catch {
      // After some failures, such as a full disk, SQLite has rolled back already. The first error is the cause.
    }
    throw error;
  }
}

/** Returns the primary result code of an error of SQLite, and 0 for any other error. */
export const resultCodeOf = (error: unknown): number =>
  ((error as { errcode?: number } | null)?.errcode ?? 0) & 0xff;

/** Returns whether an error says that another connection has locked the file. */
export const isBusy = (error: unknown): boolean => resultCodeOf(error) === SQLITE_BUSY;

/** Returns whether an error says that the file is damaged, or is no database. */
export const isDamage = (error: unknown): boolean =>
  [SQLITE_CORRUPT, SQLITE_NOTADB].includes(resultCodeOf(error));

/** Returns the name of SQLite's code if an error, or one of its causes, reports a full or failing disk, or else null. */
export function diskFailureOf(error: unknown): 'SQLITE_FULL' | 'SQLITE_IOERR' | null {
  if (!(error instanceof Error)) return null;
  if (resultCodeOf(error) === SQLITE_FULL) return 'SQLITE_FULL';
  return resultCodeOf(error) === SQLITE_IOERR ? 'SQLITE_IOERR' : diskFailureOf(error.cause);
}
