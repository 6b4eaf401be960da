/** The storage of a bank's book and of its pairs' chains. It is the only part in which memory and disk differ. */

import { getOrInsert } from '../../../data/maps.js';

/** Values by key, in no particular order. A value is plain data, and nobody modifies one that was set or returned. */
export interface Table<T> {
  get(key: string): T | undefined;
  set(key: string, value: T): void;
  /** Sets many values. A table may read them as late as its next use, so their source must not change. */
  setAll(entries: Iterable<readonly [string, T]>): void;
  delete(key: string): void;
  /** Yields all values. The table must not change meanwhile. */
  values(): Iterable<T>;
  clear(): void;
}

/** Named tables, which exist as soon as they are named. */
export interface BookStore {
  /** @param use `resident` if every period reads the whole table, so that a store should keep it in memory too */
  table<T>(name: string, use?: 'resident'): Table<T>;
  /** Makes all writes of a function durable, or none. Within another transaction, it is part of that one. */
  transaction<T>(write: () => T): T;
}

/**
 * A table in memory. It postpones {@link setAll}, because the records of a period's matches are larger than its rows, and
 * a process that ends after one period never reads them.
 */
class MemoryTable<T> implements Table<T> {
  readonly #values = new Map<string, T>();
  readonly #postponed: Iterable<readonly [string, T]>[] = [];

  get entries(): Map<string, T> {
    while (this.#postponed.length > 0)
      for (const [key, value] of this.#postponed.shift()!) this.#values.set(key, value);
    return this.#values;
  }

  get = (key: string) => this.entries.get(key);
  set = (key: string, value: T) => this.entries.set(key, value);
  delete = (key: string) => this.entries.delete(key);
  values = () => this.entries.values();
  clear = () => this.entries.clear();
  setAll = (entries: Iterable<readonly [string, T]>) => this.#postponed.push(entries);
}

/** A store that keeps the values themselves. It cannot undo a transaction, so writers check before they change. */
export class MemoryBookStore implements BookStore {
  readonly tables = new Map<string, MemoryTable<unknown>>();

  table<T>(name: string): Table<T> {
    return getOrInsert(this.tables, name, () => new MemoryTable()) as MemoryTable<T>;
  }

  transaction<T>(write: () => T): T {
    return write();
  }
}
