import { utf8 } from '../../crypto/encoding/bytes.js';
import { bytes, type Codec, decode, encode, list, struct, union } from '../../crypto/encoding/encoding.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { denialOf, labelCodec, MAX_LABEL, type Role } from '../../protocol/config/roles.js';
import { BATCH_SIZE, type Batch, type Operation } from './operation.js';
import {
  type Change,
  failOperation,
  type OperationError,
  type StateMachine,
  type StateReader,
  Workspace,
} from './state-machine.js';

/** Longest result of an operation in bytes. */
export const MAX_RESULT = 128;

/** What became of one operation. */
export type Outcome =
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
) as Codec<readonly Outcome[]>;

/** The outcomes of a batch in their one form: what replicas are compared by. */
export const encodeOutcomes = (outcomes: readonly Outcome[]): Uint8Array => encode(outcomesCodec, outcomes);
/** @throws an encoding error */
export const decodeOutcomes = (encoded: Uint8Array): readonly Outcome[] => decode(outcomesCodec, encoded);

/** What decides over operations, the same at all replicas. */
export interface Rules {
  /** What operations do. */
  readonly machine: StateMachine;
  /** The roles of the manifest, null when it has none. */
  readonly roles: readonly Role[] | null;
}

/** What a batch did. */
export interface Execution {
  /** What became of each operation, in order. */
  readonly outcomes: readonly Outcome[];
  /** What has changed in the state. */
  readonly changes: readonly Change[];
}

/**
 * Does the operations of a batch on top of a state, which stays as it is. Those of an atomic one are done all or not at all.
 * The roles are enforced here for every engine, whatever a leader lets through.
 */
export function execute(batch: Batch, state: StateReader, rules: Rules): Execution {
  // A store that fails here and nowhere else must stop this replica, not fail an operation that the others do.
  const failures: unknown[] = [];
  const whole = new Workspace({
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
  const all: Outcome[] = [];
  for (const unit of units) {
    const part = new Workspace(whole);
    const outcomes = executeTogether(unit, part, rules, batch.bank);
    if (failures.length > 0) throw failures[0];
    if (outcomes.every(({ type }) => type === 'done')) whole.take(part);
    all.push(...outcomes);
  }
  return { outcomes: all, changes: whole.changes };
}

function executeTogether(
  operations: readonly Operation[],
  state: Workspace,
  { machine, roles }: Rules,
  bank: number,
): readonly Outcome[] {
  const rolledBack = (code: string): Outcome[] => operations.map(() => ({ type: 'rolled-back', code }));
  const done: Outcome[] = [];
  for (const operation of operations) {
    const denial = denialOf(roles, bank, operation);
    const outcome: Outcome = denial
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
function attempt(action: () => Uint8Array): Outcome {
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
