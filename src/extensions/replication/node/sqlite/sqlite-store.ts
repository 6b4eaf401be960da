import { crc32 } from 'node:zlib';
import { ConcordatError } from '../../../../errors/error.js';
import { isBusy } from '../../../../host/storage/sqlite.js';
import { keyInSpace, SqliteFile, wholeSpace } from '../../../../host/storage/sqlite-file.js';
import { type DurableEntries, type ReplicaStore, throwStoreCorrupt } from '../../core/state/store.js';

/** The errors from opening an SQLite store. */
export type SqliteError =
  /**
   * This Node.js has no SQLite, and the optional package that replaces it is missing, has an unsupported
   * version, or fails to load.
   */
  | { readonly code: 'SQLITE_PACKAGE_MISSING'; readonly install: string }
  /** Another process has the file open. Two replicas with one state would contradict each other. */
  | { readonly code: 'SQLITE_IN_USE'; readonly path: string }
  /** The file is truncated or damaged. The replica must rejoin with an empty store and `log: 'lost'`. */
  | { readonly code: 'SQLITE_DAMAGED'; readonly path: string }
  /** The file is a database of another application, or of another version of this one. */
  | { readonly code: 'SQLITE_FOREIGN'; readonly path: string };

/**
 * Stores a replica's state and logs in one SQLite file. Before Node.js 22.13 it needs the optional package
 * `@photostructure/sqlite`.
 *
 * A transaction survives the death of the process once it returns, and a power failure after the next
 * {@link SqliteStore.sync}, provided that the disk honours syncs. Opening checks the whole file for
 * accidental damage. Each value is checked again when it is read, and a damaged one throws `STORE_CORRUPT`.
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
  readonly #file: SqliteFile;
  /** The number of entries in each log that was written, by its space. */
  readonly #lengths = new Map<number, number>();

  private constructor(path: string) {
    let isOpen = false;
    this.#file = new SqliteFile(path, 'replica', {
      onDamage(cause) {
        if (isOpen) throwStoreCorrupt(path, (cause as Error).message);
        const remedy =
          "move it and its -wal file away, and start once with --log lost (in the library, log: 'lost')";
        return fail({ code: 'SQLITE_DAMAGED', path }, `is truncated or damaged: ${remedy}`, cause);
      },
      onForeign: () => fail({ code: 'SQLITE_FOREIGN', path }, 'is not a store of this version of concordat'),
      onFailure(_, reason, { cause }) {
        const inUse = 'is open in another process, so this would be a second copy of the replica';
        if (isBusy(cause)) fail({ code: 'SQLITE_IN_USE', path }, inUse);
        throw new Error(`${path}: ${reason}`, { cause });
      },
    });
    isOpen = true;
  }

  /**
   * Opens or creates a file. A new one can be read only by its owner.
   * @throws an `SQLITE_…` code, `OUTPUT_FAILED`, or an error whose cause is SQLite's
   */
  static async open(path: string): Promise<SqliteStore> {
    return new SqliteStore(path);
  }

  get(name: string): Uint8Array | null {
    return this.#file.get(name);
  }

  names(from: string, to: string, limit: number): readonly string[] {
    return this.#file.keys(from, to, limit);
  }

  transact(changes: ReadonlyMap<string, Uint8Array | null>): void {
    this.#file.transaction(() => {
      for (const [name, value] of changes) this.#file.set(name, value);
    });
  }

  log(name: string): DurableEntries {
    const file = this.#file;
    // Numbered rows are the cheapest to append. A replica has few logs, so 30 bits tell their names apart.
    const space = crc32(name) >>> 2;
    const range = wholeSpace(space);
    const writeFrom = (first: number, entries: readonly Uint8Array[]): void => {
      file.transaction(() => {
        if (first === 0) file.deleteRange(...range);
        for (const [i, entry] of entries.entries()) file.set(keyInSpace(space, first + i), entry);
      });
      this.#lengths.set(space, first + entries.length);
    };
    return {
      get entries() {
        return Array.from(file.entries(...range), ([, entry]) => entry);
      },
      append: (entries) => {
        if (entries.length > 0) writeFrom(this.#lengths.get(space) ?? file.keys(...range).length, entries);
      },
      replace: (entries) => writeFrom(0, entries),
    };
  }

  sync(): void {
    this.#file.sync();
  }

  /** The file's size in bytes. Freed pages are reused before it grows. */
  get bytes(): number {
    return this.#file.bytes;
  }

  /** Closes the file, which another process may then open. Closing twice does nothing. */
  close(): void {
    this.#file.close();
  }
}

function fail(detail: Extract<SqliteError, { path: string }>, problem: string, cause?: unknown): never {
  throw new ConcordatError<SqliteError>(detail, `${detail.path} ${problem}`, { cause });
}
