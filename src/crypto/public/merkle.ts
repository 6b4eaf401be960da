import { expectList, expectObject } from '../../errors/argument.js';
import { refusalOf } from '../../errors/error.js';
import { expectAnyBytes, expectBytes } from '../encoding/bytes.js';
import * as trees from '../merkle/merkle.js';
import { expectInteger } from './arguments.js';

/**
 * The root of a tree together with its size. A root alone does not determine the size, so publish and sign
 * both. A verifier must get them from a source that it trusts, and never from the prover.
 * @stable
 */
export interface TreeHead {
  /** The root, 32 bytes. */
  readonly root: Uint8Array;
  /** The number of items. */
  readonly size: number;
}

/**
 * A Merkle tree over a list of items. A proof is a list of 32-byte hashes.
 * @stable
 */
export interface Tree {
  /** The root and size, against which proofs are verified. */
  readonly head: TreeHead;
  /**
   * Proves that an item is at `index`, for {@link verify}.
   * @throws `MERKLE_INDEX_OUT_OF_RANGE`
   */
  prove(index: number): Uint8Array[];
}

/**
 * Builds the tree of RFC 6962 over items of any length. Pass the data itself: it is hashed here and by the
 * verifiers, so an inner node can never pass as an item.
 *
 * The tree does not hide items that can be guessed, because a proof contains the hashes of their neighbours.
 * Add 32 random bytes to each such item.
 * @throws `BYTES_NOT_BYTES`
 * @example
 * ```ts
 * import { merkle } from 'concordat/crypto';
 *
 * const rates = ['EUR 1.08', 'GBP 1.27', 'CHF 1.11', 'CAD 0.73'];
 * const tree = merkle.buildTree(rates.map((rate) => new TextEncoder().encode(rate)));
 * // Sign and publish `tree.head`. Two hashes then prove any one of the four rates.
 * console.log(tree.head.size, tree.prove(1).length); // 4 2
 * ```
 * @stable
 */
export function buildTree(items: readonly Uint8Array[]): Tree {
  const tree = new trees.MerkleTree(leavesOf(items));
  return {
    head: { root: tree.root, size: tree.size },
    prove: (index) => tree.proof(index),
  };
}

const leavesOf = (items: readonly Uint8Array[]): Uint8Array[] =>
  Array.from(expectList(items, 'items'), (item, index) =>
    trees.leafHash(expectAnyBytes(item, `items[${index}]`)),
  );

/**
 * Checks that `item` is at `index` of the tree (RFC 9162 §2.1.3.2). Returns false for a malformed index, item
 * or proof, and throws only for a malformed head.
 * @example
 * ```ts
 * import { merkle } from 'concordat/crypto';
 *
 * const text = (item: string) => new TextEncoder().encode(item);
 * const tree = merkle.buildTree(['EUR 1.08', 'GBP 1.27', 'CHF 1.11'].map(text));
 * const proof = tree.prove(1);
 *
 * // The verifier gets the head from a source that it trusts, and never with the proof.
 * console.log(merkle.verify(tree.head, 1, text('GBP 1.27'), proof)); // true
 * console.log(merkle.verify(tree.head, 1, text('GBP 1.72'), proof)); // false
 * ```
 * @stable
 */
export function verify(
  head: TreeHead,
  index: number,
  item: Uint8Array,
  proof: readonly Uint8Array[],
): boolean {
  // The head is the verifier's own input, so a malformed one is a mistake to report and not a failed proof.
  const root = expectBytes(expectObject(head, 'head').root, trees.HASH_LENGTH, 'head.root');
  const size = expectInteger(head.size, 'head.size', 0, Number.MAX_SAFE_INTEGER);
  return (
    refusalOf(() => trees.verifyInclusion({ root, size, index, leaf: trees.leafHash(item), proof })) === null
  );
}
