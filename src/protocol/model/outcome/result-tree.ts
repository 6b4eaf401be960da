/**
 * The result tree is the RFC 9162 Merkle tree under the result root. Its left subtree has the leaves of the
 * list, padded with empty leaves to a power of two that is at least the size of the base. Its right subtree
 * is the base. Every leaf of either part therefore has an ordinary audit path to the result root, and
 * computing that root hashes only the list.
 */

import { concatBytes, uint64 } from '../../../crypto/encoding/bytes.js';
import { encode } from '../../../crypto/encoding/encoding.js';
import { hash, hashEach } from '../../../crypto/hashes/hash.js';
import { leafHash, leafHashes, nodeHash, rootOfLeaves } from '../../../crypto/merkle/layers.js';
import type { Base } from '../../../data/base/base.js';
import { partialRecordCodec } from '../../../data/schema/record.js';
import type { Schema } from '../../../data/schema/schema.js';
import type { Value } from '../../../data/schema/value.js';
import type { ResultList } from './result.js';

/** A result without the rows of its base, which its tree binds by their root. */
export interface ResultOutline {
  readonly base: Pick<Base, 'format' | 'summary'>;
  readonly list: ResultList;
}

/** The kinds of leaves in the list, as the first byte of an entry. The list has them in this order. */
export const LEAF = { head: 0, row: 1, undecidedId: 2, undecidedRow: 3, statistics: 4 } as const;

/**
 * The preimage of a leaf hash of the list. It includes its own index and the tree's size, because a Merkle
 * root alone binds neither.
 */
export interface TreeEntry {
  readonly kind: number;
  readonly index: number;
  readonly size: number;
  /**
   * The identifier of the leaf, padded with zeros to 32 bytes: a key digest, or an undecided key's id.
   * The head leaf instead stores a {@link ListHead}.
   */
  readonly name: Uint8Array;
  /** The commitment to the leaf's content under its own salt, which also makes the leaf hash unguessable. */
  readonly commitment: Uint8Array;
}

/**
 * The length of an encoded {@link TreeEntry}: 1 + 4 + 4 + 32 + 32 bytes, with big-endian numbers. An entry of
 * the base has another length, so neither can pass for the other.
 */
export const ENTRY_LENGTH = 73;

const numberAt = (bytes: Uint8Array, at: number): number =>
  new DataView(bytes.buffer, bytes.byteOffset).getUint32(at);

function writeNumber(number: number, memory: Uint8Array, at: number): number {
  for (let i = 0; i < 4; i++) memory[at + i] = number >>> (24 - 8 * i);
  return at + 4;
}

/** Decodes an entry of {@link ENTRY_LENGTH} bytes. */
export const readEntry = (bytes: Uint8Array): TreeEntry => ({
  kind: bytes[0]!,
  index: numberAt(bytes, 1),
  size: numberAt(bytes, 5),
  name: bytes.subarray(9, 41),
  commitment: bytes.subarray(41),
});

/** The facts about a `ResultList` that a verifier needs to find a key in it. */
export interface ListHead {
  readonly idKey: Uint8Array;
  /** The number of rows in the list. */
  readonly rows: number;
  /** The number of undecided keys that are named by their ids. */
  readonly undecidedIds: number;
  readonly inheritsRows: boolean;
}

/** Decodes the `name` of the head entry. */
export const readHead = ({ name }: TreeEntry): ListHead => ({
  idKey: name.subarray(0, 16),
  rows: numberAt(name, 16),
  undecidedIds: numberAt(name, 20),
  inheritsRows: name[24] === 1,
});

/**
 * Returns the salted hash of a leaf's content, which is the `commitment` of its {@link TreeEntry}.
 * @param salt exactly 32 bytes, which the caller must check
 */
export const leafCommitment = (salt: Uint8Array, content: Uint8Array): Uint8Array =>
  hash('result-leaf', concatBytes(salt, content));

/**
 * Returns the content of an undecided key's leaf: one byte, 0 for an unvouched key and 1 for a disputed one.
 */
export const classContent = (unvouched: boolean): Uint8Array => Uint8Array.of(unvouched ? 0 : 1);

/**
 * Returns the content of a listed row's leaf, which is the digest of its values.
 * @throws `ValueError`
 */
export const rowContent = (schema: Schema, values: readonly (Value | undefined)[]): Uint8Array =>
  hash('result-row', schema.digest, encode(partialRecordCodec(schema), values));

const EMPTY = new Uint8Array(0);
const hashAt = (hashes: Uint8Array, index: number): Uint8Array =>
  hashes.subarray(32 * index, 32 * index + 32);

/** Returns the least power of two that is at least `count`, which is at least 1. */
const powerOfTwoFrom = (count: number): number => 2 ** (32 - Math.clz32(count - 1));

interface Leaf {
  readonly kind: number;
  readonly name: Uint8Array;
  readonly content: Uint8Array;
}

/**
 * Returns the leaves of a list. The content of the head is the size of the base, which its root does not
 * bind.
 */
function leavesOf({ base, list }: ResultOutline): Leaf[] {
  const head = concatBytes(list.idKey, new Uint8Array(16));
  writeNumber(list.rows.length, head, 16);
  writeNumber(list.undecidedIds.length, head, 20);
  head[24] = Number(list.inheritsRows);
  const undecided = (kind: number, keys: ResultList['undecidedIds']): Leaf[] =>
    keys.map(({ name, unvouched }) => ({ kind, name, content: classContent(unvouched) }));
  return [
    {
      kind: LEAF.head,
      name: head,
      content: concatBytes(uint64(base.summary.leaves), uint64(base.summary.rows)),
    },
    ...list.rows.map(({ keyDigest, values }) => ({
      kind: LEAF.row,
      name: keyDigest,
      content: rowContent(base.format.schema, values),
    })),
    ...undecided(LEAF.undecidedId, list.undecidedIds),
    ...undecided(LEAF.undecidedRow, list.undecidedRows),
    { kind: LEAF.statistics, name: EMPTY, content: list.statisticsRoot },
  ];
}

/**
 * The result tree of one result. It keeps about 200 bytes for each leaf of the list, and nothing of the base.
 */
export class ResultTree {
  /** The result root, 32 bytes. */
  readonly root: Uint8Array;
  /** The root of the left subtree, which ends the audit path of every leaf of the base. */
  readonly listRoot: Uint8Array;
  /** The number of leaves in the left subtree, which is the index of the base's first leaf. */
  readonly baseOffset: number;
  /** The number of all leaves. */
  readonly size: number;
  /** The concatenated hashes of the list's leaves, padded to the next power of two. */
  readonly listHashes: Uint8Array;
  /**
   * The part of the audit path that all of {@link listHashes} share: subtrees of padding, and then the base.
   */
  readonly pathAboveList: readonly Uint8Array[];
  readonly #leaves: readonly Leaf[];
  readonly #salts: Uint8Array;
  readonly #commitments: Uint8Array;

  constructor(result: ResultOutline) {
    const base = result.base.summary;
    this.#leaves = leavesOf(result);
    const count = this.#leaves.length;
    this.#salts = new Uint8Array(32 * count);
    this.#commitments = new Uint8Array(32 * count);
    hashEach('result-salt', [result.list.secret], count, writeNumber, this.#salts);
    const salted = (index: number, memory: Uint8Array, at: number): number => {
      const { content } = this.#leaves[index]!;
      memory.set(this.salt(index), at);
      memory.set(content, at + 32);
      return at + 32 + content.length;
    };
    hashEach('result-leaf', [], count, salted, this.#commitments);

    const padded = powerOfTwoFrom(count);
    this.baseOffset = Math.max(padded, powerOfTwoFrom(base.leaves));
    this.size = this.baseOffset + base.leaves;
    this.listHashes = leafHashes(padded, (index, memory, at) =>
      index < count ? this.#write(index, memory, at) : at,
    );
    const paddings: Uint8Array[] = [];
    let padding = leafHash(EMPTY);
    for (let width = 1; width < this.baseOffset; width *= 2) {
      if (width >= padded) paddings.push(padding);
      padding = nodeHash(padding, padding);
    }
    this.pathAboveList = [...paddings, base.root];
    this.listRoot = paddings.reduce((left, right) => nodeHash(left, right), rootOfLeaves(this.listHashes));
    this.root = nodeHash(this.listRoot, base.root);
  }

  /**
   * Returns the salt of a leaf of the list, which opens its commitment and reveals nothing about other salts.
   */
  salt(index: number): Uint8Array {
    return hashAt(this.#salts, index);
  }

  /** Returns the encoded {@link TreeEntry} of a leaf of the list. */
  entry(index: number): Uint8Array {
    const bytes = new Uint8Array(ENTRY_LENGTH);
    this.#write(index, bytes, 0);
    return bytes;
  }

  #write(index: number, memory: Uint8Array, at: number): number {
    const { kind, name } = this.#leaves[index]!;
    memory[at] = kind;
    writeNumber(index, memory, at + 1);
    writeNumber(this.size, memory, at + 5);
    if (name.length < 32) memory.fill(0, at + 9, at + 41);
    memory.set(name, at + 9);
    memory.set(hashAt(this.#commitments, index), at + 41);
    return at + ENTRY_LENGTH;
  }
}

/** Computes the result root, 32 bytes, in time proportional to the list. */
export const resultRoot = (result: ResultOutline): Uint8Array => new ResultTree(result).root;
