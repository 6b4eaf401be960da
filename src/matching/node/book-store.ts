/**
 * A book and its chains in one SQLite file, so that a co-signed result and its effect on the book become durable
 * together. Values are in V8's format of structured clones, which later versions of Node.js can read.
 */

import { deserialize, serialize } from 'node:v8';
import { crc32 } from 'node:zlib';
import {
  type Database,
  inTransaction,
  isDamage,
  loadSqlite,
  type PreparedQuery,
  plainBytes,
  resultCodeOf,
} from '../../host/storage/sqlite.js';
import { inputError, outputError } from '../../system/errors.js';
import { existsSync } from '../../system/files.js';
import { createFiles, SECRET_FILE } from '../../system/output.js';
import type { BookStore, Table } from '../core/book/store.js';

const SETTINGS = `
  PRAGMA busy_timeout = 60000;
  PRAGMA cache_size = -32000; -- In kB.
  PRAGMA temp_store = MEMORY; -- No row may leave the state folder.`;
const WRITER_SETTINGS = `
  PRAGMA journal_mode = WAL;
  PRAGMA journal_size_limit = ${2 ** 24};
  PRAGMA synchronous = FULL;
  PRAGMA fullfsync = ON;
  CREATE TABLE IF NOT EXISTS entries (name TEXT, key TEXT, checksum INTEGER, value BLOB, PRIMARY KEY (name, key));`;
/** The number of values that one query returns. */
const PAGE_VALUES = 1024;

type Entry = { readonly key?: string; readonly value: unknown; readonly checksum?: unknown };

const checksumOf = (name: string, key: string, bytes: Uint8Array): number =>
  crc32(bytes, crc32(`${name} ${key}`));

/** One process may write, and any number may read. Methods throw `INPUT_UNREADABLE` or `OUTPUT_FAILED`. */
export class SqliteBookStore implements BookStore {
  readonly #database: Database;
  readonly #queries = new Map<string, PreparedQuery>();
  /** The writer's copies of the resident tables. A reader has none, because the file changes under it. */
  readonly #copies = new Map<string, Map<string, unknown>>();
  readonly #isReadOnly: boolean;
  #isInTransaction = false;

  /** Opens the file, which a writer creates if need be. */
  constructor(
    readonly path: string,
    { readOnly = false } = {},
  ) {
    this.#isReadOnly = readOnly;
    if (!readOnly && !existsSync(path)) createFiles([{ path, text: '', mode: SECRET_FILE }]);
    this.#database = this.#watched(() => new (loadSqlite().DatabaseSync)(path, { readOnly }));
    try {
      this.#watched(() => this.#database.exec(readOnly ? SETTINGS : `${SETTINGS}\n${WRITER_SETTINGS}`));
    } catch (error) {
      this.close();
      throw error;
    }
  }

  table<T>(name: string, use?: 'resident'): Table<T> {
    const run = (sql: string, ...values: Parameters<PreparedQuery['run']>): void =>
      void this.#watched(() => this.#query(sql).run(name, ...values));
    const copies = this.#copies as Map<string, Map<string, T>>;
    const loadCopy = (): Map<string, T> | undefined => {
      if (use && !this.#isReadOnly && !copies.has(name)) copies.set(name, new Map(this.#entries<T>(name)));
      return copies.get(name);
    };
    return {
      get: (key) => {
        if (loadCopy()) return copies.get(name)!.get(key);
        const sql = 'SELECT checksum, value FROM entries WHERE name = ? AND key = ?';
        const [entry] = this.#watched(() => this.#query(sql).all(name, key));
        return entry && this.#valueOf<T>(name, key, entry);
      },
      set: (key, value) => {
        const copy = loadCopy();
        const bytes = serialize(value);
        run('REPLACE INTO entries VALUES (?, ?, ?, ?)', key, checksumOf(name, key, bytes), bytes);
        copy?.set(key, value);
      },
      delete: (key) => {
        run('DELETE FROM entries WHERE name = ? AND key = ?', key);
        copies.get(name)?.delete(key);
      },
      values: () => loadCopy()?.values() ?? this.#values<T>(name),
      clear: () => {
        run('DELETE FROM entries WHERE name = ?');
        copies.delete(name);
      },
    };
  }

  transaction<T>(write: () => T): T {
    if (this.#isInTransaction) return write();
    this.#isInTransaction = true;
    try {
      return this.#watched(() => inTransaction(this.#database, write));
    } catch (error) {
      this.#copies.clear();
      throw error;
    } finally {
      this.#isInTransaction = false;
    }
  }

  close(): void {
    this.#copies.clear();
    this.#database.close();
  }

  *#values<T>(name: string): Generator<T> {
    for (const [, value] of this.#entries<T>(name)) yield value;
  }

  *#entries<T>(name: string): Generator<[string, T]> {
    const sql = 'SELECT key, checksum, value FROM entries WHERE name = ? AND key >= ? ORDER BY key LIMIT ?';
    for (let from: string | undefined = ''; from !== undefined; ) {
      const first: string = from;
      const entries: Entry[] = this.#watched(() => this.#query(sql).all(name, first, PAGE_VALUES + 1));
      from = entries[PAGE_VALUES]?.key;
      for (const entry of entries.slice(0, PAGE_VALUES))
        yield [entry.key!, this.#valueOf<T>(name, entry.key!, entry)];
    }
  }

  #valueOf<T>(name: string, key: string, { value, checksum }: Entry): T {
    const bytes = ArrayBuffer.isView(value) ? plainBytes(value) : null;
    return bytes && checksumOf(name, key, bytes) === checksum ? deserialize(bytes) : this.#throwDamaged();
  }

  #query(sql: string): PreparedQuery {
    if (!this.#queries.has(sql)) this.#queries.set(sql, this.#database.prepare(sql));
    return this.#queries.get(sql)!;
  }

  #watched<T>(use: () => T): T {
    try {
      return use();
    } catch (cause) {
      if (isDamage(cause)) this.#throwDamaged(cause);
      if (resultCodeOf(cause) === 0) throw cause;
      return outputError(this.path, (cause as Error).message, { cause });
    }
  }

  #throwDamaged(cause?: unknown): never {
    const reason = 'it is damaged: restore a backup or move it away, and restart the pairs';
    return inputError(this.path, reason, {}, { cause });
  }
}
