/**
 * The SQLite file for a node's state that is not signed. It maps names to values, and a large value is written and read
 * in pieces. SQLite does not notice changed bytes in a value, so each piece has a checksum.
 *
 * The file uses a rollback journal. With SQLite's write-ahead log, a first epoch's records would be written twice, and
 * a full disk could keep the file from being read.
 */

import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { type Codec, decode, encode } from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import { inputError, outputError, systemReason } from '../../system/errors.js';
import { existsSync } from '../../system/files.js';
import { createFiles, SECRET_FILE } from '../../system/output.js';
import { type Database, inTransaction, isDamage, loadSqlite, plainBytes, resultCodeOf } from './sqlite.js';

const PAGE_BYTES = 2 ** 14;
/** The file is rewritten when more than this many bytes of it are free, and fewer are in use. */
const SHRINK_BYTES = 2 ** 24;

const SETTINGS = `
  PRAGMA busy_timeout = 60000; -- A command waits while the node writes a first epoch's records.
  PRAGMA journal_mode = TRUNCATE;
  PRAGMA temp_store = MEMORY; -- No record may leave the state folder.
  PRAGMA synchronous = FULL;
  PRAGMA fullfsync = ON;`;
const TABLE = `
  PRAGMA page_size = ${PAGE_BYTES};
  CREATE TABLE pieces (name TEXT, position INTEGER, checksum INTEGER, value BLOB, PRIMARY KEY (name, position));`;

/** Returns the CRC-32 of a piece and its place, so that a piece in another's place fails too. */
const checksumOf = (name: string, position: number, piece: Uint8Array): number =>
  crc32(piece, crc32(`${name} ${position}`));

const reasonOf = (error: unknown): string =>
  resultCodeOf(error) ? (error as Error).message : systemReason(error);

/**
 * The file `node.sqlite` in a folder. It is opened on first use, and created by the first write. One process may
 * write, and any number may read. Methods throw `INPUT_UNREADABLE`, `OUTPUT_FAILED` or `SQLITE_PACKAGE_MISSING`.
 */
export class StateFile {
  readonly path: string;
  #connection: Database | null = null;
  #isInTransaction = false;

  /** @param mode the permissions of a new file */
  constructor(
    directory: string,
    private readonly mode = SECRET_FILE,
  ) {
    this.path = join(directory, 'node.sqlite');
  }

  /** Returns a small value, or null if there is none. */
  get<T>(name: string, codec: Codec<T>): T | null {
    const [bytes] = this.pieces(name);
    return bytes ? (unlessRefused(() => decode(codec, bytes)) ?? this.throwDamaged()) : null;
  }

  /** Replaces a small value. */
  set<T>(name: string, codec: Codec<T>, value: T): void {
    this.setPieces(name, [encode(codec, value)]);
  }

  /** Returns the names of all values. */
  names(): string[] {
    const rows = this.#select('SELECT DISTINCT name AS value FROM pieces ORDER BY name');
    return rows.map(({ value }) => String(value));
  }

  /** Yields the pieces of a value. The caller must be able to tell whether the last ones are missing. */
  *pieces(name: string): Generator<Uint8Array, void> {
    const query = 'SELECT checksum, value FROM pieces WHERE name = ? AND position = ?';
    for (let position = 0; ; position++) {
      const [row] = this.#select(query, name, position);
      if (!row) return;
      const piece = ArrayBuffer.isView(row.value) ? plainBytes(row.value) : null;
      yield piece && checksumOf(name, position, piece) === row.checksum ? piece : this.throwDamaged();
    }
  }

  /** Replaces a value by pieces that are not empty. Without any, it removes the value. */
  setPieces(name: string, pieces: Iterable<Uint8Array>): void {
    this.transaction(() => {
      this.#database.prepare('DELETE FROM pieces WHERE name = ?').run(name);
      const insert = this.#database.prepare('INSERT INTO pieces VALUES (?, ?, ?, ?)');
      let position = 0;
      for (const piece of pieces) {
        insert.run(name, position, checksumOf(name, position, piece), piece);
        position++;
      }
    });
  }

  /** Makes all writes of a function durable, or none. Within another transaction, it is part of that one. */
  transaction<T>(write: () => T): T {
    if (this.#isInTransaction) return write();
    this.#isInTransaction = true;
    try {
      if (!existsSync(this.path)) {
        // The operator may have removed a damaged file that is still open.
        this.close();
        // SQLite gives its journal the same permissions.
        createFiles([{ path: this.path, text: '', mode: this.mode }]);
      }
      if (!this.#hasTable) this.#database.exec(TABLE);
      const result = inTransaction(this.#database, write);
      this.#shrink();
      return result;
    } catch (cause) {
      if (isDamage(cause)) this.throwDamaged(cause);
      return outputError(this.path, reasonOf(cause), { cause });
    } finally {
      this.#isInTransaction = false;
    }
  }

  /** Reports damage, with its remedy. The file is also the evidence that a bank without a log has signed. */
  throwDamaged(cause?: unknown): never {
    const reason =
      'it is truncated or damaged; remove it. At worst this bank is left out of the current epoch. ' +
      'If the write-ahead log is missing too, start once with --log lost';
    return inputError(this.path, reason, {}, { cause });
  }

  /** Closes the file until its next use. */
  close(): void {
    this.#connection?.close();
    this.#connection = null;
  }

  get #database(): Database {
    if (this.#connection) return this.#connection;
    // A reader may have to roll back the write during which a node was killed.
    const connection = new (loadSqlite().DatabaseSync)(this.path, { readOnly: false });
    try {
      connection.exec(SETTINGS);
    } catch (error) {
      connection.close();
      throw error;
    }
    this.#connection = connection;
    return connection;
  }

  get #hasTable(): boolean {
    return this.#database.prepare('SELECT name AS value FROM sqlite_schema').all().length > 0;
  }

  /** Gives back the space of a first epoch's records. SQLite's `auto_vacuum` would write every freed page twice. */
  #shrink(): void {
    const bytesOf = (count: string): number =>
      PAGE_BYTES *
      Number(this.#database.prepare(`SELECT ${count} AS value FROM pragma_${count}`).all()[0]!.value);
    const free = bytesOf('freelist_count');
    if (free > SHRINK_BYTES && bytesOf('page_count') - free < SHRINK_BYTES) this.#database.exec('VACUUM');
  }

  #select(query: string, ...values: (string | number)[]) {
    try {
      return existsSync(this.path) && this.#hasTable ? this.#database.prepare(query).all(...values) : [];
    } catch (cause) {
      if (isDamage(cause)) this.throwDamaged(cause);
      return inputError(this.path, reasonOf(cause), {}, { cause });
    }
  }
}

/** Opens the file of a state folder for one use. */
export function withStateFile<T>(directory: string, use: (state: StateFile) => T): T {
  const state = new StateFile(directory);
  try {
    return use(state);
  } finally {
    state.close();
  }
}
