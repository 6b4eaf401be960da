import { encode } from '../../crypto/encoding/encoding.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { BATCH_SIZE, MAX_BATCH, type Operation, operationCodec } from '../operations/operation.js';

/** Operations that a caller submits together. */
export interface Submission {
  /** The caller's id for the submission, a non-negative integer. */
  readonly ticket: number;
  /** The operations, 1 to {@link BATCH_SIZE} of them. */
  readonly operations: readonly Operation[];
  /**
   * Whether the operations succeed or fail together. Otherwise each is independent, and they may share a
   * batch with other submissions.
   */
  readonly atomic: boolean;
}

/** A mistake of the caller: the submission can never fit in a batch. */
export type ClientError = {
  readonly code: 'SUBMISSION_TOO_LARGE';
  /** The exceeded limit: `operations` or `bytes`. */
  readonly what: string;
  readonly limit: number;
  readonly got: number;
};

/** One submission's part of a batch: its ticket and its number of operations. */
export interface SubmissionSpan {
  readonly ticket: number;
  readonly operations: number;
}

/** A batch that is still being filled, or waits to be signed. */
interface UnsignedBatch {
  readonly submissions: SubmissionSpan[];
  readonly operations: Operation[];
  readonly atomic: boolean;
  bytes: number;
}

/** The bytes that a batch has for operations. The rest is reserved for its header. */
const MAX_OPERATION_BYTES = MAX_BATCH - 64;

const bytesOf = (operations: readonly Operation[]): number =>
  operations.reduce((sum, operation) => sum + encode(operationCodec, operation).length, 0);

/**
 * Checks that a submission fits in a batch.
 * @throws {@link ClientError}, or an encoding error if a field of an operation is out of bounds
 */
export function expectSubmission({ operations }: Submission): void {
  const refuse = (what: string, limit: number, got: number): never => {
    throw new ConcordatError<ClientError>(
      { code: 'SUBMISSION_TOO_LARGE', what, limit, got },
      `a submission must have 1 to ${limit} ${what}, not ${got}`,
    );
  };
  if (operations.length < 1 || operations.length > BATCH_SIZE)
    refuse('operations', BATCH_SIZE, operations.length);
  const bytes = bytesOf(operations);
  if (bytes > MAX_OPERATION_BYTES) refuse('bytes', MAX_OPERATION_BYTES, bytes);
}

/** Queues submissions, and combines consecutive non-atomic ones into batches. */
export class Batcher {
  readonly #batches: UnsignedBatch[] = [];

  /** The number of queued batches. */
  get size(): number {
    return this.#batches.length;
  }

  add({ ticket, operations, atomic }: Submission): void {
    const bytes = bytesOf(operations);
    const last = this.#batches.at(-1);
    const fits = last && !last.atomic && !atomic && last.operations.length + operations.length <= BATCH_SIZE;
    const span = { ticket, operations: operations.length };
    if (!fits || last.bytes + bytes > MAX_OPERATION_BYTES) {
      this.#batches.push({ submissions: [span], operations: [...operations], atomic, bytes });
      return;
    }
    last.submissions.push(span);
    last.operations.push(...operations);
    last.bytes += bytes;
  }

  /**
   * Takes the next batch, unless it is still waiting for more operations.
   * @param all whether to take a partly filled batch too
   */
  take(all: boolean): UnsignedBatch | undefined {
    const first = this.#batches[0];
    const waits =
      !all && this.#batches.length === 1 && !first!.atomic && first!.operations.length < BATCH_SIZE;
    return waits ? undefined : this.#batches.shift();
  }
}
