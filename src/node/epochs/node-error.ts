import { ConcordatError } from '../../crypto/encoding/error.js';
import type { Output } from '../../protocol/wire/effects.js';

/** The errors of a node. Its store throws `LogError` instead. */
export type NodeError =
  /** The manifest requires proofs, and the prover is missing, has other keys or makes invalid proofs. */
  | { readonly code: 'NODE_PROVER_UNFIT' }
  /** The manifest has no bank of this name. */
  | { readonly code: 'NODE_BANK_UNKNOWN'; readonly bank: string }
  /** The secrets do not match the bank's public keys in the manifest. */
  | { readonly code: 'NODE_KEYS_MISMATCH'; readonly bank: string }
  /** The node was closed. */
  | { readonly code: 'NODE_CLOSED' }
  /** The caller named an epoch other than the next one. */
  | { readonly code: 'NODE_EPOCH_OTHER'; readonly epoch: number; readonly next: number }
  /** An epoch is already in progress, and the call does not move it to a later run. */
  | { readonly code: 'NODE_BUSY'; readonly epoch: number }
  /** The other banks have already pruned the epoch. The node continues at `next`. */
  | { readonly code: 'NODE_EPOCH_SKIPPED'; readonly epoch: number; readonly next: number }
  /** A call of `reconcile` for the later run `run` has replaced this one. The epoch continues. */
  | { readonly code: 'NODE_RUN_REPLACED'; readonly epoch: number; readonly run: number }
  /** The `reconcile` function threw while computing a result. The node keeps serving the other banks. */
  | { readonly code: 'NODE_RECONCILE_FAILED'; readonly epoch: number }
  /** The `onOutput` listener threw. The node has stopped, because outputs may have been lost. */
  | { readonly code: 'NODE_LISTENER_FAILED'; readonly output: Output['type'] };

/** Creates a {@link NodeError}. */
export function nodeError(detail: NodeError, message: string, cause?: unknown): ConcordatError<NodeError> {
  return new ConcordatError<NodeError>(detail, message, { cause });
}

/** Creates the error for a caller that waits for an epoch which the bank has skipped. */
export const skippedError = (epoch: number, next: number): ConcordatError<NodeError> =>
  nodeError(
    { code: 'NODE_EPOCH_SKIPPED', epoch, next },
    `the others have pruned epoch ${epoch}; the next one is ${next}`,
  );
