import { denialOf, labelCodec, MAX_LABEL, type Role } from '../../../../consortium/manifest/roles.js';
import { isBytes, utf8 } from '../../../../crypto/encoding/bytes.js';
import { bytes, decode, encode, list, struct, union } from '../../../../crypto/encoding/encoding.js';
import { bankIdOf, isConsent, type LogConfiguration } from './configuration.js';
import { BATCH_SIZE, type Operation, type OperationBatch } from './operation.js';
import {
  failOperation,
  type OperationError,
  type StateMachine,
  StateTransaction,
  type WritableState,
} from './state-machine.js';

/** The maximum length of an operation's result in bytes. */
const MAX_RESULT = 128;

/**
 * The outcome of one operation.
 * @category Running a replica
 * @experimental
 */
export type OperationOutcome =
  /** The operation succeeded. `value` is the state machine's result. */
  | { readonly type: 'done'; readonly value: Uint8Array }
  /** The state machine refused the operation for the reason `code`. It had no effect. */
  | { readonly type: 'failed'; readonly code: string }
  /**
   * The bank's roles do not permit the operation. `code` is `access`, `kind`, `classification` or
   * `compliance`.
   */
  | { readonly type: 'denied'; readonly code: string }
  /** The operation had no effect because its atomic batch failed for the reason `code`. */
  | { readonly type: 'rolled-back'; readonly code: string };

const NOTHING = new Uint8Array(0);
const reasonCodec = struct({ code: labelCodec });

export const outcomesCodec = list(
  union({
    done: struct({ value: bytes(MAX_RESULT, 'result') }),
    failed: reasonCodec,
    denied: reasonCodec,
    'rolled-back': reasonCodec,
  }),
  BATCH_SIZE,
  'outcomes',
);

/** Encodes a batch's outcomes for the state. */
export const encodeOutcomes = (outcomes: readonly OperationOutcome[]): Uint8Array =>
  encode(outcomesCodec, outcomes);
/** @throws an encoding error */
export const decodeOutcomes = (encoded: Uint8Array): readonly OperationOutcome[] =>
  decode(outcomesCodec, encoded);

/** The rules by which operations are executed. They must be the same at all replicas. */
export interface ExecutionRules {
  /** The application's state machine. */
  readonly machine: StateMachine;
  /** The manifest's roles, or null if it has none. */
  readonly roles: readonly Role[] | null;
  /** The manifest and its predecessors. A log without them cannot be reconfigured. */
  readonly configuration?: LogConfiguration | undefined;
}

/**
 * Executes a batch on a state, and returns the outcome of each operation. An atomic batch succeeds or fails
 * as a whole. Roles are enforced here for every engine, whatever a leader lets through.
 * @throws whatever the state throws, after which it must be discarded
 */
export function executeBatch(
  batch: OperationBatch,
  state: WritableState,
  rules: ExecutionRules,
): readonly OperationOutcome[] {
  if (isConsent(batch)) return [{ type: 'done', value: NOTHING }];
  const execute = (operations: readonly Operation[]): readonly OperationOutcome[] => {
    const transaction = new StateTransaction(state);
    const outcomes = executeAtomically(operations, transaction, rules, batch.bank);
    transaction.end(outcomes.every(({ type }) => type === 'done'));
    return outcomes;
  };
  return batch.atomic
    ? execute(batch.operations)
    : batch.operations.map((operation) => execute([operation])[0]!);
}

function executeAtomically(
  operations: readonly Operation[],
  state: StateTransaction,
  { machine, roles, configuration }: ExecutionRules,
  bank: number,
): readonly OperationOutcome[] {
  const rolledBack = (code: string): OperationOutcome[] =>
    operations.map(() => ({ type: 'rolled-back', code }));
  const done: OperationOutcome[] = [];
  for (const operation of operations) {
    const denial = denialOf(roles, bank, operation);
    const outcome: OperationOutcome = denial
      ? { type: 'denied', code: denial }
      : attempt(() => machine.execute(operation, state, bankIdOf(configuration, bank)) ?? NOTHING);
    if (outcome.type !== 'done') return rolledBack(outcome.code).with(done.length, outcome);
    done.push(outcome);
  }
  if (!machine.verify) return done;
  const verdict = attempt(() => {
    const reason = machine.verify!(state.changes, state) ?? null;
    return reason === null ? NOTHING : failOperation(reason);
  });
  if (verdict.type === 'done') return done;
  // When verification fails for several operations together, no single one can be blamed.
  return operations.length === 1 ? [verdict] : rolledBack(verdict.code);
}

/**
 * Turns an action's result or exception into an outcome. The message of an unexpected exception is dropped,
 * because it may differ among replicas.
 */
function attempt(action: () => Uint8Array): OperationOutcome {
  try {
    const value = action();
    if (!isBytes(value) || value.length > MAX_RESULT) return { type: 'failed', code: 'result-out-of-bounds' };
    return { type: 'done', value };
  } catch (error) {
    // At one bank the state machine may import another copy of this package than its host. The outcome must
    // not depend on that, so the error is recognized by its code and not by its class.
    const detail = (error as { readonly detail?: OperationError } | null)?.detail;
    return { type: 'failed', code: detail?.code === 'OPERATION_FAILED' ? reasonOf(detail) : 'exception' };
  }
}

/**
 * Returns a failure's reason, or `reason-out-of-bounds` if it cannot be encoded, because failing to write the
 * outcome would stop the replica.
 */
function reasonOf({ reason }: OperationError): string {
  const sound = typeof reason === 'string' && reason !== '' && reason.isWellFormed();
  return sound && utf8(reason).length <= MAX_LABEL ? reason : 'reason-out-of-bounds';
}
