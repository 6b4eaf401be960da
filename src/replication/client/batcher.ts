import { encode } from '../../crypto/encoding/encoding.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { BATCH_SIZE, MAX_BATCH, type Operation, operationCodec } from '../operations/operation.js';

/** Operations that somebody wants done. */
export interface Submission {
  /** The caller's name for it, a whole number from 0. */
  readonly ticket: number;
  /** 1 to {@link BATCH_SIZE}. */
  readonly operations: readonly Operation[];
  /** Whether they are done all or not at all. If not, each stands alone, and they may share a batch with others. */
  readonly atomic: boolean;
}

/** Why a submission can never be sent: a mistake of the caller. */
export type ClientError = {
  readonly code: 'SUBMISSION_TOO_LARGE';
  /** `operations` or `bytes`. */
  readonly what: string;
  readonly limit: number;
  readonly got: number;
};

/** Part of a batch: one submission, and how many of the operations are its own. */
export interface SubmissionSpan {
  readonly ticket: number;
  readonly operations: number;
}

/** A batch that is not signed yet. */
export interface UnsignedBatch {
  readonly submissions: SubmissionSpan[];
  readonly operations: Operation[];
  readonly atomic: boolean;
  bytes: number;
}

/** Room in a batch for operations: the rest is for what stands around them. */
const MAX_OPERATION_BYTES = MAX_BATCH - 64;

const bytesOf = (operations: readonly Operation[]): number =>
  operations.reduce((sum, operation) => sum + encode(operationCodec, operation).length, 0);

/**
 * Refuses what no batch has room for.
 * @throws {@link ClientError}, or an encoding error when something in an operation is out of bounds
 */
export function expectSubmission({ operations }: Submission): void {
  const refuse = (what: string, limit: number, got: number): never => {
    throw new ConcordatError<ClientError>(
      { code: 'SUBMISSION_TOO_LARGE', what, limit, got },
      `a submission has 1 to ${limit} ${what}, not ${got}`,
    );
  };
  if (operations.length < 1 || operations.length > BATCH_SIZE)
    refuse('operations', BATCH_SIZE, operations.length);
  const bytes = bytesOf(operations);
  if (bytes > MAX_OPERATION_BYTES) refuse('bytes', MAX_OPERATION_BYTES, bytes);
}

/** Submissions that wait to be signed, put together into batches where they may be. */
export class Batcher {
  readonly #batches: UnsignedBatch[] = [];

  /** How many batches they make. */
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
   * The next batch, unless it waits for more operations.
   * @param all whether none needs to wait any more
   */
  take(all: boolean): UnsignedBatch | undefined {
    const first = this.#batches[0];
    const waits =
      !all && this.#batches.length === 1 && !first!.atomic && first!.operations.length < BATCH_SIZE;
    return waits ? undefined : this.#batches.shift();
  }
}
