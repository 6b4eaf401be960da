/**
 * A book and its chains in one SQLite file, so that a co-signed result and its effect on the book become durable
 * together. Values are in V8's format of structured clones, which later versions of Node.js can read.
 */

import { deserialize, serialize } from 'node:v8';
import { SqliteFile } from '../../host/storage/sqlite-file.js';
import { inputError } from '../../system/errors.js';
import type { BookStore, Table } from '../core/book/store.js';

const DAMAGED = 'it is damaged: restore a backup or move it away, and restart the pairs';

/** One process may write, and any number may read. Methods throw `INPUT_UNREADABLE` or `OUTPUT_FAILED`. */
export class SqliteBookStore implements BookStore {
  readonly #file: SqliteFile;
  /** The writer's copies of the resident tables. A reader has none, because the file changes under it. */
  readonly #copies = new Map<string, Map<string, unknown>>();
  readonly #isReadOnly: boolean;

  /** Opens the file, which a writer creates if need be. */
  constructor(
    readonly path: string,
    { readOnly = false } = {},
  ) {
    this.#isReadOnly = readOnly;
    const onDamage = (cause: unknown) => inputError(path, DAMAGED, {}, { cause });
    this.#file = new SqliteFile(path, 'book', { readOnly, onDamage });
  }

  table<T>(name: string, use?: 'resident'): Table<T> {
    const file = this.#file;
    // A quoted name is no prefix of another, and `#` follows the closing quote in ASCII.
    const prefix = JSON.stringify(name);
    const end = `${prefix.slice(0, -1)}#`;
    function* values(): Generator<T> {
      for (const [, bytes] of file.entries(prefix, end)) yield deserialize(bytes);
    }
    const copies = this.#copies as Map<string, Map<string, T>>;
    const loadCopy = (): Map<string, T> | undefined => {
      if (!use || this.#isReadOnly || copies.has(name)) return copies.get(name);
      const copy = new Map<string, T>();
      for (const [key, bytes] of file.entries(prefix, end))
        copy.set(key.slice(prefix.length), deserialize(bytes));
      copies.set(name, copy);
      return copy;
    };
    const set = (key: string, value: T): void => {
      file.set(prefix + key, serialize(value));
      loadCopy()?.set(key, value);
    };
    return {
      get: (key) => {
        if (loadCopy()) return copies.get(name)!.get(key);
        const bytes = file.get(prefix + key);
        return bytes ? deserialize(bytes) : undefined;
      },
      set,
      setAll: (entries) => {
        for (const [key, value] of entries) set(key, value);
      },
      delete: (key) => {
        file.set(prefix + key, null);
        copies.get(name)?.delete(key);
      },
      values: () => loadCopy()?.values() ?? values(),
      clear: () => {
        file.deleteRange(prefix, end);
        copies.delete(name);
      },
    };
  }

  transaction<T>(write: () => T): T {
    try {
      return this.#file.transaction(write);
    } catch (error) {
      this.#copies.clear();
      throw error;
    }
  }

  close(): void {
    this.#copies.clear();
    this.#file.close();
  }
}
