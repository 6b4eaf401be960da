import { utf8Length } from '../../crypto/encoding/encoding-io.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { MAX_KEY, MAX_VALUE } from '../state/node.js';
import type { Operation } from './operation.js';

/** The replicated state, to read. */
export interface StateReader {
  /** The value of a key, null for none. Not to be changed. */
  get(key: string): Uint8Array | null;
}

/** The replicated state, as an operation changes it. */
export interface StateAccess extends StateReader {
  /**
   * Gives a key a value.
   * @param key 1 to 256 bytes of UTF-8
   * @param value at most 65,536 bytes
   * @throws {@link OperationError} when either is longer: the operation fails
   */
  set(key: string, value: Uint8Array): void;
  /** Removes a key, if there is one. */
  delete(key: string): void;
}

/** A key that operations have changed, with its value before and after; null for none. */
export interface Change {
  /** The key. */
  readonly key: string;
  /** What it had before. */
  readonly before: Uint8Array | null;
  /** What it has now. */
  readonly after: Uint8Array | null;
}

/**
 * What operations do. Everything here must depend on its arguments alone, and be the same at all replicas: no clock, no chance, no
 * setting of one bank. Where it is not, checkpoints differ, and no replica of a Byzantine engine gets one that is stable.
 */
export interface StateMachine {
  /**
   * The kinds of operations it knows, each with the versions of its schema that it can read. A replica takes no others from
   * banks; one that finds another in the order stops there until it is given a program that knows it.
   */
  readonly kinds: Readonly<Record<string, readonly number[]>>;
  /** Why an operation makes no sense whatever the state is, such as a payload that does not decode; null when it may. Changes nothing. */
  validate?(operation: Operation): string | null;
  /**
   * Does an operation.
   * @returns at most 128 bytes that its bank is told, or nothing
   * @throws {@link OperationError}, made by {@link failOperation}: nothing that the operation did remains. Any other exception does
   * the same, with the code `exception`
   */
  execute(operation: Operation, state: StateAccess, bank: number): Uint8Array | undefined;
  /**
   * Looks at what operations that stand or fall together have changed: a rule over the whole, such as that no money was made.
   * @returns why it cannot stand, and then nothing of it remains; null when it can
   */
  verify?(changes: readonly Change[], state: StateReader): string | null;
}

/** Why an operation did not happen. */
export interface OperationError {
  /** The state machine refused it. */
  readonly code: 'OPERATION_FAILED';
  /** Of the state machine, 1 to 64 bytes; its bank is told. */
  readonly reason: string;
}

/**
 * Ends an operation, of which nothing remains.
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

/** Changes on top of a state that stays as it is until somebody takes them over. */
export class StateOverlay implements StateAccess {
  /** Every key that was read or changed: what is below is asked once. */
  readonly #touched = new Map<string, TouchedKey>();
  readonly #changed: TouchedKey[] = [];

  constructor(private readonly below: StateReader) {}

  get(key: string): Uint8Array | null {
    return this.#touch(key).after;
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
    this.#change(key, null);
  }

  /** Takes over what another workspace on top of this one has changed. */
  merge(above: StateOverlay): void {
    for (const { key, after } of above.#changed) this.#change(key, after);
  }

  /** What has changed, in the order of the first change of each key. */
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
