// Merkle trees of RFC 6962 and RFC 9162, with their inclusion and consistency proofs. Multiproofs are our own
// construction over the same tree. This file holds the tree and the verifiers, which validate all input; the
// other files of the folder compute paths and roots from validated input.
import { MerkleTree as Layers } from 'merkletreejs/MerkleTree';
import { expectList, expectObject } from '../encoding/argument.js';
import { equalBytes, joinBytes } from '../encoding/bytes.js';
import { ConcordatError, messageOf } from '../encoding/error.js';
import { sha256 } from '../hashes/sha256.js';
import { type Consistency, consistencyPath, consistencyRoots } from './consistency.js';
import { type Inclusion, inclusionLength, inclusionRoot } from './inclusion.js';
import { HASH_LENGTH, layerAbove, nodeHash, rootOfLeaves } from './layers.js';
import {
  type MultiInclusion,
  multiproofLength,
  multiproofNodes,
  multiproofRoot,
  type NodePosition,
} from './multiproof.js';

export type { Consistency } from './consistency.js';
export type { Inclusion } from './inclusion.js';
export { HASH_LENGTH, leafHash } from './layers.js';
export type { MultiInclusion } from './multiproof.js';

/**
 * The errors of building a tree or verifying a proof. `which` is a position in a list; for roots, 0 is the
 * old one and 1 the new.
 */
export type MerkleError =
  /** A hash is not 32 bytes. */
  | {
      readonly code: 'MERKLE_HASH_WRONG_LENGTH';
      readonly what: 'leaf' | 'proof' | 'root';
      readonly which: number;
      readonly got: number;
    }
  /** A leaf's index is not in [0, size). */
  | { readonly code: 'MERKLE_INDEX_OUT_OF_RANGE'; readonly index: number; readonly size: number }
  /** A multiproof has no leaves. */
  | { readonly code: 'MERKLE_INDICES_EMPTY' }
  /** The index at `which` is not above the one before. */
  | { readonly code: 'MERKLE_INDICES_NOT_ASCENDING'; readonly which: number }
  /** The sizes do not satisfy 0 < old ≤ new, and are not both 0. */
  | { readonly code: 'MERKLE_SIZES_OUT_OF_ORDER'; readonly oldSize: number; readonly newSize: number }
  /** The number of leaves is not the expected one. */
  | { readonly code: 'MERKLE_LEAVES_WRONG_COUNT'; readonly expected: number; readonly got: number }
  /** The proof has the wrong number of hashes for this claim. */
  | { readonly code: 'MERKLE_PROOF_WRONG_LENGTH'; readonly expected: number; readonly got: number }
  /**
   * The proof does not lead to the root of the tree of `size` leaves. `index` is present for a single leaf.
   */
  | { readonly code: 'MERKLE_ROOT_MISMATCH'; readonly index?: number; readonly size: number };

function merkleError(detail: MerkleError): never {
  throw new ConcordatError<MerkleError>(detail, messageOf(detail));
}

function expectHash(bytes: Uint8Array, what: 'leaf' | 'proof' | 'root', which = 0): Uint8Array {
  const got = bytes instanceof Uint8Array ? bytes.length : -1;
  if (got !== HASH_LENGTH) merkleError({ code: 'MERKLE_HASH_WRONG_LENGTH', what, which, got });
  return bytes;
}

function expectHashes(hashes: readonly Uint8Array[], what: 'leaf' | 'proof'): void {
  for (const [which, hash] of hashes.entries()) expectHash(hash, what, which);
}

/** Returns the length of an array, or −1 for any other value. */
const countOf = (list: unknown): number => (Array.isArray(list) ? list.length : -1);

/**
 * Builds the layers of a tree, leaves first. merkletreejs pairs neighbours and promotes an unpaired last
 * node, which gives the tree of RFC 6962 with our leaf and node hashes. Only its layers are used: its
 * `verify` binds neither index nor size, its `getProof` returns `[]` for a missing leaf, and its multiproofs
 * are broken.
 */
function layersOver(hashes: Uint8Array[]): Uint8Array[][] {
  // All nodes share one buffer. merkletreejs takes a view of each, which would make V8 move separate small
  // arrays off its heap.
  const nodes = new Uint8Array(hashes.length * HASH_LENGTH);
  let end = 0;
  const pairHash = ([left, right]: [Uint8Array, Uint8Array]): Uint8Array => {
    const start = end;
    end += HASH_LENGTH;
    nodes.set(nodeHash(left, right), start);
    return nodes.subarray(start, end);
  };
  return new Layers(hashes, pairHash, { concatenator: (pair) => pair }).getLayers();
}

/** Returns the siblings from leaf `index` up to the root of these layers. A promoted node has no sibling. */
function siblings(layers: Uint8Array[][], index: number): Uint8Array[] {
  const path: Uint8Array[] = [];
  for (const [height, layer] of layers.entries()) {
    const node = Math.floor(index / 2 ** height);
    const sibling = layer[node % 2 === 1 ? node - 1 : node + 1];
    if (sibling) path.push(Uint8Array.from(sibling));
  }
  return path;
}

/** The height of a bucket: a subtree over 2^10 consecutive leaves, whose inner nodes are not stored. */
const BUCKET_HEIGHT = 10;

/**
 * The number of leaves in a bucket. Aligned buckets whose size is a power of two are subtrees of the RFC's
 * tree, so only the layers above their roots are stored. A single merkletreejs tree would take 1.7 GB for a
 * million leaves.
 */
const BUCKET = 2 ** BUCKET_HEIGHT;

/** A source that computes leaf hashes on demand, so that the tree need not store them. */
export interface LeafSource {
  /** The number of leaves. */
  readonly size: number;
  /** Returns the concatenated hashes of `count` leaves, starting at `from`. It must be deterministic. */
  readonly leaves: (from: number, count: number) => Uint8Array;
}

/**
 * A Merkle tree of RFC 6962 §2.1 (also RFC 9162 §2.1.1) over leaf hashes. It stores a copy of the leaves,
 * unless they come from a {@link LeafSource}, and the nodes above each bucket of 1,024 leaves. Creating a
 * proof rehashes the leaf's bucket.
 */
export class MerkleTree {
  /** The number of leaves. */
  readonly size: number;
  readonly #source: LeafSource;
  readonly #top: Uint8Array[][];
  #opened: { readonly bucket: number; readonly layers: Uint8Array[][] } | undefined;

  /**
   * Builds the tree.
   * @param leafHashes results of {@link leafHash}, as a list, concatenated or from a source. Raw data would
   * let inner nodes pass as leaves.
   * @throws {@link MerkleError} `MERKLE_HASH_WRONG_LENGTH` unless all are 32 bytes,
   * `MERKLE_LEAVES_WRONG_COUNT` for a faulty source, or `ArgumentError`.
   */
  constructor(leafHashes: readonly Uint8Array[] | Uint8Array | LeafSource) {
    this.#source = sourceOf(leafHashes);
    this.size = this.#source.size;
    const roots = new Uint8Array(HASH_LENGTH * Math.ceil(this.size / BUCKET));
    // Hash four buckets at a time, layer by layer. Buckets are aligned, so no pair crosses a boundary.
    for (let bucket = 0; bucket * BUCKET < this.size; bucket += 4) {
      let nodes = this.#leaves(bucket, 4);
      for (let height = 0; height < BUCKET_HEIGHT; height++) nodes = layerAbove(nodes);
      roots.set(nodes, HASH_LENGTH * bucket);
    }
    this.#top = layersOver(split(roots));
  }

  /** The root, 32 bytes. The root of an empty tree is SHA-256 of the empty string. */
  get root(): Uint8Array {
    return this.size === 0 ? sha256(new Uint8Array(0)) : Uint8Array.from(this.#top.at(-1)![0]!);
  }

  /**
   * Returns the audit path of the leaf at `index` (RFC 6962 §2.1.1). The most recently used bucket is cached,
   * so consecutive calls for nearby indices are cheap.
   * @throws {@link MerkleError} `MERKLE_INDEX_OUT_OF_RANGE`.
   */
  proof(index: number): Uint8Array[] {
    expectIndex(index, this.size);
    const bucket = Math.floor(index / BUCKET);
    return [...siblings(this.#open(bucket), index % BUCKET), ...siblings(this.#top, bucket)];
  }

  /**
   * Returns one proof for several leaves, for {@link verifyMultiproof}: the roots of the largest subtrees
   * that contain none of them, from left to right. It is empty if all leaves are requested. Each bucket with
   * a requested leaf is rehashed.
   * @param indices strictly ascending, at least one
   * @throws {@link MerkleError} `MERKLE_INDICES_EMPTY`, `MERKLE_INDEX_OUT_OF_RANGE` or
   * `MERKLE_INDICES_NOT_ASCENDING`.
   */
  multiproof(indices: readonly number[]): Uint8Array[] {
    expectIndices(indices, this.size);
    return multiproofNodes(indices, this.size).map((position) => this.#node(position));
  }

  /**
   * Returns a proof that this tree extends the tree of its first `oldSize` leaves (RFC 9162 §2.1.4.1). It has
   * at most 54 hashes, and none if the sizes are equal.
   * @param oldSize from 1 to the size, or 0 if this tree is empty
   * @throws {@link MerkleError} `MERKLE_SIZES_OUT_OF_ORDER`.
   */
  consistency(oldSize: number): Uint8Array[] {
    expectSizes(oldSize, this.size);
    return consistencyPath(oldSize, this.size).map((position) => this.#node(position));
  }

  /**
   * Returns a copy of the node at a position that a proof needs. Even a partly filled bucket has a layer at
   * that height, because such a node has a sibling or covers a complete subtree.
   */
  #node({ height, node }: NodePosition): Uint8Array {
    if (height >= BUCKET_HEIGHT) return Uint8Array.from(this.#top[height - BUCKET_HEIGHT]![node]!);
    const perBucket = 2 ** (BUCKET_HEIGHT - height);
    return Uint8Array.from(this.#open(Math.floor(node / perBucket))[height]![node % perBucket]!);
  }

  #open(bucket: number): Uint8Array[][] {
    if (this.#opened?.bucket !== bucket) this.#opened = { bucket, layers: this.#layers(bucket) };
    return this.#opened.layers;
  }

  #layers(bucket: number): Uint8Array[][] {
    return layersOver(split(this.#leaves(bucket, 1)));
  }

  #leaves(bucket: number, buckets: number): Uint8Array {
    const expected = Math.min(buckets * BUCKET, this.size - bucket * BUCKET);
    const leaves = this.#source.leaves(bucket * BUCKET, expected);
    const got = leaves.length / HASH_LENGTH;
    return got === expected ? leaves : merkleError({ code: 'MERKLE_LEAVES_WRONG_COUNT', expected, got });
  }
}

function sourceOf(given: readonly Uint8Array[] | Uint8Array | LeafSource): LeafSource {
  const source = given as LeafSource | null;
  if (typeof source?.leaves === 'function' && source.size >>> 0 === source.size) return source;
  const all = given instanceof Uint8Array ? expectLeaves(given).slice() : joined(given as Uint8Array[]);
  return {
    size: all.length / HASH_LENGTH,
    leaves: (from, count) => all.subarray(HASH_LENGTH * from, HASH_LENGTH * (from + count)),
  };
}

/** Returns concatenated hashes if their length is a multiple of the hash length. */
function expectLeaves(leaves: Uint8Array): Uint8Array {
  const got = leaves.length % HASH_LENGTH;
  if (got !== 0)
    merkleError({
      code: 'MERKLE_HASH_WRONG_LENGTH',
      what: 'leaf',
      which: (leaves.length - got) / HASH_LENGTH,
      got,
    });
  return leaves;
}

function joined(hashes: readonly Uint8Array[]): Uint8Array {
  // Validate before allocating, because a sparse array can have any length without using memory.
  expectHashes(expectList(hashes, 'leafHashes'), 'leaf');
  return joinBytes(hashes);
}

/** Splits concatenated hashes into views. */
const split = (nodes: Uint8Array): Uint8Array[] =>
  Array.from({ length: nodes.length / HASH_LENGTH }, (_, index) =>
    nodes.subarray(index * HASH_LENGTH, (index + 1) * HASH_LENGTH),
  );

/**
 * Computes the 32-byte root over leaf hashes without keeping the tree.
 * @throws {@link MerkleError} `MERKLE_HASH_WRONG_LENGTH`, or `ArgumentError`.
 */
export const root = (leafHashes: readonly Uint8Array[]): Uint8Array => rootOfLeaves(joined(leafHashes));

function expectProof(proof: readonly Uint8Array[], expected: number): void {
  const got = countOf(proof);
  if (got !== expected) merkleError({ code: 'MERKLE_PROOF_WRONG_LENGTH', expected, got });
  expectHashes(proof, 'proof');
}

function expectIndex(index: number, size: number): void {
  if (!Number.isSafeInteger(size) || !Number.isSafeInteger(index) || index < 0 || index >= size)
    merkleError({ code: 'MERKLE_INDEX_OUT_OF_RANGE', index, size });
}

function expectIndices(indices: readonly number[], size: number): void {
  if (countOf(indices) <= 0) merkleError({ code: 'MERKLE_INDICES_EMPTY' });
  for (let which = 0; which < indices.length; which++) {
    expectIndex(indices[which]!, size);
    if (which > 0 && indices[which]! <= indices[which - 1]!)
      merkleError({ code: 'MERKLE_INDICES_NOT_ASCENDING', which });
  }
}

function expectSizes(oldSize: number, newSize: number): void {
  const ordered = Number.isSafeInteger(newSize) && Number.isSafeInteger(oldSize) && oldSize <= newSize;
  if (!ordered || oldSize < 0 || (oldSize === 0 && newSize > 0))
    merkleError({ code: 'MERKLE_SIZES_OUT_OF_ORDER', oldSize, newSize });
}

/**
 * Verifies an audit path (RFC 9162 §2.1.3.2), and throws if it is invalid. The proof must have exactly the
 * length that `index` and `size` require; otherwise an inner node could pass as a leaf, or a leaf at another
 * index.
 *
 * A root does not determine the number of leaves. If the size matters, sign it together with the root.
 *
 * @throws {@link MerkleError} `MERKLE_INDEX_OUT_OF_RANGE`, `MERKLE_PROOF_WRONG_LENGTH`,
 * `MERKLE_HASH_WRONG_LENGTH` or `MERKLE_ROOT_MISMATCH`.
 */
export function verifyInclusion(claim: Inclusion): void {
  const { index, size, leaf, proof, root } = expectObject(claim, 'claim');
  expectIndex(index, size);
  expectHash(root, 'root');
  expectProof(proof, inclusionLength(index, size));
  const hash = inclusionRoot({ index, size, leaf: expectHash(leaf, 'leaf'), proof }, nodeHash);
  if (!equalBytes(hash, root)) merkleError({ code: 'MERKLE_ROOT_MISMATCH', index, size });
}

/**
 * Verifies a multiproof, and throws if it is invalid. The format is our own, since RFC 6962 has none. Each
 * claim has exactly one proof: repeated indices and surplus or missing leaves or hashes are rejected, because
 * they would leave something unchecked. Takes O(|indices| · log size) steps, even for a forged size.
 *
 * A root does not determine the number of leaves: any size that joins the same subtrees in the same way
 * passes. If the size matters, sign it together with the root.
 *
 * @throws {@link MerkleError} `MERKLE_INDICES_EMPTY`, `MERKLE_INDEX_OUT_OF_RANGE`,
 * `MERKLE_INDICES_NOT_ASCENDING`, `MERKLE_LEAVES_WRONG_COUNT`, `MERKLE_PROOF_WRONG_LENGTH`,
 * `MERKLE_HASH_WRONG_LENGTH` or `MERKLE_ROOT_MISMATCH`.
 */
export function verifyMultiproof(claim: MultiInclusion): void {
  const { indices, size, leaves, proof, root } = expectObject(claim, 'claim');
  expectIndices(indices, size);
  expectHash(root, 'root');
  const got = countOf(leaves);
  if (got !== indices.length)
    merkleError({ code: 'MERKLE_LEAVES_WRONG_COUNT', expected: indices.length, got });
  expectHashes(leaves, 'leaf');
  expectProof(proof, multiproofLength(indices, size));
  const hash = multiproofRoot({ indices, size, leaves, proof }, nodeHash);
  if (!equalBytes(hash, root)) merkleError({ code: 'MERKLE_ROOT_MISMATCH', size });
}

/**
 * Verifies that the new tree only appends leaves to the old one (RFC 9162 §2.1.4.2), and throws otherwise.
 * The proof must have exactly the length that the sizes require. For equal sizes it is empty and the roots
 * must be equal. A claim from the empty tree to a larger one is rejected, because it would be vacuous.
 *
 * A root does not determine the number of leaves, so both sizes must be signed together with their roots.
 *
 * @throws {@link MerkleError} `MERKLE_SIZES_OUT_OF_ORDER`, `MERKLE_PROOF_WRONG_LENGTH`,
 * `MERKLE_HASH_WRONG_LENGTH` or `MERKLE_ROOT_MISMATCH`.
 */
export function verifyConsistency(claim: Consistency): void {
  const { oldSize, newSize, oldRoot, newRoot, proof } = expectObject(claim, 'claim');
  expectSizes(oldSize, newSize);
  expectHash(oldRoot, 'root', 0);
  expectHash(newRoot, 'root', 1);
  const path = consistencyPath(oldSize, newSize);
  expectProof(proof, path.length);
  const [oldHash, newHash] = consistencyRoots(path, { oldRoot, proof }, nodeHash);
  if (!equalBytes(oldHash, oldRoot)) merkleError({ code: 'MERKLE_ROOT_MISMATCH', size: oldSize });
  if (!equalBytes(newHash, newRoot)) merkleError({ code: 'MERKLE_ROOT_MISMATCH', size: newSize });
}
