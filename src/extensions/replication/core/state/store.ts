import { copyBytes } from '../../../../crypto/encoding/bytes.js';
import { type Codec, decode } from '../../../../crypto/encoding/encoding.js';
import { getOrInsert } from '../../../../data/maps.js';
import { partitionPoint } from '../../../../data/schema/integer.js';
import { ConcordatError } from '../../../../errors/error.js';
import { valueOrCode } from '../engine/engine.js';

/**
 * The key-value part of a {@link ReplicaStore}, which holds the state, the results of batches and the audit
 * log.
 */
export type OperationStore = Pick<ReplicaStore, 'get' | 'names' | 'transact'>;

/**
 * An append-only log in a {@link ReplicaStore}. Each call is one transaction of that store.
 * @category Stores
 * @experimental
 */
export interface DurableEntries {
  /** All entries, in order. */
  readonly entries: readonly Uint8Array[];
  /** Appends entries. */
  append(entries: readonly Uint8Array[]): void;
  /** Replaces all entries. */
  replace(entries: readonly Uint8Array[]): void;
}

/**
 * The storage of a replica: a transactional, ordered key-value store, and a few append-only logs. Implement
 * it to keep a replica in a database of your own. All methods are synchronous.
 *
 * The store's keys are called names. They are ASCII, at most 200 characters long, and sorted bytewise. The
 * part before the first slash is the name's folder.
 * @category Stores
 * @experimental
 */
export interface ReplicaStore {
  /** Returns the value under a name, or null. The caller may keep the bytes but must not modify them. */
  get(name: string): Uint8Array | null;
  /**
   * Returns up to `limit` names in the range [`from`, `to`), ascending. Both bounds are in the same folder.
   */
  names(from: string, to: string, limit: number): readonly string[];
  /**
   * Applies the changes atomically; a null value deletes its name. If it throws, or the process dies during
   * it, nothing has changed. See {@link ReplicaStore.sync} for when they are durable.
   */
  transact(changes: ReadonlyMap<string, Uint8Array | null>): void;
  /** The store's size on disk in bytes, if known. */
  readonly bytes?: number | undefined;
  /** Returns the log with this name, which is empty at first. */
  log(name: string): DurableEntries;
  /**
   * Waits until all earlier transactions, on the state and on any log, are durable. Until then a crash may
   * lose them, but only from the end: if a transaction survives, so do all before it.
   */
  sync(): void;
}

/** The values in one folder, with a lazily sorted list of their names. */
interface Folder {
  readonly values: Map<string, Uint8Array>;
  sorted: string[] | null;
}

/**
 * A store in memory, for tests. A replica that restarts with an empty one has forgotten its votes, and must
 * be opened with `log: 'lost'`.
 * @category Stores
 * @experimental
 */
export class MemoryStore implements ReplicaStore {
  readonly #logs = new Map<string, DurableEntries>();
  readonly #folders = new Map<string, Folder>();

  get(name: string): Uint8Array | null {
    return this.#folder(name).values.get(name) ?? null;
  }

  names(from: string, to: string, limit: number): readonly string[] {
    const folder = this.#folder(from);
    folder.sorted ??= [...folder.values.keys()].sort();
    const start = partitionPoint(folder.sorted, (name) => name < from);
    const end = partitionPoint(folder.sorted, (name) => name < to);
    return folder.sorted.slice(start, Math.min(start + limit, end));
  }

  transact(changes: ReadonlyMap<string, Uint8Array | null>): void {
    for (const [name, value] of changes) {
      const folder = this.#folder(name);
      const size = folder.values.size;
      if (value === null) folder.values.delete(name);
      else folder.values.set(name, copyBytes(value));
      if (folder.values.size !== size) folder.sorted = null;
    }
  }

  log(name: string): DurableEntries {
    return getOrInsert(this.#logs, name, () => new MemoryLog());
  }

  sync(): void {}

  #folder(name: string): Folder {
    const key = name.slice(0, name.indexOf('/') + 1);
    return getOrInsert(this.#folders, key, () => ({ values: new Map(), sorted: null }));
  }
}

class MemoryLog implements DurableEntries {
  entries: readonly Uint8Array[] = [];

  append(entries: readonly Uint8Array[]): void {
    if (entries.length > 0) this.entries = [...this.entries, ...entries];
  }

  replace(entries: readonly Uint8Array[]): void {
    this.entries = [...entries];
  }
}

/** The reason why a store cannot be used. */
export type StoreError =
  /** The value under `name` is not what was written. The replica must fetch its state from its peers. */
  | { readonly code: 'STORE_CORRUPT'; readonly name: string; readonly reason: string }
  /** The store belongs to another consortium, or was written by another version. */
  | { readonly code: 'STORE_FOREIGN'; readonly reason: string };

/** Throws `STORE_CORRUPT`. */
export function throwStoreCorrupt(name: string, reason: string): never {
  throw new ConcordatError<StoreError>(
    { code: 'STORE_CORRUPT', name, reason },
    `the store is corrupt at "${name}": ${reason}`,
  );
}

/** Decodes a stored value, as {@link readFromStore} does. */
export const decodeFromStore = <T extends object>(codec: Codec<T>, name: string, stored: Uint8Array): T =>
  readFromStore(name, () => decode(codec, stored));

/**
 * Runs a function that decodes a stored value. The replica wrote the value itself, so a decoding error means
 * corruption.
 * @throws `STORE_CORRUPT`
 */
export function readFromStore<T extends object>(name: string, read: () => T): T {
  const value = valueOrCode(read);
  return typeof value === 'string' ? throwStoreCorrupt(name, value) : value;
}

/** Throws `STORE_FOREIGN`. */
export function throwStoreForeign(reason: string): never {
  throw new ConcordatError<StoreError>(
    { code: 'STORE_FOREIGN', reason },
    `the store cannot be used by this replica: ${reason}`,
  );
}
