/** The storage of a bank's book and of its pairs' chains. It is the only part in which memory and disk differ. */

/** Values by key, in no particular order. A value is plain data, and nobody modifies one that was set or returned. */
export interface Table<T> {
  get(key: string): T | undefined;
  set(key: string, value: T): void;
  delete(key: string): void;
  /** Yields all values. The table must not change meanwhile. */
  values(): Iterable<T>;
  clear(): void;
}

/** Named tables, which exist as soon as they are named. */
export interface BookStore {
  /** Set if the store ends after one export and one period. Rows then need no lasting id, and matches no record. */
  readonly lifetime?: 'one-period' | undefined;
  /** @param use `resident` if every period reads the whole table, so that a store should keep it in memory too */
  table<T>(name: string, use?: 'resident'): Table<T>;
  /** Makes all writes of a function durable, or none. Within another transaction, it is part of that one. */
  transaction<T>(write: () => T): T;
}

/** A store that keeps the values themselves. It cannot undo a transaction, so writers check before they change. */
export class MemoryBookStore implements BookStore {
  readonly tables = new Map<string, Map<string, unknown>>();

  constructor(readonly lifetime?: 'one-period') {}

  table<T>(name: string): Table<T> {
    if (!this.tables.has(name)) this.tables.set(name, new Map());
    return this.tables.get(name) as Map<string, T>;
  }

  transaction<T>(write: () => T): T {
    return write();
  }
}
