import { ConcordatError } from '../../../crypto/encoding/error.js';
import {
  type Database,
  inTransaction,
  isBusy,
  isDamage,
  loadSqlite,
  type PreparedQuery,
  plainBytes,
} from '../../../host/storage/sqlite.js';
import type { DurableEntries, ReplicaStore } from '../../core/state/store.js';

/**
 * The errors from opening an SQLite store.
 * @category Stores
 * @experimental
 */
export type SqliteError =
  /** This Node.js has no SQLite, and the optional package that replaces it is missing. */
  | { readonly code: 'SQLITE_PACKAGE_MISSING'; readonly install: string }
  /** Another process has the file open. Two replicas with one state would contradict each other. */
  | { readonly code: 'SQLITE_IN_USE'; readonly path: string }
  /** The file is truncated or damaged. The replica must rejoin with an empty store and `log: 'lost'`. */
  | { readonly code: 'SQLITE_DAMAGED'; readonly path: string }
  /** The file is a database of another application, or of another version of this one. */
  | { readonly code: 'SQLITE_FOREIGN'; readonly path: string };

/** "CcdR" in ASCII, which distinguishes the file from the databases of other applications. */
const APPLICATION_ID = 0x43636452;
const VERSION = 3;
/** The pages of 4 kB after which SQLite copies its own write-ahead log into the file, with three syncs. */
const WAL_PAGES = 4000;
/** The size of SQLite's page cache. */
const CACHE_KB = 16_000;

/** A parameter for bytes. Node.js 22 binds an array on an empty buffer as NULL. */
const BLOB = "coalesce(?, x'')";

const TABLES = `
  CREATE TABLE file.state (name TEXT PRIMARY KEY, value BLOB NOT NULL) WITHOUT ROWID;
  CREATE TABLE file.log (number INTEGER PRIMARY KEY, name TEXT NOT NULL, entry BLOB NOT NULL);
  PRAGMA file.application_id = ${APPLICATION_ID};
  PRAGMA file.user_version = ${VERSION};`;

/**
 * Stores a replica's state and logs in one SQLite file. Before Node.js 22.13 it needs the optional package
 * `@photostructure/sqlite`.
 *
 * A transaction survives the death of the process once it returns, and a power failure after the next
 * {@link SqliteStore.sync}, provided that the disk honours syncs. The
 * store does not detect tampering; the replica does when it reads.
 *
 * @example
 * ```ts
 * import { SqliteStore } from 'concordat/sqlite';
 *
 * const store = await SqliteStore.open('replica.db'); // Pass it to `openReplica` as `store`.
 * console.log(store.get('app/missing')); // null
 * store.close();
 * ```
 * @category Stores
 * @experimental
 */
export class SqliteStore implements ReplicaStore {
  readonly #get: PreparedQuery;
  readonly #names: PreparedQuery;
  readonly #put: PreparedQuery;
  readonly #remove: PreparedQuery;
  #isOpen = true;

  private constructor(private readonly database: Database) {
    this.#get = database.prepare('SELECT value FROM state WHERE name = ?');
    this.#names = database.prepare(
      'SELECT name AS value FROM state WHERE name >= ? AND name < ? ORDER BY name LIMIT ?',
    );
    this.#put = database.prepare(`INSERT OR REPLACE INTO state (name, value) VALUES (?, ${BLOB})`);
    this.#remove = database.prepare('DELETE FROM state WHERE name = ?');
  }

  /**
   * Opens or creates a file.
   * @throws {@link SqliteError}, or an error of SQLite
   */
  static async open(path: string): Promise<SqliteStore> {
    const { DatabaseSync } = loadSqlite();
    const database = new DatabaseSync(':memory:', { readOnly: false });
    try {
      attachFile(database, path);
      return new SqliteStore(database);
    } catch (error) {
      closeFile(database);
      if (isBusy(error))
        throw sqliteError(
          { code: 'SQLITE_IN_USE', path },
          `${path} is open in another process, so this would be a second copy of the replica`,
        );
      if (!isDamage(error)) throw error;
      throw sqliteError(
        { code: 'SQLITE_DAMAGED', path },
        `${path} is truncated or damaged: move it and its -wal file away, and start once with --log lost (in the library, log: 'lost')`,
        error,
      );
    }
  }

  get(name: string): Uint8Array | null {
    const row = this.#get.get(name);
    return row ? plainBytes(row.value) : null;
  }

  names(from: string, to: string, limit: number): readonly string[] {
    return this.#names.all(from, to, limit).map(({ value }) => value as string);
  }

  transact(changes: ReadonlyMap<string, Uint8Array | null>): void {
    inTransaction(this.database, () => {
      for (const [name, value] of changes)
        if (value === null) this.#remove.run(name);
        else this.#put.run(name, value);
    });
  }

  log(name: string): DurableEntries {
    const read = this.database.prepare('SELECT entry AS value FROM log WHERE name = ? ORDER BY number');
    const insert = this.database.prepare(`INSERT INTO log (name, entry) VALUES (?, ${BLOB})`);
    const clear = this.database.prepare('DELETE FROM log WHERE name = ?');
    const append = (entries: readonly Uint8Array[]): void => {
      for (const entry of entries) insert.run(name, entry);
    };
    return {
      get entries() {
        return read.all(name).map(({ value }) => plainBytes(value));
      },
      append: (entries) => {
        if (entries.length > 0) inTransaction(this.database, () => append(entries));
      },
      replace: (entries) =>
        inTransaction(this.database, () => {
          clear.run(name);
          append(entries);
        }),
    };
  }

  sync(): void {
    // SQLite has no call that only syncs. A commit under FULL syncs its whole write-ahead log, so this commits a
    // write that changes nothing.
    this.database.exec(
      `PRAGMA file.synchronous = FULL; PRAGMA file.user_version = ${VERSION}; PRAGMA file.synchronous = NORMAL`,
    );
  }

  /** The file's size in bytes. Freed pages are reused before it grows. */
  get bytes(): number {
    return readPragma(this.database, 'page_count') * readPragma(this.database, 'page_size');
  }

  /** Closes the file, which another process may then open. Closing twice does nothing. */
  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    closeFile(this.database);
  }
}

/**
 * Attaches the file to an empty database under the name `file`, locks it, and creates its tables if it has none.
 *
 * The file is attached, and not opened directly, so that {@link closeFile} can release it at once. The package for
 * Node.js 20 keeps the main file of a closed connection locked until the garbage collector has freed its statements.
 */
function attachFile(database: Database, path: string): void {
  // The lock is held from the first access until the file is closed, which keeps other processes out.
  database.exec('PRAGMA locking_mode = EXCLUSIVE');
  database.prepare('ATTACH ? AS file').run(path);
  // Under NORMAL a commit does not wait for the disk. A power failure can lose the last commits, but no others.
  database.exec(`
    PRAGMA file.journal_mode = WAL;
    PRAGMA file.synchronous = NORMAL;
    PRAGMA file.cache_size = -${CACHE_KB};
    PRAGMA wal_autocheckpoint = ${WAL_PAGES};`);
  const isEmpty = database.prepare('SELECT count(*) AS value FROM file.sqlite_schema').get()?.value === 0;
  if (isEmpty) inTransaction(database, () => database.exec(TABLES));
  if (
    readPragma(database, 'application_id') !== APPLICATION_ID ||
    readPragma(database, 'user_version') !== VERSION
  )
    throw sqliteError(
      { code: 'SQLITE_FOREIGN', path },
      `${path} is not a store of this version of concordat`,
    );
}

function closeFile(database: Database): void {
  try {
    database.exec('DETACH file');
  } catch {
    // The file could not be attached.
  }
  database.close();
}

/** Returns the value of a numeric pragma of the file. */
function readPragma(database: Database, name: string): number {
  return Object.values(database.prepare(`PRAGMA file.${name}`).get()!)[0] as number;
}

function sqliteError(detail: SqliteError, message: string, cause?: unknown): ConcordatError<SqliteError> {
  return new ConcordatError<SqliteError>(detail, message, { cause });
}
