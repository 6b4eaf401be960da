import type { Checkpoint } from '../engine/engine.js';
import type { BATCH_STATUSES } from './audit.js';
import type { OperationOutcome } from './outcome.js';

/**
 * A piece of work that a replica needs from its store. The host passes tasks to `Executor.perform` in order,
 * possibly on another thread, and returns each result as an `answer` input.
 */
export type ExecutorTask =
  /** Executes the entry at this index. */
  | { readonly type: 'execute'; readonly index: number; readonly payload: Uint8Array }
  /**
   * Comes back as `flushed`, in a step that syncs the store. A checkpoint thus reaches the engine only once
   * it is durable, while the callers that wait for its entry are answered first, and their next writes share
   * the sync.
   */
  | { readonly type: 'flush'; readonly index: number; readonly root: Uint8Array }
  /** Looks up the result of a batch. */
  | { readonly type: 'find'; readonly bank: number; readonly number: number }
  /**
   * Deletes the checkpoints before `index` and the tree nodes that only they use. Also stores the proof of
   * the `stable` checkpoint for audit exports.
   */
  | { readonly type: 'release'; readonly index: number; readonly stable?: Checkpoint }
  /** Reads parts of a checkpoint for another replica. */
  | {
      readonly type: 'read';
      readonly to: number;
      readonly requestId: number;
      readonly index: number;
      readonly positions: readonly string[];
    }
  /** Starts to install the state of a checkpoint. */
  | { readonly type: 'fetch'; readonly checkpoint: Checkpoint }
  /** Verifies and installs parts that a peer sent for the requested positions, in order. */
  | { readonly type: 'take'; readonly from: number; readonly parts: readonly Uint8Array[] }
  /** Checks a portion of the store against its digests. */
  | { readonly type: 'inspect' };

/** The result of an ordered batch. */
export interface BatchResult {
  /** The index of the submitting bank. */
  readonly bank: number;
  /** The batch number. */
  readonly number: number;
  /**
   * The 32-byte digest of the batch that was executed under this number. It tells which one that was if a
   * bank lost its log and signed two. Null exactly when expired.
   */
  readonly digest: Uint8Array | null;
  /** One of {@link BATCH_STATUSES}. */
  readonly status: (typeof BATCH_STATUSES)[number];
  /** The outcome of each operation, in order. Null exactly when expired. */
  readonly outcomes: readonly OperationOutcome[] | null;
}

/** The executor's answer to an {@link ExecutorTask}. */
export type TaskAnswer =
  /** Answers `execute`: the entry was executed. Its effects are stored with the next checkpoint. */
  | {
      readonly type: 'executed';
      readonly index: number;
      /** The result of each batch in the entry. */
      readonly results: readonly BatchResult[];
      /** The root of the checkpoint after this entry, or null if none is due. */
      readonly root: Uint8Array | null;
      /** The id of the next manifest, if the entry closed the log. Its checkpoint is then the final one. */
      readonly successor?: Uint8Array;
    }
  /** Answers `execute` after the log was closed. The entry has no effect, and its index is used again. */
  | { readonly type: 'discarded' }
  /** Answers `flush`. */
  | { readonly type: 'flushed'; readonly index: number; readonly root: Uint8Array }
  /**
   * Answers `find`. `result` is null if the batch was not executed; `last` is its bank's highest executed
   * number.
   */
  | {
      readonly type: 'found';
      readonly bank: number;
      readonly number: number;
      readonly result: BatchResult | null;
      readonly last: number;
    }
  /** Answers `release`: old data was deleted, up to the limit for one task. */
  | { readonly type: 'released'; readonly index: number }
  /**
   * Answers `read`. `parts` is null if the checkpoint is not kept, and may cover only the first positions.
   */
  | {
      readonly type: 'read';
      readonly to: number;
      readonly requestId: number;
      readonly parts: readonly Uint8Array[] | null;
    }
  /** Answers `fetch` or `take` with the positions to request next. */
  | { readonly type: 'wanted'; readonly index: number; readonly positions: readonly string[] }
  /**
   * Answers `take`: a part does not match the root, so its sender is Byzantine or corrupt. `positions` are
   * still missing.
   */
  | { readonly type: 'refuted'; readonly from: number; readonly positions: readonly string[] }
  /**
   * Answers `fetch` or `take`: the checkpoint's state is complete and stored. If it is the final checkpoint,
   * `successor` is the id of the next manifest.
   */
  | { readonly type: 'restored'; readonly checkpoint: Checkpoint; readonly successor?: Uint8Array }
  /** Answers `inspect` with the numbers of state nodes and audit records found intact since the start. */
  | { readonly type: 'inspected'; readonly nodes: number; readonly records: number };
