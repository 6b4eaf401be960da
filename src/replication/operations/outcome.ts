import { utf8 } from '../../crypto/encoding/bytes.js';
import { bytes, type Codec, decode, encode, list, struct, union } from '../../crypto/encoding/encoding.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { denialOf, labelCodec, MAX_LABEL, type Role } from '../../protocol/config/roles.js';
import { BATCH_SIZE, type Operation, type OperationBatch } from './operation.js';
import {
  type Change,
  failOperation,
  type OperationError,
  type StateMachine,
  StateOverlay,
  type StateReader,
} from './state-machine.js';

/** Longest result of an operation in bytes. */
export const MAX_RESULT = 128;

/** What became of one operation. */
export type OperationOutcome =
  /** It was done; `value` is what the state machine returned. */
  | { readonly type: 'done'; readonly value: Uint8Array }
  /** The state machine refused it: nothing of it remains. `code` is its reason. */
  | { readonly type: 'failed'; readonly code: string }
  /** Its bank has no role for it; `code` names the demand that is not met: see `denialOf`. */
  | { readonly type: 'denied'; readonly code: string }
  /** It could have been done, but stands and falls with others, of which one failed for the reason `code`. */
  | { readonly type: 'rolled-back'; readonly code: string };

const NOTHING = new Uint8Array(0);
const reasonCodec = struct<{ readonly code: string }>({ code: labelCodec });

const outcomesCodec = list(
  union<{
    done: { readonly value: Uint8Array };
    failed: { readonly code: string };
    denied: { readonly code: string };
    'rolled-back': { readonly code: string };
  }>({
    done: struct({ value: bytes(MAX_RESULT, 'result') }),
    failed: reasonCodec,
    denied: reasonCodec,
    'rolled-back': reasonCodec,
  }),
  BATCH_SIZE,
  'outcomes',
) as Codec<readonly OperationOutcome[]>;

/** The outcomes of a batch in their one form: what replicas are compared by. */
export const encodeOutcomes = (outcomes: readonly OperationOutcome[]): Uint8Array =>
  encode(outcomesCodec, outcomes);
/** @throws an encoding error */
export const decodeOutcomes = (encoded: Uint8Array): readonly OperationOutcome[] =>
  decode(outcomesCodec, encoded);

/** What decides over operations, the same at all replicas. */
export interface ExecutionRules {
  /** What operations do. */
  readonly machine: StateMachine;
  /** The roles of the manifest, null when it has none. */
  readonly roles: readonly Role[] | null;
}

/** What a batch did. */
export interface BatchExecution {
  /** What became of each operation, in order. */
  readonly outcomes: readonly OperationOutcome[];
  /** What has changed in the state. */
  readonly changes: readonly Change[];
}

/**
 * Does the operations of a batch on top of a state, which stays as it is. Those of an atomic one are done all or not at all.
 * The roles are enforced here for every engine, whatever a leader lets through.
 */
export function executeBatch(
  batch: OperationBatch,
  state: StateReader,
  rules: ExecutionRules,
): BatchExecution {
  // A store that fails here and nowhere else must stop this replica, not fail an operation that the others do.
  const failures: unknown[] = [];
  const whole = new StateOverlay({
    get(key) {
      const name = `${key}`;
      try {
        return state.get(name);
      } catch (failure) {
        failures.push(failure);
        throw failure;
      }
    },
  });
  const units = batch.atomic ? [batch.operations] : batch.operations.map((operation) => [operation]);
  const all: OperationOutcome[] = [];
  for (const unit of units) {
    const part = new StateOverlay(whole);
    const outcomes = executeAtomically(unit, part, rules, batch.bank);
    if (failures.length > 0) throw failures[0];
    if (outcomes.every(({ type }) => type === 'done')) whole.merge(part);
    all.push(...outcomes);
  }
  return { outcomes: all, changes: whole.changes };
}

function executeAtomically(
  operations: readonly Operation[],
  state: StateOverlay,
  { machine, roles }: ExecutionRules,
  bank: number,
): readonly OperationOutcome[] {
  const rolledBack = (code: string): OperationOutcome[] =>
    operations.map(() => ({ type: 'rolled-back', code }));
  const done: OperationOutcome[] = [];
  for (const operation of operations) {
    const denial = denialOf(roles, bank, operation);
    const outcome: OperationOutcome = denial
      ? { type: 'denied', code: denial }
      : attempt(() => machine.execute(operation, state, bank) ?? new Uint8Array(0));
    if (outcome.type !== 'done') return rolledBack(outcome.code).with(done.length, outcome);
    done.push(outcome);
  }
  const verdict = attempt(() => {
    const reason = machine.verify?.(state.changes, state) ?? null;
    return reason === null ? NOTHING : failOperation(reason);
  });
  if (verdict.type === 'done') return done;
  // Of several nobody can tell which one it was.
  return operations.length === 1 ? [verdict] : rolledBack((verdict as { readonly code: string }).code);
}

/** An exception that is no refusal may hold anything in its message, also what differs among replicas: it is not told. */
function attempt(action: () => Uint8Array): OperationOutcome {
  try {
    const value = action();
    if (!(value instanceof Uint8Array) || value.length > MAX_RESULT)
      return { type: 'failed', code: 'result-out-of-bounds' };
    return { type: 'done', value };
  } catch (error) {
    if (!isConcordatError(error, 'OPERATION_FAILED')) return { type: 'failed', code: 'exception' };
    return { type: 'failed', code: reasonOf(error.detail as OperationError) };
  }
}

/** A reason that does not fit its bounds would keep the outcome from being written, and so stop the replica. */
function reasonOf({ reason }: OperationError): string {
  const sound = typeof reason === 'string' && reason !== '' && reason.isWellFormed();
  return sound && utf8(reason).length <= MAX_LABEL ? reason : 'reason-out-of-bounds';
}
