import { isBytes } from '../../../../crypto/encoding/bytes.js';
import { utf8Length } from '../../../../crypto/encoding/io.js';
import { ConcordatError } from '../../../../errors/error.js';
import { MAX_KEY, MAX_VALUE, type StateItem } from '../state/node.js';
import type { Operation } from './operation.js';

/**
 * The part of a prefix's keys that {@link StateReader.scan} returns.
 * @category Writing a state machine
 * @experimental
 */
export interface ScanOptions {
  /** A cursor: only keys that sort after it are returned. Pass the last key of the previous page. */
  readonly after?: string | undefined;
  /** The most items to return. Default: all. */
  readonly limit?: number | undefined;
}

/**
 * Read access to the replicated state.
 * @category Writing a state machine
 * @experimental
 */
export interface StateReader {
  /** Returns the value of a key, or null. The caller must not modify it. */
  get(key: string): Uint8Array | null;
  /**
   * Returns the keys that start with `prefix`, with their values, in the order in which JavaScript sorts
   * strings (by UTF-16 code unit). The work depends on the number of items returned, not on the size of the
   * state. Within an operation, the result includes that operation's own changes.
   */
  scan(prefix: string, options?: ScanOptions): readonly StateItem[];
}

/**
 * Read and write access to the replicated state, during an operation.
 * @category Writing a state machine
 * @experimental
 */
export interface StateAccess extends StateReader {
  /**
   * Sets the value of a key.
   * @param key 1 to 256 bytes of UTF-8
   * @param value at most 65,536 bytes
   * @throws `OPERATION_FAILED` if either is out of bounds, which fails the operation
   */
  set(key: string, value: Uint8Array): void;
  /** Removes a key if it exists. */
  delete(key: string): void;
}

/**
 * A change to one key of the state.
 * @category Writing a state machine
 * @experimental
 */
export interface StateChange {
  /** The key. */
  readonly key: string;
  /** The previous value, or null if the key did not exist. */
  readonly before: Uint8Array | null;
  /** The new value, or null if the key was deleted. */
  readonly after: Uint8Array | null;
}

/**
 * The application's logic, which every bank runs on the same operations in the same order. It must be
 * deterministic and identical at all banks: no clock, randomness or local settings. A replica whose state
 * differs from the others' stops at the next checkpoint.
 * @category Writing a state machine
 * @experimental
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
   * @param bank the name of the submitting bank, which stays the same when the manifest changes
   * @returns an optional result of at most 128 bytes for the submitting bank
   * @throws `OPERATION_FAILED` from {@link failOperation}, which undoes the operation. Any other
   * exception does the same, with the code `exception`.
   */
  execute(operation: Operation, state: StateAccess, bank: string): Uint8Array | undefined;
  /**
   * Checks an invariant over the changes of one operation or atomic batch, such as that no money was created.
   * @returns the reason to undo the changes, or null to keep them
   */
  verify?(changes: readonly StateChange[], state: StateReader): string | null;
}

/** The error by which a state machine fails an operation. */
export interface OperationError {
  /** The state machine has failed the operation. */
  readonly code: 'OPERATION_FAILED';
  /** The state machine's reason, 1 to 64 bytes. It is reported to the submitting bank. */
  readonly reason: string;
}

/**
 * Fails the operation that a state machine is executing, and undoes its changes.
 *
 * @param reason 1 to 64 bytes, which the submitting bank gets as the `code` of a `failed` outcome
 * @throws `OPERATION_FAILED`, always
 * @example
 * ```ts
 * import { localTransport, openReplica } from 'concordat/node';
 * import { failOperation, MemoryStore, type StateMachine } from 'concordat/replication';
 * import { createTestManifest } from 'concordat/sim';
 *
 * const machine: StateMachine = {
 *   kinds: { claim: [1] },
 *   execute({ payload }, state) {
 *     if (state.get('owner')) failOperation('taken');
 *     state.set('owner', payload);
 *   },
 * };
 * const { manifest, secrets } = await createTestManifest({ banks: ['solo'] });
 * const member = { manifest, bank: 'solo', secrets: secrets[0]!, transport: localTransport() };
 * const replica = await openReplica({ ...member, machine, store: new MemoryStore() });
 * const claim = { kind: 'claim', payload: Uint8Array.of(1) };
 * await replica.submit([claim]);
 * console.log(await replica.submit([claim])); // [ { type: 'failed', code: 'taken' } ]
 * await replica.close();
 * ```
 * @category Writing a state machine
 * @experimental
 */
export function failOperation(reason: string): never {
  throw new ConcordatError<OperationError>(
    { code: 'OPERATION_FAILED', reason },
    `the operation failed: ${reason}`,
  );
}

/** The state as the executor offers it to a {@link StateTransaction}. */
export interface WritableState extends StateReader {
  /** Sets or, with null, deletes a key. Returns its previous value. */
  replace(key: string, value: Uint8Array | null): Uint8Array | null;
}

/**
 * The access to the state that one operation or atomic batch gets. It checks the state machine's arguments,
 * writes in place, and keeps an undo log.
 */
export class StateTransaction implements StateAccess {
  readonly #state: WritableState;
  readonly #writes: StateChange[] = [];
  /** The first exception from the store, boxed because it may be any value. */
  #failure: { readonly cause: unknown } | null = null;
  #isOver = false;

  constructor(state: WritableState) {
    this.#state = state;
  }

  get(key: string): Uint8Array | null {
    const name = `${key}`;
    return this.#guard(() => this.#state.get(name));
  }

  scan(
    prefix: string,
    { after = '', limit = Number.POSITIVE_INFINITY }: ScanOptions = {},
  ): readonly StateItem[] {
    if (
      typeof prefix !== 'string' ||
      typeof after !== 'string' ||
      typeof limit !== 'number' ||
      !(limit >= 0)
    ) {
      failOperation('scan-out-of-bounds');
    }
    return this.#guard(() => this.#state.scan(prefix, { after, limit }));
  }

  set(key: string, value: Uint8Array): void {
    if (
      typeof key !== 'string' ||
      key === '' ||
      !key.isWellFormed() ||
      (3 * key.length > MAX_KEY && utf8Length(key) > MAX_KEY)
    ) {
      failOperation('key-out-of-bounds');
    }
    if (!isBytes(value) || value.length > MAX_VALUE) failOperation('value-out-of-bounds');
    this.#write(key, new Uint8Array(value));
  }

  delete(key: string): void {
    this.#write(`${key}`, null);
  }

  /** The changes, one for each key, ordered by the first write to it. */
  get changes(): readonly StateChange[] {
    const changes = new Map<string, StateChange>();
    for (const write of this.#writes) {
      changes.set(write.key, { ...(changes.get(write.key) ?? write), after: write.after });
    }
    return [...changes.values()];
  }

  /**
   * Ends the transaction, and undoes its writes unless `keep` is true.
   * @throws whatever the store has thrown meanwhile, even if the state machine caught it. A local failure
   * must stop this replica, and not fail an operation that succeeds at the others.
   */
  end(keep: boolean): void {
    this.#isOver = true;
    if (this.#failure) throw this.#failure.cause;
    if (!keep) for (const { key, before } of this.#writes.reverse()) this.#state.replace(key, before);
  }

  #write(key: string, after: Uint8Array | null): void {
    // A state machine that writes from a timer or a promise would otherwise change the state at a random
    // point.
    if (this.#isOver) return;
    this.#writes.push({ key, before: this.#guard(() => this.#state.replace(key, after)), after });
  }

  #guard<T>(access: () => T): T {
    try {
      return access();
    } catch (cause) {
      this.#failure ??= { cause };
      throw cause;
    }
  }
}
