import { toHex } from '../../crypto/encoding/bytes.js';

/**
 * The storage under a `BaseStore`: byte strings in numbered spaces, and an index of names. It is the only
 * part in which bases in memory and on disk differ. Spaces are below 2^31 and keys below 2^32. Nobody
 * modifies bytes that were put or returned.
 */
export interface PageStore {
  get(space: number, key: number): Uint8Array | null;
  put(space: number, key: number, bytes: Uint8Array): void;
  delete(space: number, key: number): void;
  /** Returns the keys of a space, ascending. */
  keys(space: number): number[];
  /** Deletes everything in a space. */
  clear(space: number): void;
  /** Returns the number that a name stands for. */
  lookUp(name: Uint8Array): number | null;
  /** Gives a name to a number, or deletes the name. */
  setName(name: Uint8Array, number: number | null): void;
  /**
   * Runs `write`, whose changes are durable when it returns, and are all undone if it throws. All writes are
   * in one.
   */
  transaction<T>(write: () => T): T;
  /** Throws, because the caller has found that something which it stored is missing or unreadable. */
  throwDamaged(): never;
}

/** A {@link PageStore} in memory. */
export class MemoryPageStore implements PageStore {
  readonly #spaces = new Map<number, Map<number, Uint8Array>>();
  readonly #names = new Map<string, number>();
  /** The steps that undo the current transaction. */
  #rollback: (() => void)[] = [];

  get(space: number, key: number): Uint8Array | null {
    return this.#spaces.get(space)?.get(key) ?? null;
  }

  put(space: number, key: number, bytes: Uint8Array): void {
    if (!this.#spaces.has(space)) this.#change(this.#spaces, space, new Map());
    this.#change(this.#spaces.get(space)!, key, bytes);
  }

  delete(space: number, key: number): void {
    this.#change(this.#spaces.get(space) ?? new Map(), key, undefined);
  }

  keys(space: number): number[] {
    return [...(this.#spaces.get(space)?.keys() ?? [])].sort((a, b) => a - b);
  }

  clear(space: number): void {
    this.#change(this.#spaces, space, undefined);
  }

  lookUp(name: Uint8Array): number | null {
    return this.#names.get(toHex(name)) ?? null;
  }

  setName(name: Uint8Array, number: number | null): void {
    this.#change(this.#names, toHex(name), number ?? undefined);
  }

  transaction<T>(write: () => T): T {
    try {
      return write();
    } catch (error) {
      for (const undo of this.#rollback.reverse()) undo();
      throw error;
    } finally {
      this.#rollback = [];
    }
  }

  throwDamaged(): never {
    throw new Error('The store of bases is damaged.');
  }

  #change<K, V>(map: Map<K, V>, key: K, value: V | undefined): void {
    const assign = (to: V | undefined) => (to === undefined ? map.delete(key) : map.set(key, to));
    const before = map.get(key);
    this.#rollback.push(() => assign(before));
    assign(value);
  }
}
