import { equalBytes } from '../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { denialOf } from '../../protocol/config/roles.js';
import type { Authenticator } from '../engine/authenticator.js';
import { previewEntry } from './entry.js';
import { BATCH_SIZE, batchId, type Operation, type SignedBatch } from './operation.js';
import type { ExecutionRules } from './outcome.js';
import type { StateMachine } from './state-machine.js';

/** What decides whether a batch may be put into the order; the same at all replicas. */
export interface AdmissionOptions extends ExecutionRules {
  /** n: a batch is of one of so many banks. */
  readonly replicas: number;
  /** Checks what banks signed. */
  readonly authenticator: Pick<Authenticator, 'verify'>;
}

/** Whether a state machine can read this version of this kind. */
export function supportsSchema({ kinds }: StateMachine, kind: string, schema: number): boolean {
  return Object.hasOwn(kinds, kind) && kinds[kind]!.includes(schema);
}

/** A payload that makes the state machine throw is one that it cannot read. */
function isValid(machine: StateMachine, operation: Operation): boolean {
  try {
    return (machine.validate?.(operation) ?? null) === null;
  } catch {
    return false;
  }
}

/**
 * Why a batch may not be put into the order, null when it may: its form, what it demands, whether its bank signed it.
 * Nothing of it depends on the state, so all replicas of one version answer alike.
 */
export function refusalOf(signed: SignedBatch, options: AdmissionOptions): string | null {
  const { batch, body, signature } = signed;
  if (batch.bank >= options.replicas) return 'unknown-bank';
  for (const operation of batch.operations) {
    if (!supportsSchema(options.machine, operation.kind, operation.schema)) return 'unknown-schema';
    const denial = denialOf(options.roles, batch.bank, operation);
    if (denial) return `denied-${denial}`;
    if (!isValid(options.machine, operation)) return 'invalid';
  }
  // Last, being the dearest.
  return options.authenticator.verify(batch.bank, body, signature) ? null : 'not-signed';
}

/**
 * Whether an honest leader may propose this payload. Without this a lying one could have anything at all executed, in the name of
 * any bank, or fill the order with what nobody can read.
 * @param known a batch that was found in order before, by its id: its signature is not checked twice
 */
export function isAdmissible(
  payload: Uint8Array,
  options: AdmissionOptions,
  known: (id: string) => SignedBatch | undefined,
): boolean {
  let batches: readonly SignedBatch[];
  try {
    batches = previewEntry(payload);
  } catch (error) {
    if (isConcordatError(error)) return false;
    throw error;
  }
  const ids = new Set(batches.map(({ batch }) => batchId(batch)));
  const operations = batches.reduce((sum, { batch }) => sum + batch.operations.length, 0);
  if (ids.size !== batches.length || operations > BATCH_SIZE) return false;
  return batches.every((signed) => {
    const earlier = known(batchId(signed.batch));
    const same =
      earlier && equalBytes(earlier.body, signed.body) && equalBytes(earlier.signature, signed.signature);
    return same || refusalOf(signed, options) === null;
  });
}
