/** The claim that `leaves` are at `indices` in the tree with `size` leaves under `root`. */
export interface MultiInclusion {
  /** The indices of the leaves, from 0: strictly ascending, and at least one. */
  readonly indices: readonly number[];
  /** The number of leaves. Like `root`, it must come from a trusted source, not from the prover. */
  readonly size: number;
  /** The leaf hashes in the order of `indices`. The verifier must compute them with `leafHash`. */
  readonly leaves: readonly Uint8Array[];
  /**
   * The proof from `MerkleTree.multiproof`: the roots of the largest subtrees without a claimed leaf, left to
   * right.
   */
  readonly proof: readonly Uint8Array[];
  /** The root, 32 bytes. */
  readonly root: Uint8Array;
}

/** The position of a node. It covers up to 2^`height` leaves, starting at leaf `node`·2^`height`. */
export interface NodePosition {
  /** The height, which is 0 for leaves. */
  readonly height: number;
  /** The index among the nodes of that height, from 0. */
  readonly node: number;
}

/**
 * The callbacks of {@link walkMultiproof}. A verifier computes hashes with them, and a prover lists nodes.
 */
export interface MultiproofVisitor<N> {
  /** Visits a requested leaf. `which` is its position in the list of indices. */
  readonly leaf: (which: number) => N;
  /** Visits a subtree without requested leaves, whose root is a hash of the proof. */
  readonly other: (height: number, node: number) => N;
  /** Combines the results for two children. */
  readonly parent: (left: N, right: N) => N;
}

/**
 * Walks the tree of RFC 6962 §2.1 from left to right, down to the requested leaves and the largest subtrees
 * without one, and returns the visitor's result for the root. Prover and verifier share this walk, so it
 * defines the order of hashes in a multiproof.
 *
 * It descends only into subtrees with a requested leaf, so it visits at most 54 levels per index even if an
 * attacker chooses the size.
 *
 * @param indices strictly ascending and below `size`; the caller checks this
 * @param size the number of leaves, 1 … 2^53 − 1
 */
function walkMultiproof<N>(
  indices: readonly number[],
  size: number,
  { leaf, other, parent }: MultiproofVisitor<N>,
): N {
  let next = 0;
  const visit = (height: number, node: number): N => {
    const width = 2 ** height;
    // All requested leaves further left are done, so the next one is in this subtree or to its right.
    if (next === indices.length || indices[next]! >= (node + 1) * width) return other(height, node);
    if (height === 0) return leaf(next++);
    // If the right half starts beyond the last leaf, the left child was promoted.
    if (node * width + width / 2 >= size) return visit(height - 1, 2 * node);
    const left = visit(height - 1, 2 * node);
    return parent(left, visit(height - 1, 2 * node + 1));
  };
  let height = 0;
  while (2 ** height < size) height++;
  return visit(height, 0);
}

/** Lists the nodes of a multiproof in order. The arguments are those of {@link walkMultiproof}. */
export function multiproofNodes(indices: readonly number[], size: number): NodePosition[] {
  const nodes: NodePosition[] = [];
  walkMultiproof<void>(indices, size, {
    leaf: () => {},
    other: (height, node) => {
      nodes.push({ height, node });
    },
    parent: () => {},
  });
  return nodes;
}

/**
 * Computes the root from a multiproof, which must have one leaf per index and {@link multiproofLength}
 * hashes.
 */
export function multiproofRoot(
  { indices, size, leaves, proof }: Omit<MultiInclusion, 'root'>,
  parent: (left: Uint8Array, right: Uint8Array) => Uint8Array,
): Uint8Array {
  let used = 0;
  return walkMultiproof<Uint8Array>(indices, size, {
    leaf: (which) => leaves[which]!,
    other: () => proof[used++]!,
    parent,
  });
}

/** The number of hashes in the multiproof of these leaves. Arguments as in {@link walkMultiproof}. */
export const multiproofLength = (indices: readonly number[], size: number): number =>
  walkMultiproof<number>(indices, size, {
    leaf: () => 0,
    other: () => 1,
    parent: (left, right) => left + right,
  });
