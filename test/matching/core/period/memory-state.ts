import { isConcordatError } from '../../../../src/crypto/encoding/error.js';
import {
  completeOperation,
  type OperationInput,
} from '../../../../src/replication/core/operations/operation.js';
import {
  type StateMachine,
  StateTransaction,
  type WritableState,
} from '../../../../src/replication/core/operations/state-machine.js';

/** The state of a log that needs no consensus, because there is only one copy. */
export class MemoryState implements WritableState {
  constructor(readonly values = new Map<string, Uint8Array>()) {}

  get(key: string): Uint8Array | null {
    return this.values.get(key) ?? null;
  }

  scan(): never {
    throw new Error('periods do not scan');
  }

  replace(key: string, value: Uint8Array | null): Uint8Array | null {
    const before = this.get(key);
    if (value) this.values.set(key, value);
    else this.values.delete(key);
    return before;
  }

  /** Executes an operation as a replica does. Returns `done`, or the reason why it failed. */
  execute(machine: StateMachine, bank: string, input: OperationInput): string {
    const transaction = new StateTransaction(this);
    try {
      machine.execute(completeOperation(input), transaction, bank);
      transaction.end(true);
      return 'done';
    } catch (error) {
      transaction.end(false);
      if (!isConcordatError(error) || error.code !== 'OPERATION_FAILED') throw error;
      return String(error.detail.reason);
    }
  }
}
