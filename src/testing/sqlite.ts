/**
 * SQLite on a simulated disk. The real library runs each database in memory, and the simulated file holds a
 * journal of its committed writes. So a database is copied, lost and found full like any other file, and a
 * power failure loses the last commits unless `synchronous` was `FULL`. SQLite's own locks and recovery are
 * not simulated.
 */

import { deserialize, serialize } from 'node:v8';
import { isBytes } from '../crypto/encoding/bytes.js';
import { getOrInsert } from '../data/maps.js';
import type { Database, PreparedQuery, Sqlite } from '../host/storage/sqlite.js';
import { DiskFile, findEntry, throwSystemError } from './disk.js';
import type { DiskDevice } from './file-calls.js';

type Values = Parameters<PreparedQuery['run']>;
/** A script, or one query with its values. */
type Write = readonly [sql: string, values?: Values];

const SQLITE_FULL = 13;
const LENGTH_BYTES = 4;
const CHANGES_DATA = /\b(CREATE|DROP|INSERT|REPLACE|UPDATE|DELETE)\b|(application_id|user_version) =/;
/** Matches the query by which a store attaches its file to an empty database. */
const ATTACHES_FILE = /^ATTACH \? AS file$/;

/** The database of one file. All connections of a process share it, since none waits inside a transaction. */
class JournalledDatabase {
  #memory!: Database;
  readonly #queries = new Map<string, PreparedQuery>();
  /** The writes of the open transaction, or null outside one. */
  #transaction: Write[] | null = null;
  #syncsCommits = true;

  constructor(
    private readonly real: Sqlite,
    private readonly device: DiskDevice,
    private readonly file: DiskFile,
    private readonly path: string,
  ) {
    this.#replay();
  }

  query(sql: string): PreparedQuery {
    return getOrInsert(this.#queries, sql, () => this.#memory.prepare(sql));
  }

  run(sql: string, values: Values): unknown {
    const result = this.query(sql).run(...values);
    // The caller may reuse its arrays before the transaction ends.
    this.#record([sql, values.map((value) => (isBytes(value) ? new Uint8Array(value) : value))]);
    return result;
  }

  exec(sql: string): void {
    this.#memory.exec(sql);
    const modes = sql.match(/(?<=synchronous = )\w+/g);
    if (modes?.includes('FULL')) this.#syncsCommits = true;
    if (sql.startsWith('BEGIN')) this.#transaction = [];
    else if (sql === 'ROLLBACK') this.#transaction = null;
    else if (sql === 'COMMIT') this.#commit(this.#transaction!);
    else if (CHANGES_DATA.test(sql)) this.#record([sql]);
    if (modes) this.#syncsCommits = modes.at(-1) === 'FULL';
  }

  close(): void {
    this.#memory.close();
  }

  #record(write: Write): void {
    if (this.#transaction) this.#transaction.push(write);
    else this.#commit([write]);
  }

  #commit(writes: readonly Write[]): void {
    const { device, file, path } = this;
    this.#transaction = null;
    if (writes.length === 0) return;
    try {
      device.beforeChange(path, 'write');
    } catch (cause) {
      this.close();
      this.#replay();
      const codes = { code: 'ERR_SQLITE_ERROR', errcode: SQLITE_FULL };
      throw Object.assign(new Error('database or disk is full', { cause }), codes);
    }
    const record = Buffer.concat([Buffer.alloc(LENGTH_BYTES), serialize(writes)]);
    record.writeUInt32BE(record.length);
    file.write(record, file.content.length);
    if (!this.#syncsCommits) return;
    device.beforeChange(path, 'sync');
    file.sync();
  }

  /** Rebuilds the database from the journal, and cuts off a torn commit. */
  #replay(): void {
    const { content } = this.file;
    this.#queries.clear();
    this.#memory = new this.real.DatabaseSync(':memory:', { readOnly: false });
    this.#memory.exec("ATTACH ':memory:' AS file");
    let start = 0;
    while (start + LENGTH_BYTES <= content.length) {
      const end = start + content.readUInt32BE(start);
      if (end > content.length) break;
      for (const [sql, values] of deserialize(content.subarray(start + LENGTH_BYTES, end)) as Write[]) {
        if (values) this.query(sql).run(...values);
        else this.#memory.exec(sql);
      }
      start = end;
    }
    if (start < content.length) this.file.truncate(start);
  }
}

/** Creates the SQLite of one simulated process. `close` frees the memory of its databases. */
export function simulatedSqlite(real: Sqlite, device: DiskDevice): Sqlite & { close(): void } {
  const databases = new Map<DiskFile, JournalledDatabase>();

  function open(path: string): JournalledDatabase {
    const file = path === '' ? new DiskFile(0o600, 0, 0) : findEntry(device.root, path);
    if (!(file instanceof DiskFile)) return throwSystemError('ENOENT', path);
    return getOrInsert(databases, file, () => new JournalledDatabase(real, device, file, path));
  }

  class Connection implements Database {
    /** The attached file. Until there is one, only pragmas run, and they do not matter here. */
    #shared: JournalledDatabase | null = null;

    get #database(): JournalledDatabase {
      if (!this.#shared) throw new Error('database is not open');
      return this.#shared;
    }

    prepare(sql: string): PreparedQuery {
      return {
        get: (...values) => this.#database.query(sql).get(...values),
        all: (...values) => this.#database.query(sql).all(...values),
        run: (...values) =>
          ATTACHES_FILE.test(sql) ? this.#attach(`${values[0]}`) : this.#database.run(sql, values),
      };
    }

    exec(sql: string): void {
      if (this.#shared && sql !== 'DETACH file') this.#database.exec(sql);
    }

    close(): void {
      this.#shared = null;
    }

    #attach(path: string): void {
      this.#shared = open(path);
    }
  }

  return {
    DatabaseSync: Connection,
    close() {
      for (const database of databases.values()) database.close();
      databases.clear();
    },
  };
}
