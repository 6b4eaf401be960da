import { denialOf } from '../../../../consortium/manifest/roles.js';
import { equalBytes } from '../../../../crypto/encoding/bytes.js';
import { unlessRefused } from '../../../../errors/error.js';
import type { Authenticator } from '../engine/authenticator.js';
import { isConsent } from './configuration.js';
import { previewEntry } from './entry.js';
import { BATCH_SIZE, batchId, type Operation, type SignedBatch } from './operation.js';
import type { ExecutionRules } from './outcome.js';
import type { StateMachine } from './state-machine.js';

/** The configuration that decides whether a batch may be ordered. It must be the same at all replicas. */
export interface AdmissionOptions extends ExecutionRules {
  /** The number of replicas, n. Each bank runs one. */
  readonly replicas: number;
  /** Verifies the banks' signatures on batches. */
  readonly authenticator: Pick<Authenticator, 'verify'>;
}

/** Returns whether the state machine can read this schema version of this kind of operation. */
export function supportsSchema({ kinds }: StateMachine, kind: string, schema: number): boolean {
  return Object.hasOwn(kinds, kind) && kinds[kind]!.includes(schema);
}

/** Runs the state machine's validation. An exception counts as invalid. */
function isValid(machine: StateMachine, operation: Operation): boolean {
  try {
    return (machine.validate?.(operation) ?? null) === null;
  } catch {
    return false;
  }
}

/** Checks the schema, permissions and validity of a bank's operations. Returns a refusal code, or null. */
export function refusalOfOperations(
  bank: number,
  operations: readonly Operation[],
  { machine, roles }: ExecutionRules,
): string | null {
  for (const operation of isConsent({ operations }) ? [] : operations) {
    if (!supportsSchema(machine, operation.kind, operation.schema)) return 'unknown-schema';
    const denial = denialOf(roles, bank, operation);
    if (denial) return `denied-${denial}`;
    if (!isValid(machine, operation)) return 'invalid';
  }
  return null;
}

/**
 * Checks a batch's form, permissions and signature. Returns a refusal code, or null if it may be ordered. The
 * result does not depend on the state, so all replicas of one software version agree.
 */
export function refusalOf(signed: SignedBatch, options: AdmissionOptions): string | null {
  const { batch, body, signature } = signed;
  if (batch.bank >= options.replicas) return 'unknown-bank';
  const refusal = refusalOfOperations(batch.bank, batch.operations, options);
  if (refusal) return refusal;
  // The signature is checked last because it is the most expensive check.
  return options.authenticator.verify(batch.bank, body, signature) ? null : 'not-signed';
}

/** Returns whether a batch equals a validated one in both body and signature, and so needs no validation. */
export const isSameBatch = (known: SignedBatch | undefined, signed: SignedBatch): boolean =>
  known !== undefined && equalBytes(known.body, signed.body) && equalBytes(known.signature, signed.signature);

/**
 * Returns whether an honest leader may propose this payload. Without this check a Byzantine leader could
 * execute anything in any bank's name, or fill the order with unreadable entries.
 * @param known looks up an already validated batch by id, so that its signature is not verified twice
 */
export function isAdmissible(
  payload: Uint8Array,
  options: AdmissionOptions,
  known: (id: string) => SignedBatch | undefined,
): boolean {
  const batches = unlessRefused(() => previewEntry(payload));
  if (!batches) return false;
  const ids = new Set(batches.map(({ batch }) => batchId(batch)));
  const operations = batches.reduce((sum, { batch }) => sum + batch.operations.length, 0);
  if (ids.size !== batches.length || operations > BATCH_SIZE) return false;
  return batches.every((signed) => {
    return isSameBatch(known(batchId(signed.batch)), signed) || refusalOf(signed, options) === null;
  });
}
