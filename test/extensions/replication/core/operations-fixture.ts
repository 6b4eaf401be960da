import { encodeEntry } from '../../../../src/extensions/replication/core/operations/entry.js';
import {
  Executor,
  type ExecutorOptions,
} from '../../../../src/extensions/replication/core/operations/executor.js';
import {
  type Operation,
  type OperationBatch,
  type SignedBatch,
  signBatch,
} from '../../../../src/extensions/replication/core/operations/operation.js';
import type { BatchResult, TaskAnswer } from '../../../../src/extensions/replication/core/operations/task.js';
import { MemoryStore } from '../../../../src/extensions/replication/core/state/store.js';
import { PAYMENT_MACHINE } from '../../../../src/extensions/replication/sim/log/payments.js';
import { simulatedAuthenticators } from '../../../campaign/replication/authenticators.js';

export const AUTHENTICATORS = simulatedAuthenticators(4);
export const CONSORTIUM = new Uint8Array(32).fill(7);

/** Returns a signed batch, from bank 0 unless `changes` says otherwise. */
export const signed = (
  operations: readonly Operation[],
  changes: Partial<OperationBatch> = {},
): SignedBatch => {
  const batch = { bank: 0, number: 1, atomic: true, operations, ...changes };
  return signBatch(batch, AUTHENTICATORS[batch.bank]!);
};

/** An executor with the payment state machine and its own store. */
export const executorOn = (changes: Partial<ExecutorOptions> = {}): Executor =>
  new Executor({
    store: new MemoryStore(),
    machine: PAYMENT_MACHINE,
    roles: null,
    consortium: CONSORTIUM,
    ...changes,
  });

export type Executed = Extract<TaskAnswer, { readonly type: 'executed' }>;

/** Executes batches as the next entry. */
export function entry(executor: Executor, ...batches: readonly SignedBatch[]): Executed {
  const payload = batches.length === 0 ? new Uint8Array(0) : encodeEntry(batches);
  return executor.perform({ type: 'execute', index: executor.applied + 1, payload }) as Executed;
}

/** Returns a short description of the outcome of each operation in a batch. */
export const outcomesOf = ({ outcomes }: Pick<BatchResult, 'outcomes'>): readonly string[] | null =>
  outcomes?.map((outcome) => (outcome.type === 'done' ? 'done' : `${outcome.type}: ${outcome.code}`)) ?? null;

/** Returns the audit records that executors have written to a store, oldest first. */
export const storedAudit = (store: MemoryStore): Uint8Array[] =>
  store.names('audit/', 'audit/~', 100).map((name) => store.get(name)!);
