import type { NodePosition } from './multiproof.js';

/** The claim that the tree under `newRoot` begins with the leaves of the tree under `oldRoot`. */
export interface Consistency {
  /**
   * The number of leaves in the old tree. Both sizes and both roots must come from a trusted source, not from
   * the prover.
   */
  readonly oldSize: number;
  /** The number of leaves in the new tree. */
  readonly newSize: number;
  /** The root of the old tree, 32 bytes. */
  readonly oldRoot: Uint8Array;
  /** The root of the new tree, 32 bytes. */
  readonly newRoot: Uint8Array;
  /** The proof from `MerkleTree.consistency`. */
  readonly proof: readonly Uint8Array[];
}

/** The position and role of one hash in a consistency proof. */
export interface ConsistencyStep extends NodePosition {
  /**
   * `start` is the largest complete subtree at the end of the old tree, from which both roots are computed. A
   * `left` node covers leaves of both trees, and a `right` node only leaves of the new one.
   */
  readonly side: 'start' | 'left' | 'right';
}

/**
 * Lists the nodes of a consistency proof in order (RFC 9162 §2.1.4.1), at most 54. If the old size is a power
 * of two there is no `start`, because that node is the old root. For equal sizes the list is empty.
 *
 * @param oldSize at most `newSize`, and 0 only if that is 0; the caller checks this
 * @param newSize at most 2^53 − 1
 */
export function consistencyPath(oldSize: number, newSize: number): ConsistencyStep[] {
  if (oldSize === newSize) return [];
  let height = 0;
  // `node` is the ancestor of the old tree's last leaf, and `last` is the new tree's last node at that
  // height. Sizes exceed 32 bits, so this divides instead of shifting.
  let node = oldSize - 1;
  let last = newSize - 1;
  const climb = () => {
    height++;
    node = Math.floor(node / 2);
    last = Math.floor(last / 2);
  };
  // A right child that covers only old leaves is the end of a larger complete subtree.
  while (node % 2 === 1) climb();
  const path: ConsistencyStep[] = node > 0 ? [{ side: 'start', height, node }] : [];
  for (; last > 0; climb()) {
    if (node % 2 === 1) path.push({ side: 'left', height, node: node - 1 });
    // A left child without a right sibling is promoted to the next height, and adds no hash.
    else if (node < last) path.push({ side: 'right', height, node: node + 1 });
  }
  return path;
}

/**
 * Computes the old and the new root from a consistency proof (RFC 9162 §2.1.4.2). `oldRoot` is used only if
 * the path has no `start`. The proof must have one hash per step.
 */
export function consistencyRoots(
  path: readonly ConsistencyStep[],
  { oldRoot, proof }: Pick<Consistency, 'oldRoot' | 'proof'>,
  parent: (left: Uint8Array, right: Uint8Array) => Uint8Array,
): [Uint8Array, Uint8Array] {
  let older = oldRoot;
  let newer = oldRoot;
  for (const [which, { side }] of path.entries()) {
    const hash = proof[which]!;
    if (side === 'start') {
      older = hash;
      newer = hash;
    } else if (side === 'left') {
      older = parent(hash, older);
      newer = parent(hash, newer);
    } else newer = parent(newer, hash);
  }
  return [older, newer];
}
