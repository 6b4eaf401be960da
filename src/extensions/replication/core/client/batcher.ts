import { isConsent } from '../operations/configuration.js';
import { BATCH_SIZE, type Operation } from '../operations/operation.js';
import { MAX_SUBMISSION_BYTES, type Submission } from './submission.js';

/** One submission's part of a batch: the operations from `from` up to, but not including, `to`. */
export interface BatchPart {
  readonly from: number;
  readonly to: number;
  /** The idempotency key, if any. */
  readonly key: string | undefined;
  /**
   * The calls that wait for the outcomes. There are several if a key is submitted again while it is pending.
   */
  readonly tickets: number[];
  /**
   * The name under which `outcomeOf` finds the part. It is set when the part is first signed, and from then
   * on the operations may be executed.
   */
  reference?: string;
}

/** The contents of a batch, without its number and signature. */
export interface BatchContents {
  readonly parts: BatchPart[];
  readonly operations: Operation[];
  readonly atomic: boolean;
}

/** Queues submissions, and combines consecutive independent ones into batches. */
export class Batcher {
  readonly #batches: BatchContents[] = [];
  /** The last batch with its size in bytes, as long as more submissions may join it. */
  #filling: { readonly batch: BatchContents; bytes: number } | null = null;

  /** The queued batches, oldest first. */
  get batches(): readonly BatchContents[] {
    return this.#batches;
  }

  /** Queues a submission that takes this many bytes, and returns its part of a batch. */
  add({ operations, atomic = true, idempotencyKey: key }: Submission, bytes: number): BatchPart {
    // A single operation is atomic by itself, so it can share a batch unless it is a consent.
    const isAlone = (atomic && operations.length > 1) || isConsent({ operations });
    let filling = this.#filling;
    if (
      !filling ||
      isAlone ||
      filling.batch.operations.length + operations.length > BATCH_SIZE ||
      filling.bytes + bytes > MAX_SUBMISSION_BYTES
    ) {
      filling = { batch: { parts: [], operations: [], atomic: isAlone }, bytes: 0 };
      this.#batches.push(filling.batch);
    }
    const { batch } = filling;
    const from = batch.operations.length;
    batch.operations.push(...operations);
    const part = { from, to: batch.operations.length, key, tickets: [] };
    batch.parts.push(part);
    filling.bytes += bytes;
    this.#filling = isAlone || part.to === BATCH_SIZE ? null : filling;
    return part;
  }

  /** Queues a batch without operations, unless one is queued already, and returns its only part. */
  addEmpty(): BatchPart {
    const queued = this.#batches.find(({ operations }) => operations.length === 0);
    if (queued) return queued.parts[0]!;
    const part = { from: 0, to: 0, key: undefined, tickets: [] };
    this.#batches.push({ parts: [part], operations: [], atomic: false });
    this.#filling = null;
    return part;
  }

  /** Puts a batch back at the front of the queue. */
  requeue(batch: BatchContents): void {
    this.#batches.unshift(batch);
  }

  /**
   * Takes the next batch.
   * @param partial whether to take it even if more submissions could still join it
   */
  take(partial: boolean): BatchContents | undefined {
    if (this.#batches[0] === this.#filling?.batch) {
      if (!partial) return undefined;
      this.#filling = null;
    }
    return this.#batches.shift();
  }
}
