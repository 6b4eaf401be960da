import type { Checkpoint } from '../engine/engine.js';
import type { BATCH_STATUSES } from './audit.js';
import type { OperationOutcome } from './outcome.js';

/**
 * What a replica asks of its store. The host owes an `answer` input with what `Executor.perform` returns for it, in the order
 * in which the tasks came; it may perform them in a thread of their own.
 */
export type ExecutorTask =
  /** Execute the entry at this index. */
  | { readonly type: 'execute'; readonly index: number; readonly payload: Uint8Array }
  /** Say what became of a batch. */
  | { readonly type: 'find'; readonly bank: number; readonly number: number }
  /** Forget what only states before this checkpoint need; keep the proof of the `stable` one, for exports of the audit log. */
  | { readonly type: 'release'; readonly index: number; readonly stable?: Checkpoint }
  /** Read parts of a checkpoint for another replica. */
  | {
      readonly type: 'read';
      readonly to: number;
      readonly requestId: number;
      readonly index: number;
      readonly positions: readonly string[];
    }
  /** Begin to take over the state of a checkpoint. */
  | { readonly type: 'fetch'; readonly checkpoint: Checkpoint }
  /** Take these parts, which a replica says are at the places that were asked for, in order. */
  | { readonly type: 'take'; readonly from: number; readonly parts: readonly Uint8Array[] }
  /** Compare some of what is stored with its digests. */
  | { readonly type: 'inspect' };

/** What became of a batch. */
export interface BatchResult {
  /** Index of the bank that submitted it. */
  readonly bank: number;
  /** Its number. */
  readonly number: number;
  /** 32 bytes, see `batchDigest`: a bank that has lost count may have signed two of one number. Null exactly when it has expired. */
  readonly digest: Uint8Array | null;
  /** Executed in the entry that is spoken of, or in an earlier one, or so long ago that nobody knows whether. */
  readonly status: (typeof BATCH_STATUSES)[number];
  /** In order of the operations; null exactly when it has expired. */
  readonly outcomes: readonly OperationOutcome[] | null;
}

/** The answer to a {@link ExecutorTask}, of the same name where there is no other. */
export type TaskAnswer =
  /** The entry at this index was executed, in one transaction with all that follows from it. */
  | {
      readonly type: 'executed';
      readonly index: number;
      /** One for each batch of the entry. */
      readonly results: readonly BatchResult[];
      /** Root of the checkpoint that is due after this entry; null for most. */
      readonly root: Uint8Array | null;
    }
  /** `fate` is null for a batch that was not executed; `last` is the highest number of its bank that was. */
  | {
      readonly type: 'found';
      readonly bank: number;
      readonly number: number;
      readonly result: BatchResult | null;
      readonly last: number;
    }
  /** What only states before this checkpoint need is gone, or the most of it that goes at once. */
  | { readonly type: 'released'; readonly index: number }
  /** `parts` is null when that checkpoint is not kept; there may be fewer than places. */
  | {
      readonly type: 'read';
      readonly to: number;
      readonly requestId: number;
      readonly parts: readonly Uint8Array[] | null;
    }
  /** Parts that are missing still. */
  | { readonly type: 'wanted'; readonly index: number; readonly positions: readonly string[] }
  /** A part was not what the checkpoint's root says: who sent it lies, or its disk does. `places` are missing still. */
  | { readonly type: 'refuted'; readonly from: number; readonly positions: readonly string[] }
  /** The state of the checkpoint is here, whole and durable. */
  | { readonly type: 'restored'; readonly checkpoint: Checkpoint }
  /** How many nodes of the state and records of the audit log were read since the start: all are as they were written. */
  | { readonly type: 'inspected'; readonly nodes: number; readonly records: number };
