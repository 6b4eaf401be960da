import { ConcordatError } from '../../crypto/encoding/error.js';
import type { Output } from '../../protocol/wire/effects.js';

/** Why a node does not run. What its store throws is a `LogError`. */
export type NodeError =
  /** The manifest requires proofs, and there is no prover, or one with other keys. */
  | { readonly code: 'NODE_PROVER_UNFIT' }
  /** The manifest has no bank of this name. */
  | { readonly code: 'NODE_BANK_UNKNOWN'; readonly bank: string }
  /** The secrets are not those of the bank's public keys in the manifest. */
  | { readonly code: 'NODE_KEYS_MISMATCH'; readonly bank: string }
  /** The node was closed, or has stopped by itself. */
  | { readonly code: 'NODE_CLOSED' }
  /** The records are for another epoch than the next. */
  | { readonly code: 'NODE_EPOCH_OTHER'; readonly epoch: number; readonly next: number }
  /** An epoch is under way. */
  | { readonly code: 'NODE_BUSY'; readonly epoch: number }
  /** Nobody waits for the epoch any more; `began` tells whether it goes on all the same. */
  | {
      readonly code: 'NODE_WAIT_OVER';
      readonly epoch: number;
      readonly by: 'aborted' | 'timeout';
      readonly began: boolean;
    }
  /** The epoch was sealed so long ago that the others have pruned it; the node goes on at `next`. */
  | { readonly code: 'NODE_EPOCH_SKIPPED'; readonly epoch: number; readonly next: number }
  /** A time to wait that is none. */
  | { readonly code: 'NODE_WAIT_INVALID'; readonly timeoutMs: unknown }
  /** The host's function threw while it computed a result; the node goes on serving the others. */
  | { readonly code: 'NODE_RECONCILE_FAILED'; readonly epoch: number }
  /** The host's listener threw; the node has stopped, since nobody knows what was lost. */
  | { readonly code: 'NODE_LISTENER_FAILED'; readonly output: Output['type'] };

/** An error of a node, to be thrown or to reject with. */
export function nodeError(detail: NodeError, message: string, cause?: unknown): ConcordatError<NodeError> {
  return new ConcordatError<NodeError>(detail, message, { cause });
}

/** What is said to whoever waits for the seal of an epoch that the bank has skipped. */
export const skippedError = (epoch: number, next: number): ConcordatError<NodeError> =>
  nodeError(
    { code: 'NODE_EPOCH_SKIPPED', epoch, next },
    `the others have pruned epoch ${epoch}; the next one is ${next}`,
  );
