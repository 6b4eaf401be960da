import { expectList, expectObject } from '../encoding/argument.js';
import { expectAnyBytes, expectBytes } from '../encoding/bytes.js';
import { refusalOf } from '../encoding/error.js';
import * as trees from '../merkle/merkle.js';
import { expectInteger } from './arguments.js';

/**
 * The root of a tree together with its size. A root alone does not determine the size, so publish and sign both.
 * A verifier must get them from a source that it trusts, and never from the prover.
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
  /**
   * Proves several items with fewer hashes than separate proofs need, for {@link verifyMany}.
   * @param indices strictly ascending, at least one
   * @throws `MERKLE_INDEX_OUT_OF_RANGE`, `MERKLE_INDICES_EMPTY` or `MERKLE_INDICES_NOT_ASCENDING`.
   */
  proveMany(indices: readonly number[]): Uint8Array[];
  /**
   * Proves that this tree only appends to the tree of its first `oldSize` items, for {@link verifyConsistency}.
   * @throws `MERKLE_SIZES_OUT_OF_ORDER` unless `oldSize` is from 1 to this tree's size.
   */
  proveConsistency(oldSize: number): Uint8Array[];
}

/**
 * Builds the tree of RFC 6962 over items of any length. Pass the data itself: it is hashed here and by the
 * verifiers, so an inner node can never pass as an item.
 *
 * The tree does not hide items that can be guessed, because a proof contains the hashes of their neighbours. Add 32
 * random bytes to each such item.
 * @throws `BYTES_NOT_BYTES`
 * @stable
 */
export function buildTree(items: readonly Uint8Array[]): Tree {
  const tree = new trees.MerkleTree(leavesOf(items));
  return {
    head: { root: tree.root, size: tree.size },
    prove: (index) => tree.proof(index),
    proveMany: (indices) => tree.multiproof(indices),
    proveConsistency: (oldSize) => tree.consistency(oldSize),
  };
}

const leavesOf = (items: readonly Uint8Array[]): Uint8Array[] =>
  Array.from(expectList(items, 'items'), (item, index) =>
    trees.leafHash(expectAnyBytes(item, `items[${index}]`)),
  );

/** A head is the verifier's own input, so a malformed one is a mistake to report and not a failed proof. */
function expectHead(head: TreeHead, argument: string): TreeHead {
  const { root, size } = expectObject(head, argument);
  return {
    root: expectBytes(root, trees.HASH_LENGTH, `${argument}.root`),
    size: expectInteger(size, `${argument}.size`, 0, Number.MAX_SAFE_INTEGER),
  };
}

const passes = (check: () => void): boolean => refusalOf(check) === null;

/**
 * Checks that `item` is at `index` of the tree (RFC 9162 §2.1.3.2). Returns false for a malformed index, item or
 * proof, and throws only for a malformed head.
 * @stable
 */
export function verify(
  head: TreeHead,
  index: number,
  item: Uint8Array,
  proof: readonly Uint8Array[],
): boolean {
  const { root, size } = expectHead(head, 'head');
  return passes(() => trees.verifyInclusion({ root, size, index, leaf: trees.leafHash(item), proof }));
}

/**
 * Checks that each of `items` is at its entry of `indices`. It treats malformed input as {@link verify} does. The
 * proof format is Concordat's own, since RFC 6962 has none.
 * @stable
 */
export function verifyMany(
  head: TreeHead,
  indices: readonly number[],
  items: readonly Uint8Array[],
  proof: readonly Uint8Array[],
): boolean {
  const { root, size } = expectHead(head, 'head');
  return passes(() => trees.verifyMultiproof({ root, size, indices, leaves: leavesOf(items), proof }));
}

/**
 * Checks that the new tree begins with the items of the old one (RFC 9162 §2.1.4.2). Returns false for a malformed
 * proof, and if only the old tree is empty, since that would prove nothing. Throws only for a malformed head.
 * @stable
 */
export function verifyConsistency(
  oldHead: TreeHead,
  newHead: TreeHead,
  proof: readonly Uint8Array[],
): boolean {
  const { root: oldRoot, size: oldSize } = expectHead(oldHead, 'oldHead');
  const { root: newRoot, size: newSize } = expectHead(newHead, 'newHead');
  return passes(() => trees.verifyConsistency({ oldRoot, oldSize, newRoot, newSize, proof }));
}
