import { copyBytes } from '../../crypto/encoding/bytes.js';

/**
 * Where a replica keeps its state: names with bytes, changed in transactions. The log above brings everything else: the
 * tree over the state, what was done before, the audit log. A store of one's own is these three methods.
 *
 * Names are ASCII, at most 200 characters, and ordered as such. Their part before the first slash is their folder.
 */
export interface OperationStore {
  /** What stands under a name, null for nothing. The bytes are the caller's to keep, not to change. */
  get(name: string): Uint8Array | null;
  /** At most `limit` names from `from` on and before `to`, ascending. Both are of one folder. */
  names(from: string, to: string, limit: number): readonly string[];
  /**
   * One transaction: puts these values under their names, and removes those whose value is null. When it returns, all of it
   * is durable; when it throws, or the process dies in it, nothing has changed.
   */
  transact(changes: ReadonlyMap<string, Uint8Array | null>): void;
}

/** An append-only log. Each call is one transaction, durable when it returns. */
export interface DurableEntries {
  /** All entries, in order. */
  readonly entries: readonly Uint8Array[];
  /** Adds entries at the end. */
  append(entries: readonly Uint8Array[]): void;
  /** Puts other entries in the place of all there are. */
  replace(entries: readonly Uint8Array[]): void;
}

/** A store that also keeps the logs of a replica and of its client: all that a host needs. */
export interface ReplicaStore extends OperationStore {
  /** What it takes on its disk, in bytes, if it knows. */
  readonly bytes?: number | undefined;
  /** The log of this name. */
  log(name: string): DurableEntries;
}

/** The names of one folder, in order once somebody has asked for the order. */
interface Folder {
  readonly values: Map<string, Uint8Array>;
  sorted: string[] | null;
}

/** A store in memory: for simulations and tests, and for replicas that get their state from the others after a restart. */
export class MemoryStore implements ReplicaStore {
  readonly #logs = new Map<string, DurableEntries>();
  readonly #folders = new Map<string, Folder>();

  get(name: string): Uint8Array | null {
    return this.#folder(name).values.get(name) ?? null;
  }

  names(from: string, to: string, limit: number): readonly string[] {
    const folder = this.#folder(from);
    folder.sorted ??= [...folder.values.keys()].sort();
    const start = lowerBound(folder.sorted, from);
    return folder.sorted.slice(start, Math.min(start + limit, lowerBound(folder.sorted, to)));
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
    const log = this.#logs.get(name) ?? new MemoryLog();
    this.#logs.set(name, log);
    return log;
  }

  #folder(name: string): Folder {
    const key = name.slice(0, name.indexOf('/') + 1);
    const folder = this.#folders.get(key) ?? { values: new Map(), sorted: null };
    this.#folders.set(key, folder);
    return folder;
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

/** Index of the first name that is not before `name`. */
function lowerBound(names: readonly string[], name: string): number {
  let [low, high] = [0, names.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (names[middle]! < name) low = middle + 1;
    else high = middle;
  }
  return low;
}
