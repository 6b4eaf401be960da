import { ConcordatError } from '../../crypto/encoding/error.js';
import type { DurableEntries, ReplicaStore } from '../../replication/state/store.js';

/**
 * The errors from opening an SQLite store.
 * @category Stores
 * @experimental
 */
export type SqliteError =
  /** The optional package is missing, or not built for this machine. */
  | { readonly code: 'SQLITE_PACKAGE_MISSING'; readonly install: string }
  /** Another process has the file open. Two replicas with one state would contradict each other. */
  | { readonly code: 'SQLITE_IN_USE'; readonly path: string }
  /** The file is truncated or damaged. The replica must rejoin with an empty store and `log: 'lost'`. */
  | { readonly code: 'SQLITE_DAMAGED'; readonly path: string }
  /** The file is a database of another application, or of another version of this one. */
  | { readonly code: 'SQLITE_FOREIGN'; readonly path: string };

/** The part of `better-sqlite3` that this file uses. */
interface Database {
  prepare(sql: string): Statement;
  pragma(text: string, options?: { readonly simple: boolean }): unknown;
  exec(sql: string): void;
  transaction<A extends unknown[]>(
    action: (...values: A) => void,
  ): { readonly immediate: (...values: A) => void };
  close(): void;
}
interface Statement {
  get(...values: readonly unknown[]): unknown;
  all(...values: readonly unknown[]): unknown[];
  run(...values: readonly unknown[]): unknown;
  pluck(): Statement;
}

const INSTALL = 'npm install better-sqlite3@12';
/** "CcdR" in ASCII, which distinguishes the file from the databases of other applications. */
const APPLICATION_ID = 0x43636452;
const VERSION = 3;
/** The pages of 4 kB after which SQLite copies its own write-ahead log into the file, with three syncs. */
const WAL_PAGES = 4000;

const toUint8Array = (bytes: unknown): Uint8Array => {
  const { buffer, byteOffset, length } = bytes as Uint8Array;
  return new Uint8Array(buffer, byteOffset, length);
};

/**
 * Stores a replica's state and logs in one SQLite file, using the optional package `better-sqlite3` 12.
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
  readonly #get: Statement;
  readonly #names: Statement;
  readonly #put: Statement;
  readonly #remove: Statement;
  readonly #inTransaction: (action: () => void) => void;

  private constructor(private readonly database: Database) {
    this.#get = database.prepare('SELECT value FROM state WHERE name = ?').pluck();
    this.#names = database
      .prepare('SELECT name FROM state WHERE name >= ? AND name < ? ORDER BY name LIMIT ?')
      .pluck();
    this.#put = database.prepare('INSERT OR REPLACE INTO state (name, value) VALUES (?, ?)');
    this.#remove = database.prepare('DELETE FROM state WHERE name = ?');
    this.#inTransaction = database.transaction((action: () => void) => action()).immediate;
  }

  /**
   * Opens or creates a file.
   * @throws {@link SqliteError}, or an error of SQLite
   */
  static async open(path: string): Promise<SqliteStore> {
    const Database = await loadSqlite();
    const database = new Database(path, { timeout: 0 });
    try {
      prepare(database, path);
      return new SqliteStore(database);
    } catch (error) {
      database.close();
      const code = String((error as { readonly code?: string }).code);
      if (code === 'SQLITE_BUSY')
        throw sqliteError(
          { code: 'SQLITE_IN_USE', path },
          `${path} is open in another process, so this would be a second copy of the replica`,
        );
      if (!/^SQLITE_(CORRUPT|NOTADB)/.test(code)) throw error;
      throw sqliteError(
        { code: 'SQLITE_DAMAGED', path },
        `${path} is truncated or damaged: move it and its -wal file away, and start once with --log lost (in the library, log: 'lost')`,
        error,
      );
    }
  }

  get(name: string): Uint8Array | null {
    const value = this.#get.get(name);
    return value === undefined ? null : toUint8Array(value);
  }

  names(from: string, to: string, limit: number): readonly string[] {
    return this.#names.all(from, to, limit) as string[];
  }

  transact(changes: ReadonlyMap<string, Uint8Array | null>): void {
    this.#inTransaction(() => {
      for (const [name, value] of changes)
        if (value === null) this.#remove.run(name);
        else this.#put.run(name, value);
    });
  }

  log(name: string): DurableEntries {
    const read = this.database.prepare('SELECT entry FROM log WHERE name = ? ORDER BY number').pluck();
    const insert = this.database.prepare('INSERT INTO log (name, entry) VALUES (?, ?)');
    const clear = this.database.prepare('DELETE FROM log WHERE name = ?');
    const append = (entries: readonly Uint8Array[]): void => {
      for (const entry of entries) insert.run(name, entry);
    };
    return {
      get entries() {
        return read.all(name).map(toUint8Array);
      },
      append: (entries) => {
        if (entries.length > 0) this.#inTransaction(() => append(entries));
      },
      replace: (entries) =>
        this.#inTransaction(() => {
          clear.run(name);
          append(entries);
        }),
    };
  }

  sync(): void {
    // SQLite has no call that only syncs. A commit under FULL syncs its whole write-ahead log, so this commits a
    // write that changes nothing.
    this.database.exec(
      `PRAGMA synchronous = FULL; PRAGMA user_version = ${VERSION}; PRAGMA synchronous = NORMAL`,
    );
  }

  /** The file's size in bytes. Freed pages are reused before it grows. */
  get bytes(): number {
    const pragma = (name: string): number => this.database.pragma(name, { simple: true }) as number;
    return pragma('page_count') * pragma('page_size');
  }

  /** Closes the file, which another process may then open. */
  close(): void {
    this.database.close();
  }
}

/**
 * Loads the optional package.
 * @throws `SQLITE_PACKAGE_MISSING`
 */
export async function loadSqlite(): Promise<new (path: string, options: object) => Database> {
  // A variable hides the import from the compiler, so neither the package nor its types need to be installed.
  const name: string = 'better-sqlite3';
  try {
    const { default: Database } = (await import(name)) as {
      readonly default: new (path: string, options: object) => Database;
    };
    new Database(':memory:', {}).close();
    return Database;
  } catch (cause) {
    throw sqliteError(
      { code: 'SQLITE_PACKAGE_MISSING', install: INSTALL },
      `this store needs a package: ${INSTALL}`,
      cause,
    );
  }
}

function prepare(database: Database, path: string): void {
  // The lock is held from the first write until the file is closed, which keeps other processes out.
  database.pragma('locking_mode = EXCLUSIVE');
  database.pragma('journal_mode = WAL');
  // Under NORMAL a commit does not wait for the disk. A power failure can lose the last commits, but no others.
  database.pragma('synchronous = NORMAL');
  database.pragma(`wal_autocheckpoint = ${WAL_PAGES}`);
  const tables = database.prepare('SELECT count(*) FROM sqlite_master').pluck().get();
  const [application, version] = ['application_id', 'user_version'].map((name) =>
    database.pragma(name, { simple: true }),
  );
  if (tables !== 0 && (application !== APPLICATION_ID || version !== VERSION))
    throw sqliteError(
      { code: 'SQLITE_FOREIGN', path },
      `${path} is not a store of this version of concordat`,
    );
  if (tables === 0)
    database
      .transaction(() => {
        database
          .prepare('CREATE TABLE state (name TEXT PRIMARY KEY, value BLOB NOT NULL) WITHOUT ROWID')
          .run();
        database
          .prepare('CREATE TABLE log (number INTEGER PRIMARY KEY, name TEXT NOT NULL, entry BLOB NOT NULL)')
          .run();
        database.pragma(`application_id = ${APPLICATION_ID}`);
        database.pragma(`user_version = ${VERSION}`);
      })
      .immediate();
}

function sqliteError(detail: SqliteError, message: string, cause?: unknown): ConcordatError<SqliteError> {
  return new ConcordatError<SqliteError>(detail, message, { cause });
}
