/**
 * A bank's bases on disk, in one SQLite file. SQLite's write-ahead log makes each base one atomic, durable
 * transaction, and lets other processes read while the node writes. The file is not mapped into memory.
 *
 * SQLite does not notice changed bytes in a value, and a bank would vote for them. So each page has a checksum. Any
 * process that finds damage marks the store, and the next one to open it for writing starts an empty one.
 */

import { crc32 } from 'node:zlib';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import type { BaseStore } from '../../data/base/base.js';
import { PagedBaseStore } from '../../data/base/base-store.js';
import type { PageStore } from '../../data/base/page-store.js';
import type { WireRecordFormat } from '../../data/oprf/wire-record.js';
import { closeSync, existsSync, openSync, renameSync, rmSync, statSync } from '../../system/files.js';
import { systemCode, throwLogError } from './log-error.js';
import { type Database, inTransaction, isDamage, loadSqlite, plainBytes } from './sqlite.js';

/**
 * A store of bases in an open file, as {@link openBaseStore} returns it. Pass it to a `Bank` as `bases`.
 *
 * @category Running a bank
 * @experimental
 */
export interface StoredBases extends BaseStore {
  /** Closes the file, after which its bases cannot be read. Closing twice does nothing. */
  close(): void;
}

/** "CcdB" in ASCII, which distinguishes the file from the databases of other applications. */
const APPLICATION_ID = 0x43636442;
const FILE_VERSION = 1;

const SETTINGS = `
  PRAGMA busy_timeout = 10000;
  PRAGMA cache_size = -16000; -- In kB.
  PRAGMA mmap_size = 0;`;
const WRITER_SETTINGS = `
  PRAGMA page_size = 2048; -- A changed row rewrites whole pages, once in the log and once in the file.
  PRAGMA journal_mode = WAL;
  PRAGMA wal_autocheckpoint = 256; -- In pages. An epoch thus does not pay for the writes of earlier ones.
  PRAGMA synchronous = FULL;
  PRAGMA fullfsync = ON;
  PRAGMA journal_size_limit = ${64 * 2 ** 20}; -- The log of a first epoch is as large as the table.`;
const TABLES = `
  PRAGMA application_id = ${APPLICATION_ID};
  CREATE TABLE format (value BLOB NOT NULL);
  -- The id is space * 2^32 + key.
  CREATE TABLE pages (id INTEGER PRIMARY KEY, checksum INTEGER NOT NULL, value BLOB NOT NULL);
  CREATE TABLE names (name BLOB PRIMARY KEY, value INTEGER NOT NULL) WITHOUT ROWID;`;

/** Returns the CRC-32 of a page. It starts from the page's id, so that a page in another's place fails too. */
const checksumOf = (space: number, key: number, bytes: Uint8Array): number =>
  crc32(bytes, (Math.imul(space, 0x9e3779b1) ^ key) >>> 0);

const damageMarkOf = (path: string): string => `${path}-damaged`;

/** Returns whether some process has found a file of bases to be damaged since it was last opened for writing. */
export const isMarkedDamaged = (path: string): boolean =>
  path !== TEMPORARY && existsSync(damageMarkOf(path));

function markDamaged(path: string): void {
  try {
    if (path !== TEMPORARY) createPrivately(damageMarkOf(path));
  } catch {
    // A reader may not be allowed to write there. The error still says what is wrong.
  }
}

/** Marks a store as damaged, and throws. The error is no `ConcordatError`, which a bank would blame on a peer. */
function throwDamaged(path: string, cause?: unknown): never {
  markDamaged(path);
  throw new Error(`The store of bases ${path} is damaged.`, { cause });
}

/** Renames a damaged store to `NAME.damaged-N`. The mark goes last, so that the next start finishes after a crash. */
function setAside(path: string): void {
  let number = 1;
  while (existsSync(`${path}.damaged-${number}`)) number++;
  for (const suffix of ['-wal', '-shm', ''])
    if (existsSync(path + suffix)) renameSync(path + suffix, `${path}.damaged-${number}${suffix}`);
  rmSync(damageMarkOf(path));
}

function pagesIn(database: Database, path: string): PageStore {
  /** Runs statements, and marks the store if SQLite finds damage. Every write is in a transaction. */
  const watched = <T>(run: () => T): T => {
    try {
      return run();
    } catch (error) {
      if (isDamage(error)) throwDamaged(path, error);
      throw error;
    }
  };
  const id = '(? << 32) + CAST(? AS INTEGER)';
  const inSpace = 'id BETWEEN (? << 32) AND (? << 32) + 0xffffffff';
  const get = database.prepare(`SELECT checksum, value FROM pages WHERE id = ${id}`);
  const put = database.prepare(
    `INSERT INTO pages VALUES (${id}, ?, ?)
     ON CONFLICT DO UPDATE SET checksum = excluded.checksum, value = excluded.value`,
  );
  const remove = database.prepare(`DELETE FROM pages WHERE id = ${id}`);
  const keys = database.prepare(`SELECT id & 0xffffffff AS value FROM pages WHERE ${inSpace} ORDER BY id`);
  const clear = database.prepare(`DELETE FROM pages WHERE ${inSpace}`);
  const lookUp = database.prepare('SELECT value FROM names WHERE name = ?');
  const setName = database.prepare('REPLACE INTO names VALUES (?, ?)');
  const removeName = database.prepare('DELETE FROM names WHERE name = ?');
  return {
    get(space, key) {
      const row = watched(() => get.get(space, key));
      if (!row) return null;
      const bytes = ArrayBuffer.isView(row.value) ? plainBytes(row.value) : null;
      return bytes && checksumOf(space, key, bytes) === row.checksum ? bytes : throwDamaged(path);
    },
    put: (space, key, bytes) => put.run(space, key, checksumOf(space, key, bytes), bytes),
    delete: (space, key) => remove.run(space, key),
    keys: (space) => watched(() => keys.all(space, space)).map(({ value }) => value as number),
    clear: (space) => clear.run(space, space),
    lookUp: (name) => (watched(() => lookUp.get(name))?.value as number | undefined) ?? null,
    setName: (name, number) => (number === null ? removeName.run(name) : setName.run(name, number)),
    transaction: (write) => watched(() => inTransaction(database, write)),
    reportDamage: () => throwDamaged(path),
  };
}

/** Creates a file that only its owner can read. SQLite gives its log the same permissions. */
function createPrivately(path: string): void {
  try {
    closeSync(openSync(path, 'wx', 0o600));
  } catch (error) {
    if (systemCode(error) !== 'EEXIST') throw error;
  }
}

/** Creates the tables in an empty file, and returns whether the file holds bases of this format. */
function prepareFile(database: Database, { schema, oprf }: WireRecordFormat, readOnly: boolean): boolean {
  const select = (sql: string): unknown => database.prepare(sql).get()?.value;
  const format = Uint8Array.of(FILE_VERSION, oprf ? 1 : 0, ...schema.digest);
  database.exec(SETTINGS);
  const isEmpty = select('SELECT count(*) AS value FROM sqlite_schema') === 0;
  if (!isEmpty || readOnly) {
    if (select('SELECT application_id AS value FROM pragma_application_id') !== APPLICATION_ID) return false;
    if (!equalBytes(plainBytes(select('SELECT value FROM format')), format)) return false;
  }
  if (!readOnly) database.exec(WRITER_SETTINGS);
  if (isEmpty) {
    inTransaction(database, () => {
      database.exec(TABLES);
      database.prepare('INSERT INTO format VALUES (?)').run(format);
    });
  }
  return true;
}

/**
 * Checks that SQLite is there and that the file holds bases of this format. A file that is missing, empty or
 * damaged passes, because the node replaces it.
 * @throws as {@link openBaseStore} does
 */
export function expectBaseStore(path: string, format: WireRecordFormat): void {
  loadSqlite();
  if (!existsSync(path) || statSync(path).size === 0) return;
  try {
    openFile(path, format, true).close();
  } catch (error) {
    if (!isMarkedDamaged(path)) throw error;
  }
}

/** Deletes a file of bases that no process writes, with the files beside it. */
export function removeBaseStore(path: string): void {
  for (const suffix of ['', '-wal', '-shm', '-damaged']) rmSync(path + suffix, { force: true });
}

/** The path for which SQLite creates a private temporary file without a name, which not even a crash leaves behind. */
export const TEMPORARY = '';

/**
 * Opens a file of bases, the sealed tables on which epochs build, for a program that hosts a `Bank` itself. The file is created unless `readOnly` is set.
 *
 * Its folder must exist. One process may write, and
 * any number may read. SQLite keeps two more files beside it, whose names end in `-wal` and `-shm`. The caches take
 * about 40 MB at most.
 *
 * Every page is checked when it is read. A read that finds damage throws, and marks the file. Opening it for writing
 * again then renames it to `NAME.damaged-N` and starts an empty store, into which a new `Bank` fetches its base.
 * A file that is too damaged to be opened for writing is replaced in the same way.
 *
 * @throws `LogError` `LOG_FOREIGN` or `LOG_FAILED`, or `SQLITE_PACKAGE_MISSING`. Later failures of the disk are
 * thrown as SQLite's own errors.
 * @category Running a bank
 * @experimental
 */
export function openBaseStore(
  path: string,
  manifest: Manifest,
  options?: { readonly readOnly?: boolean },
): StoredBases;
/** @internal Opens a file of bases for a caller that has only the format of its records. */
export function openBaseStore(
  path: string,
  format: WireRecordFormat,
  options?: { readonly readOnly?: boolean },
): StoredBases;
export function openBaseStore(
  path: string,
  format: WireRecordFormat,
  { readOnly = false }: { readonly readOnly?: boolean } = {},
): StoredBases {
  try {
    return openFile(path, format, readOnly);
  } catch (error) {
    if (readOnly || !isMarkedDamaged(path)) throw error;
    return openFile(path, format, readOnly);
  }
}

/** Opens a file of bases, and marks it if it turns out to be damaged. A writer first sets a marked file aside. */
function openFile(path: string, format: WireRecordFormat, readOnly: boolean): StoredBases {
  const { DatabaseSync } = loadSqlite();
  let database: Database | null = null;
  const close = (): void => {
    const open = database;
    database = null;
    try {
      // The optional package really closes the file only when its statements are collected. This empties the log and
      // the cache now.
      if (!readOnly) open?.exec('PRAGMA wal_checkpoint(TRUNCATE)');
      open?.exec('PRAGMA shrink_memory');
    } catch {
      // Nothing is lost: the log stays, and is read when the file is next opened.
    }
    open?.close();
  };
  try {
    if (!readOnly && isMarkedDamaged(path)) setAside(path);
    if (!readOnly && path !== TEMPORARY) createPrivately(path);
    database = new DatabaseSync(path, { readOnly });
    if (!prepareFile(database, format, readOnly)) {
      const what = 'not a store of tables with this schema and profile';
      throwLogError({ code: 'LOG_FOREIGN', path, what }, `the file is ${what}`);
    }
    return Object.assign(new PagedBaseStore(format, pagesIn(database, path)), { close });
  } catch (error) {
    close();
    if (isDamage(error)) markDamaged(path);
    if (error instanceof ConcordatError) throw error;
    const detail = { code: 'LOG_FAILED', path, operation: 'open', cause: systemCode(error) } as const;
    return throwLogError(detail, `open failed (${(error as Error).message})`, error);
  }
}
