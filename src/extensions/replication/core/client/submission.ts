import { Writer } from '../../../../crypto/encoding/encoding.js';
import { ConcordatError, isError } from '../../../../errors/error.js';
import {
  BATCH_SIZE,
  isIdempotencyKey,
  MAX_BATCH,
  MAX_IDEMPOTENCY_KEY,
  type Operation,
  operationCodec,
} from '../operations/operation.js';
import type { OperationOutcome } from '../operations/outcome.js';

/**
 * The options of a submission.
 * @category Running a replica
 * @experimental
 */
export interface SubmitOptions {
  /**
   * A name that the caller chooses, under which the operations are executed at most once. Submitting them
   * again under the same key returns the first outcomes. A key has 1 to 128 printable ASCII characters, none
   * of them a space, and does not start with `#`. Each bank has its own keys.
   */
  readonly idempotencyKey?: string | undefined;
  /** Whether the operations succeed or fail together, or each on its own. Default: true. */
  readonly atomic?: boolean | undefined;
}

/** Operations that a caller submits together. */
export interface Submission extends SubmitOptions {
  /** The operations, 1 to {@link BATCH_SIZE} of them. */
  readonly operations: readonly Operation[];
}

/**
 * The status of a submission, as far as the submitting bank's replica knows it.
 * @category Running a replica
 * @experimental
 */
export type SubmissionStatus =
  /** The submission was executed with these outcomes, one for each operation. This is final. */
  | { readonly status: 'executed'; readonly outcomes: readonly OperationOutcome[] }
  /** The replica is trying to have the submission executed. */
  | { readonly status: 'pending' }
  /**
   * The replica has no record. That does not prove that the submission was never executed: the replica may be
   * behind the others, or the record may have expired.
   */
  | { readonly status: 'unknown' };

/**
 * The reason why a submission has no outcomes. Only after `SUBMISSION_UNKNOWN` may the call have had an
 * effect, or still have one.
 */
export type SubmissionError =
  /** The operations can never fit in a batch. `what` is the exceeded limit: `operations` or `bytes`. */
  | {
      readonly code: 'SUBMISSION_TOO_LARGE';
      readonly what: string;
      readonly limit: number;
      readonly got: number;
    }
  /** The operations are not admissible for this reason, or too many submissions wait (`busy`). */
  | { readonly code: 'SUBMISSION_REFUSED'; readonly reason: string }
  /** The idempotency key is malformed. */
  | { readonly code: 'IDEMPOTENCY_KEY_INVALID' }
  /** The idempotency key was used for other operations. */
  | { readonly code: 'IDEMPOTENCY_KEY_REUSED'; readonly key: string }
  /** The replica was closed or failed before it signed the operations. */
  | { readonly code: 'REPLICA_STOPPED' }
  /**
   * The operations may have been executed, or may be later, at most once. Pass `key` to `outcomeOf` to find
   * out. It is the idempotency key or, if there was none, a generated reference that starts with `#`.
   */
  | { readonly code: 'SUBMISSION_UNKNOWN'; readonly key: string };

function describe(detail: SubmissionError): string {
  switch (detail.code) {
    case 'SUBMISSION_TOO_LARGE':
      return `a submission must have 1 to ${detail.limit} ${detail.what}, not ${detail.got}`;
    case 'SUBMISSION_REFUSED':
      return `the operations were refused (${detail.reason}), and will not be executed`;
    case 'IDEMPOTENCY_KEY_INVALID':
      return `an idempotency key must have 1 to ${MAX_IDEMPOTENCY_KEY} printable ASCII characters without spaces, and must not start with "#"`;
    case 'IDEMPOTENCY_KEY_REUSED':
      return `the idempotency key "${detail.key}" was used for other operations: choose a new key for these`;
    case 'REPLICA_STOPPED':
      return 'the replica has stopped, and this call had no effect: submit again when it runs';
    case 'SUBMISSION_UNKNOWN':
      return `the operations may have been executed or may be later: ask outcomeOf("${detail.key}") when the replica runs`;
  }
}

/**
 * Creates the error of a submission.
 * @param cause the failure that stopped the replica, if any
 */
export function submissionError(detail: SubmissionError, cause?: unknown): ConcordatError<SubmissionError> {
  if (cause === undefined) return new ConcordatError(detail, describe(detail));
  const reason = isError(cause) ? ` (the replica failed: ${cause.message})` : '';
  return new ConcordatError(detail, describe(detail) + reason, { cause });
}

/** The bytes that a batch has for submissions. The rest is reserved for its header. */
export const MAX_SUBMISSION_BYTES = MAX_BATCH - 64;
/** The bytes that a key takes in a batch besides its characters. */
const KEY_OVERHEAD = 8;

/**
 * Checks the form of a submission, and returns the bytes that it takes in a batch.
 * @throws `SubmissionError`, or an encoding error if a field of an operation is out of bounds
 */
export function measureSubmission({ operations, idempotencyKey: key }: Submission): number {
  const refuse = (what: string, limit: number, got: number): never => {
    throw submissionError({ code: 'SUBMISSION_TOO_LARGE', what, limit, got });
  };
  if (key !== undefined && !isIdempotencyKey(key)) throw submissionError({ code: 'IDEMPOTENCY_KEY_INVALID' });
  if (operations.length < 1 || operations.length > BATCH_SIZE) {
    refuse('operations', BATCH_SIZE, operations.length);
  }
  const writer = new Writer();
  for (const operation of operations) operationCodec.write(writer, operation);
  const bytes = writer.view().length + (key === undefined ? 0 : key.length + KEY_OVERHEAD);
  if (bytes > MAX_SUBMISSION_BYTES) refuse('bytes', MAX_SUBMISSION_BYTES, bytes);
  return bytes;
}
