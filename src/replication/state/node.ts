import { utf8 } from '../../crypto/encoding/bytes.js';
import {
  bytes,
  type Codec,
  decode,
  encode,
  encodingError,
  fixed,
  list,
  struct,
  text,
  u16,
  u53,
  union,
  varint,
} from '../../crypto/encoding/encoding.js';
import { hash } from '../../crypto/hashes/hash.js';

/** Most items of a leaf; a subtree with more of them has an inner node at its top, one with fewer has not. */
export const LEAF_ITEMS = 8;
/** Children of an inner node: one for each value of four bits of a path. */
export const FANOUT = 16;
/** Longest key of the state in bytes of UTF-8. */
export const MAX_KEY = 256;
/** Longest value in bytes. */
export const MAX_VALUE = 1 << 16;

/** One key of the state with its value. */
export interface StateItem {
  readonly key: string;
  readonly value: Uint8Array;
}

/** All items below one place, when they are few: ascending by key. */
export interface LeafNode {
  readonly type: 'leaf';
  readonly items: readonly StateItem[];
}

/** More than {@link LEAF_ITEMS} items, by the next four bits of their paths. */
export interface InnerNode {
  readonly type: 'inner';
  /** How many items there are below. */
  readonly count: number;
  readonly children: readonly (NodeLink | null)[];
}

/** A node, and where it is stored: read when it is needed. */
export interface NodeLink {
  /** 32 bytes that commit to all that is below; null until the node is stored. */
  digest: Uint8Array | null;
  /** Index of the entry that wrote the node: with its path, the name it is stored under. */
  index: number;
  /** Null until it is read. */
  node: LeafNode | InnerNode | null;
}

/** A node as others see it: nothing in it depends on when it was written, so equal states have equal digests. */
const nodeCodec = union<{
  leaf: { readonly items: readonly StateItem[] };
  inner: { readonly count: number; readonly present: number; readonly digests: readonly Uint8Array[] };
}>({
  leaf: struct({
    items: list(
      struct<StateItem>({ key: text(MAX_KEY + 8, 'key'), value: bytes(MAX_VALUE, 'value') }),
      LEAF_ITEMS,
      'items',
    ) as Codec<readonly StateItem[]>,
  }),
  inner: struct({
    count: varint,
    present: u16,
    digests: list(fixed(32, 'digest'), FANOUT, 'digests') as Codec<readonly Uint8Array[]>,
  }),
});

const storedCodec = struct<{ readonly node: Uint8Array; readonly indexes: readonly number[] }>({
  node: bytes(LEAF_ITEMS * (MAX_KEY + MAX_VALUE + 32), 'node'),
  indexes: list(u53, FANOUT, 'indexes') as Codec<readonly number[]>,
});

/** How the keys begin under which the log keeps what became of batches. */
export const BATCH_RESULT_PREFIX = 'done/';

/**
 * Where a key has its place in the tree: nobody can choose keys that lie close without a long search. Outcomes of batches have the last
 * child of the top to themselves: they are long, and would be hashed and written again with every key that shares a leaf with one.
 */
export function pathOf(key: string): Uint8Array {
  const path = hash('state', utf8(key));
  const child = key.startsWith(BATCH_RESULT_PREFIX) ? FANOUT - 1 : path[0]! % (FANOUT - 1);
  path[0] = (child << 4) | (path[0]! & 15);
  return path;
}

/** The four bits of a path that decide at this depth. */
export const nibble = (path: Uint8Array, depth: number): number =>
  depth % 2 === 0 ? path[depth >> 1]! >> 4 : path[depth >> 1]! & 15;

/** The node's own bytes. All its children have digests. */
export function encodeNode(node: LeafNode | InnerNode): Uint8Array {
  if (node.type === 'leaf') return encode(nodeCodec, node);
  const { count, children } = node;
  const present = children.reduce((bits, child, i) => (child ? bits | (1 << i) : bits), 0);
  const digests = children.filter((child) => child !== null).map(({ digest }) => digest!);
  return encode(nodeCodec, { type: 'inner', count, present, digests });
}

/** The digest of a node's own bytes. */
export const nodeDigest = (encoded: Uint8Array): Uint8Array => hash('state', Uint8Array.of(1), encoded);

/**
 * The node of these bytes; its children are stored at index −1, which is nowhere.
 * @throws an encoding error
 */
export function decodeNode(encoded: Uint8Array): LeafNode | InnerNode {
  const node = decode(nodeCodec, encoded);
  if (node.type === 'leaf') return node;
  const { count, present, digests } = node;
  let next = 0;
  const children = Array.from({ length: FANOUT }, (_, i): NodeLink | null => {
    const digest = (present >> i) & 1 ? digests[next++] : null;
    return digest ? { digest, index: -1, node: null } : null;
  });
  if (next !== digests.length || children.filter((child) => child !== null).length !== digests.length)
    encodingError({ code: 'ENCODING_OUT_OF_RANGE', what: 'children' });
  return { type: 'inner', count, children };
}

/** A node with the places of its children, as it is stored. */
export function encodeStored(node: LeafNode | InnerNode, encoded: Uint8Array): Uint8Array {
  const children = node.type === 'leaf' ? [] : node.children;
  return encode(storedCodec, {
    node: encoded,
    indexes: children.filter((child) => child !== null).map(({ index }) => index),
  });
}

/** What {@link encodeStored} wrote: the node's own bytes, and the node with its children in their places. */
export function decodeStored(stored: Uint8Array): {
  readonly encoded: Uint8Array;
  readonly node: LeafNode | InnerNode;
} {
  const { node: encoded, indexes } = decode(storedCodec, stored);
  const node = decodeNode(encoded);
  if (node.type === 'inner') {
    const children = node.children.filter((child) => child !== null);
    if (children.length !== indexes.length) encodingError({ code: 'ENCODING_OUT_OF_RANGE', what: 'indexes' });
    for (const [i, child] of children.entries()) child.index = indexes[i]!;
  }
  return { encoded, node };
}
