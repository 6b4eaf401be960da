/** The claim that `leaf` is at `index` in the tree with `size` leaves under `root`. */
export interface Inclusion {
  /** The index of the leaf, from 0. */
  readonly index: number;
  /** The number of leaves. Like `root`, it must come from a trusted source, not from the prover. */
  readonly size: number;
  /**
   * The leaf's hash. The verifier must compute it with `leafHash`, since a prover could supply an inner node.
   */
  readonly leaf: Uint8Array;
  /** The audit path: the siblings from the leaf upwards. */
  readonly proof: readonly Uint8Array[];
  /** The root, 32 bytes. */
  readonly root: Uint8Array;
}

/**
 * Calls `step` with the side of each sibling from a leaf to the root. At each height, `node` is the index of
 * the leaf's ancestor and `last` that of the last node. A last node with an even index has no sibling and is
 * promoted. Sizes exceed 32 bits, so this divides instead of shifting.
 */
function climb(index: number, size: number, step: (side: 'left' | 'right') => void): void {
  for (
    let node = index, last = size - 1;
    last > 0;
    node = Math.floor(node / 2), last = Math.floor(last / 2)
  ) {
    if (node % 2 === 1) step('left');
    else if (node < last) step('right');
  }
}

/**
 * Returns the number of hashes in a leaf's audit path (RFC 9162 §2.1.3.1).
 * @param index below `size`; the caller checks this
 * @param size at most 2^53 − 1
 */
export function inclusionLength(index: number, size: number): number {
  let length = 0;
  climb(index, size, () => length++);
  return length;
}

/** Computes the root from an audit path of {@link inclusionLength} hashes (RFC 9162 §2.1.3.2). */
export function inclusionRoot(
  { index, size, leaf, proof }: Omit<Inclusion, 'root'>,
  parent: (left: Uint8Array, right: Uint8Array) => Uint8Array,
): Uint8Array {
  let hash = leaf;
  let used = 0;
  climb(index, size, (side) => {
    const sibling = proof[used++]!;
    hash = side === 'left' ? parent(sibling, hash) : parent(hash, sibling);
  });
  return hash;
}
