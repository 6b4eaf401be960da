import { MerkleTree as Layers } from 'merkletreejs/MerkleTree';
import { expectList, expectObject } from '../encoding/argument.js';
import { equalBytes, joinBytes } from '../encoding/bytes.js';
import { ConcordatError, messageOf } from '../encoding/error.js';
import { sha256 } from '../hashes/sha256.js';
import { type Consistency, consistencyPath, consistencyRoots } from './merkle-consistency.js';
import { type Inclusion, inclusionLength, inclusionRoot } from './merkle-inclusion.js';
import { HASH_LENGTH, layerAbove, nodeHash, rootOfLeaves } from './merkle-layers.js';
import {
  type MultiInclusion,
  multiproofLength,
  multiproofNodes,
  multiproofRoot,
  type NodePlace,
} from './merkle-multiproof.js';

export type { Consistency } from './merkle-consistency.js';
export type { Inclusion } from './merkle-inclusion.js';
export { HASH_LENGTH, leafHash } from './merkle-layers.js';
export type { MultiInclusion } from './merkle-multiproof.js';

/** Why a tree was not built, or a proof refused. `which` numbers the hash or index in its list: roots old, new. */
export type MerkleError =
  /** A hash that is not 32 bytes. */
  | {
      readonly code: 'MERKLE_HASH_WRONG_LENGTH';
      readonly what: 'leaf' | 'proof' | 'root';
      readonly which: number;
      readonly got: number;
    }
  /** The index of a leaf is not from 0 below the tree's size. */
  | { readonly code: 'MERKLE_INDEX_OUT_OF_RANGE'; readonly index: number; readonly size: number }
  /** A multiproof of no leaf. */
  | { readonly code: 'MERKLE_INDICES_EMPTY' }
  /** The index at `which` is not above the one before. */
  | { readonly code: 'MERKLE_INDICES_NOT_ASCENDING'; readonly which: number }
  /** Not 0 < old ≤ new, but for two empty trees. */
  | { readonly code: 'MERKLE_SIZES_OUT_OF_ORDER'; readonly oldSize: number; readonly newSize: number }
  /** Not as many leaves as indices. */
  | { readonly code: 'MERKLE_LEAVES_WRONG_COUNT'; readonly expected: number; readonly got: number }
  /** Not as many hashes as a proof of this shape has. */
  | { readonly code: 'MERKLE_PROOF_WRONG_LENGTH'; readonly expected: number; readonly got: number }
  /** `size` is that of the tree whose root it is; `index` is there when one leaf was claimed. */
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

/** The length of a list; −1 of what is none. */
const countOf = (list: unknown): number => (Array.isArray(list) ? list.length : -1);

/**
 * The layers of a tree, leaves first. merkletreejs pairs neighbours and promotes an odd last node as it is: over leaves
 * hashed before, and with the pair hash below, that is the tree of RFC 6962. Only the layers are taken from it: its
 * `verify` binds neither index nor size, its `getProof` answers `[]` for a leaf that is not there, and its multiproofs
 * are broken.
 */
function layersOver(hashes: Uint8Array[]): Uint8Array[][] {
  // All nodes in one buffer: merkletreejs makes a view of each, for which V8 would first have to move it off its heap.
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

/** The siblings on the way from `index` to the root of these layers, lowest first; a promoted node has none. */
function siblings(layers: Uint8Array[][], index: number): Uint8Array[] {
  const path: Uint8Array[] = [];
  for (const [height, layer] of layers.entries()) {
    const node = Math.floor(index / 2 ** height);
    const sibling = layer[node % 2 === 1 ? node - 1 : node + 1];
    if (sibling) path.push(Uint8Array.from(sibling));
  }
  return path;
}

/** The height of a bucket's root over the leaves. */
const BUCKET_HEIGHT = 10;

/**
 * Leaves of one bucket. Aligned buckets of a power of two are whole subtrees of the RFC's tree, so the tree over their
 * roots is its top; merkletreejs in one piece would keep 1.7 GB for a million leaves.
 */
const BUCKET = 2 ** BUCKET_HEIGHT;

/** Leaves that are made when they are needed, for a tree that is not to keep them. */
export interface LeafSource {
  /** The number of leaves. */
  readonly size: number;
  /** The hashes of so many leaves from a place on, in one piece; the same whenever they are asked for. */
  readonly leaves: (from: number, count: number) => Uint8Array;
}

/**
 * A Merkle tree of RFC 6962 §2.1 (the same in RFC 9162 §2.1.1), over leaves that are already hashed. Keeps a copy of
 * the leaves, 32 bytes each (none of a {@link LeafSource}), and the nodes above the buckets; a proof
 * hashes its bucket again.
 */
export class MerkleTree {
  /** The number of leaves. */
  readonly size: number;
  readonly #source: LeafSource;
  readonly #top: Uint8Array[][];
  #opened: { readonly bucket: number; readonly layers: Uint8Array[][] } | undefined;

  /**
   * @param leafHashes as from {@link leafHash}, as a list or one after the other in one piece: raw data given here would make
   * nodes and leaves interchangeable
   * @throws {@link MerkleError} `MERKLE_HASH_WRONG_LENGTH` unless all have 32 bytes, `MERKLE_LEAVES_WRONG_COUNT` of a
   * source, or `ArgumentError`.
   */
  constructor(leafHashes: readonly Uint8Array[] | Uint8Array | LeafSource) {
    this.#source = sourceOf(leafHashes);
    this.size = this.#source.size;
    const roots = new Uint8Array(HASH_LENGTH * Math.ceil(this.size / BUCKET));
    // Four buckets at once, layer by layer: where a bucket ends the whole tree pairs as the bucket alone does.
    for (let bucket = 0; bucket * BUCKET < this.size; bucket += 4) {
      let nodes = this.#leaves(bucket, 4);
      for (let height = 0; height < BUCKET_HEIGHT; height++) nodes = layerAbove(nodes);
      roots.set(nodes, HASH_LENGTH * bucket);
    }
    this.#top = layersOver(split(roots));
  }

  /** The root, 32 bytes; of no leaves, SHA-256 of nothing. */
  get root(): Uint8Array {
    return this.size === 0 ? sha256(new Uint8Array(0)) : Uint8Array.from(this.#top.at(-1)![0]!);
  }

  /**
   * The audit path of the leaf at `index`, siblings from the leaf up: RFC 6962 §2.1.1. Neighbouring indices are
   * cheap one after the other.
   * @throws {@link MerkleError} `MERKLE_INDEX_OUT_OF_RANGE`.
   */
  proof(index: number): Uint8Array[] {
    expectIndex(index, this.size);
    const bucket = Math.floor(index / BUCKET);
    return [...siblings(this.#open(bucket), index % BUCKET), ...siblings(this.#top, bucket)];
  }

  /**
   * One proof for several leaves: the roots of the largest subtrees that hold none of them, from left to right. That is
   * the least that {@link verifyMultiproof} needs beside the leaves; for all leaves of the tree it is nothing. Hashes
   * each bucket with an asked leaf again, one at a time.
   * @param indices ascending and distinct, at least one
   * @throws {@link MerkleError} `MERKLE_INDICES_EMPTY`, `MERKLE_INDEX_OUT_OF_RANGE` or `MERKLE_INDICES_NOT_ASCENDING`.
   */
  multiproof(indices: readonly number[]): Uint8Array[] {
    expectIndices(indices, this.size);
    return multiproofNodes(indices, this.size).map((place) => this.#node(place));
  }

  /**
   * Proof that this tree begins with the first `oldSize` of its leaves, as a tree of their own had them: RFC 9162
   * §2.1.4.1. At most 54 hashes; for the tree itself none.
   * @param oldSize 1 … size; 0 only where the size is 0, for everything begins with nothing
   * @throws {@link MerkleError} `MERKLE_SIZES_OUT_OF_ORDER`.
   */
  consistency(oldSize: number): Uint8Array[] {
    expectSizes(oldSize, this.size);
    return consistencyPath(oldSize, this.size).map((place) => this.#node(place));
  }

  /** A copy of a node with a sibling or of 2^`height` leaves, as all of a proof are: its bucket has layers enough. */
  #node({ height, node }: NodePlace): Uint8Array {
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

/** Hashes in one piece, of which there is a whole number. */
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
  // Before anything is taken: a list of holes can be of any length, and takes no memory itself.
  expectHashes(expectList(hashes, 'leafHashes'), 'leaf');
  return joinBytes(hashes);
}

/** The hashes of one piece, as views of it. */
const split = (nodes: Uint8Array): Uint8Array[] =>
  Array.from({ length: nodes.length / HASH_LENGTH }, (_, index) =>
    nodes.subarray(index * HASH_LENGTH, (index + 1) * HASH_LENGTH),
  );

/**
 * The root over leaf hashes, 32 bytes: {@link MerkleTree.root} of a tree that is not kept.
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
 * Checks an audit path, RFC 9162 §2.1.3.2; returns when it holds. The proof must have exactly the siblings that
 * `index` and `size` call for: one longer or shorter would let a node pass for a leaf, or a leaf for another's place.
 *
 * The root alone does not say how many leaves it has: where the size matters it must be signed with the root.
 *
 * @throws {@link MerkleError} `MERKLE_INDEX_OUT_OF_RANGE`, `MERKLE_PROOF_WRONG_LENGTH`, `MERKLE_HASH_WRONG_LENGTH` or
 * `MERKLE_ROOT_MISMATCH`.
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
 * Checks a multiproof; returns when it holds. RFC 6962 has none, so this form is our own over the RFC's tree. There is
 * one proof for each claim: a leaf asked for twice, one too few or too many, a hash more or less are refused, each of
 * which would let some leaf or some hash go unchecked. Takes O(|indices| · log size) steps, also for a forged size.
 *
 * The root alone does not say how many leaves it has: another size under which the same subtrees are joined in the same
 * way passes too. Where the size matters it must be signed with the root.
 *
 * @throws {@link MerkleError} `MERKLE_INDICES_EMPTY`, `MERKLE_INDEX_OUT_OF_RANGE`, `MERKLE_INDICES_NOT_ASCENDING`,
 * `MERKLE_LEAVES_WRONG_COUNT`, `MERKLE_PROOF_WRONG_LENGTH`, `MERKLE_HASH_WRONG_LENGTH` or `MERKLE_ROOT_MISMATCH`.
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
 * Checks that the new tree only added leaves to the old one, RFC 9162 §2.1.4.2; returns when it holds. The proof must
 * have exactly the hashes that the sizes call for. Between trees of one size it is empty and the roots must be equal;
 * from the empty tree to another nothing could fail, so such a claim is refused.
 *
 * As with a leaf, a root alone does not say how many leaves it has: both sizes must be signed with their roots.
 *
 * @throws {@link MerkleError} `MERKLE_SIZES_OUT_OF_ORDER`, `MERKLE_PROOF_WRONG_LENGTH`, `MERKLE_HASH_WRONG_LENGTH` or
 * `MERKLE_ROOT_MISMATCH`.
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
