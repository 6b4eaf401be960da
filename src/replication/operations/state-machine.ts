import { ConcordatError } from '../../crypto/encoding/error.js';
import { utf8Length } from '../../crypto/encoding/io.js';
import { MAX_KEY, MAX_VALUE, type StateItem } from '../state/node.js';
import type { Operation } from './operation.js';

/** The part of a prefix's keys that {@link StateReader.scan} returns. */
export interface ScanOptions {
  /** A cursor: only keys that sort after it are returned. Pass the last key of the previous page. */
  readonly after?: string | undefined;
  /** The most items to return. Default: all. */
  readonly limit?: number | undefined;
}

/** Read access to the replicated state. */
export interface StateReader {
  /** Returns the value of a key, or null. The caller must not modify it. */
  get(key: string): Uint8Array | null;
  /**
   * Returns the keys that start with `prefix`, with their values, in the order in which JavaScript sorts strings
   * (by UTF-16 code unit). The work depends on the number of items returned, not on the size of the state. Within
   * an operation, the result includes that operation's own changes.
   */
  scan(prefix: string, options?: ScanOptions): readonly StateItem[];
}

/** Read and write access to the replicated state, during an operation. */
export interface StateAccess extends StateReader {
  /**
   * Sets the value of a key.
   * @param key 1 to 256 bytes of UTF-8
   * @param value at most 65,536 bytes
   * @throws {@link OperationError} if either is out of bounds, which fails the operation
   */
  set(key: string, value: Uint8Array): void;
  /** Removes a key if it exists. */
  delete(key: string): void;
}

/** A change to one key of the state. */
export interface Change {
  /** The key. */
  readonly key: string;
  /** The previous value, or null if the key did not exist. */
  readonly before: Uint8Array | null;
  /** The new value, or null if the key was deleted. */
  readonly after: Uint8Array | null;
}

/**
 * The application's replicated state machine. It must be deterministic and identical at all replicas: no
 * clock, randomness or local settings. Otherwise checkpoints diverge, and under a Byzantine fault-tolerant
 * engine none becomes stable.
 */
export interface StateMachine {
  /**
   * The supported kinds of operation, each with the schema versions that the machine can read. A replica
   * refuses to admit any other kind or version. If one is committed anyway, the replica stops until it is
   * restarted with a machine that supports it.
   */
  readonly kinds: Readonly<Record<string, readonly number[]>>;
  /**
   * Checks an operation independently of the state, for example that its payload decodes. Returns the reason
   * why it is invalid, or null. Must have no side effects.
   */
  validate?(operation: Operation): string | null;
  /**
   * Executes an operation.
   * @param bank the id of the submitting bank, which stays the same when the manifest changes
   * @returns an optional result of at most 128 bytes for the submitting bank
   * @throws {@link OperationError} from {@link failOperation}, which undoes the operation. Any other
   * exception does the same, with the code `exception`.
   */
  execute(operation: Operation, state: StateAccess, bank: string): Uint8Array | undefined;
  /**
   * Checks an invariant over the changes of one operation or atomic batch, such as that no money was created.
   * @returns the reason to undo the changes, or null to keep them
   */
  verify?(changes: readonly Change[], state: StateReader): string | null;
}

/** The error by which a state machine fails an operation. */
export interface OperationError {
  /** The error code. */
  readonly code: 'OPERATION_FAILED';
  /** The state machine's reason, 1 to 64 bytes. It is reported to the submitting bank. */
  readonly reason: string;
}

/**
 * Fails the current operation and undoes its changes.
 * @throws {@link OperationError}
 */
export function failOperation(reason: string): never {
  throw new ConcordatError<OperationError>(
    { code: 'OPERATION_FAILED', reason },
    `the operation failed: ${reason}`,
  );
}

interface TouchedKey extends Change {
  after: Uint8Array | null;
  isChanged: boolean;
}

/** A write buffer on top of a state, which it leaves unchanged. */
export class StateOverlay implements StateAccess {
  /** Every key that was read or written, so that the underlying state is read only once per key. */
  readonly #touched = new Map<string, TouchedKey>();
  readonly #changed: TouchedKey[] = [];

  constructor(private readonly below: StateReader) {}

  get(key: string): Uint8Array | null {
    return this.#touch(key).after;
  }

  scan(prefix: string, { after, limit = Number.POSITIVE_INFINITY }: ScanOptions = {}): readonly StateItem[] {
    // Wrong types must fail the operation here, because an exception from below stops the replica.
    if (
      typeof prefix !== 'string' ||
      typeof (after ?? '') !== 'string' ||
      typeof limit !== 'number' ||
      !(limit >= 0)
    )
      failOperation('scan-out-of-bounds');
    const own = this.#changed.filter(({ key }) => key.startsWith(prefix) && key > (after ?? ''));
    // Each change hides at most one item from below.
    const items = this.below
      .scan(prefix, { after, limit: limit + own.length })
      .filter(({ key }) => !this.#touched.get(key)?.isChanged);
    for (const { key, after: value } of own) if (value) items.push({ key, value });
    return items.sort((a, b) => (a.key < b.key ? -1 : 1)).slice(0, limit);
  }

  set(key: string, value: Uint8Array): void {
    if (
      typeof key !== 'string' ||
      key === '' ||
      !key.isWellFormed() ||
      (3 * key.length > MAX_KEY && utf8Length(key) > MAX_KEY)
    )
      failOperation('key-out-of-bounds');
    if (!(value instanceof Uint8Array) || value.length > MAX_VALUE) failOperation('value-out-of-bounds');
    this.#change(key, new Uint8Array(value));
  }

  delete(key: string): void {
    this.#change(`${key}`, null);
  }

  /** Applies the changes of an overlay that lies on top of this one. */
  merge(above: StateOverlay): void {
    for (const { key, after } of above.#changed) this.#change(key, after);
  }

  /** The changes, ordered by the first write to each key. */
  get changes(): readonly Change[] {
    return this.#changed.map(({ key, before, after }) => ({ key, before, after }));
  }

  #touch(key: string): TouchedKey {
    const known = this.#touched.get(key);
    if (known) return known;
    const before = this.below.get(key);
    const touched = { key, before, after: before, isChanged: false };
    this.#touched.set(key, touched);
    return touched;
  }

  #change(key: string, value: Uint8Array | null): void {
    const touched = this.#touch(key);
    if (!touched.isChanged) this.#changed.push(touched);
    touched.isChanged = true;
    touched.after = value;
  }
}
