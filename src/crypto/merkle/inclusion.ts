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
 * Returns the side of each sibling in a leaf's audit path (RFC 9162 section 2.1.3). At each height, `node` is
 * the index of the leaf's ancestor and `last` that of the last node. A last node with an even index has no
 * sibling and is promoted.
 * @param index below `size`; the caller checks this
 * @param size at most 2^53 − 1
 */
export function siblingSides(index: number, size: number): ('left' | 'right')[] {
  const sides: ('left' | 'right')[] = [];
  // Division is used because shifts would overflow for sizes above 2^31.
  for (
    let node = index, last = size - 1;
    last > 0;
    node = Math.floor(node / 2), last = Math.floor(last / 2)
  ) {
    if (node % 2 === 1) sides.push('left');
    else if (node < last) sides.push('right');
  }
  return sides;
}
