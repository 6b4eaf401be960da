import { ConcordatError } from '../../errors/error.js';
import type { Output } from '../../protocol/effects/effects.js';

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
  /** A result could not be computed or stored. The node has stopped. */
  | { readonly code: 'NODE_RECONCILE_FAILED'; readonly epoch: number }
  /** The `onOutput` listener threw. The node has stopped, because outputs may have been lost. */
  | { readonly code: 'NODE_LISTENER_FAILED'; readonly output: Output['type'] };

/** Creates a {@link NodeError}. */
export function nodeError(detail: NodeError, message: string, cause?: unknown): ConcordatError<NodeError> {
  return new ConcordatError<NodeError>(detail, message, { cause });
}
