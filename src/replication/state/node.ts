import { utf8 } from '../../crypto/encoding/bytes.js';
import {
  bytes,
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

/**
 * The most items in a leaf. A subtree with more items always has an inner node as its root, and any other is
 * a single leaf.
 */
export const LEAF_ITEMS = 8;
/** The number of children of an inner node: one for each nibble of a path. */
export const FANOUT = 16;
/** The maximum length of a state key in bytes of UTF-8. */
export const MAX_KEY = 256;
/** The maximum length of a value in bytes. */
export const MAX_VALUE = 1 << 16;

/** A key of the state with its value. */
export interface StateItem {
  readonly key: string;
  readonly value: Uint8Array;
}

/** A node that holds all items below its position, sorted by key. */
export interface LeafNode {
  readonly type: 'leaf';
  readonly items: readonly StateItem[];
}

/** A node that splits more than {@link LEAF_ITEMS} items by the next nibble of their paths. */
export interface InnerNode {
  readonly type: 'inner';
  /** The number of items in the subtree. */
  readonly count: number;
  readonly children: readonly (NodeLink | null)[];
}

/** A reference to a node, which is loaded from the store on demand. */
export interface NodeLink {
  /** The subtree's 32-byte digest, or null until the node is stored. */
  digest: Uint8Array | null;
  /**
   * The index of the entry that wrote the node. Together with the position it gives the node's store name.
   */
  index: number;
  /** The node, or null until it is loaded. */
  node: LeafNode | InnerNode | null;
}

/**
 * The canonical encoding of a node, which is hashed and sent. It omits when the node was written, so equal
 * states have equal digests.
 */
const nodeCodec = union<{
  leaf: { readonly items: readonly StateItem[] };
  inner: { readonly count: number; readonly present: number; readonly digests: readonly Uint8Array[] };
}>({
  leaf: struct({
    items: list(
      struct<StateItem>({ key: text(MAX_KEY + 8, 'key'), value: bytes(MAX_VALUE, 'value') }),
      LEAF_ITEMS,
      'items',
    ),
  }),
  inner: struct({
    count: varint,
    present: u16,
    digests: list(fixed(32, 'digest'), FANOUT, 'digests'),
  }),
});

const storedCodec = struct<{ readonly node: Uint8Array; readonly indexes: readonly number[] }>({
  node: bytes(LEAF_ITEMS * (MAX_KEY + MAX_VALUE + 32), 'node'),
  indexes: list(u53, FANOUT, 'indexes'),
});

/** The prefix of the state keys that hold batch results. */
export const BATCH_RESULT_PREFIX = 'done/';

/**
 * Returns a key's path in the tree. It is a hash, so that crafting keys with a long common prefix is
 * expensive. The root's last child is reserved for batch results: they are long, and would otherwise be
 * rehashed and rewritten whenever a key in the same leaf changed.
 */
export function pathOf(key: string): Uint8Array {
  const path = hash('state', utf8(key));
  const child = key.startsWith(BATCH_RESULT_PREFIX) ? FANOUT - 1 : path[0]! % (FANOUT - 1);
  path[0] = (child << 4) | (path[0]! & 15);
  return path;
}

/** Returns the four bits of a path that select the child at this depth. */
export const nibble = (path: Uint8Array, depth: number): number =>
  depth % 2 === 0 ? path[depth >> 1]! >> 4 : path[depth >> 1]! & 15;

/** Encodes a node canonically. All its children must have digests. */
export function encodeNode(node: LeafNode | InnerNode): Uint8Array {
  if (node.type === 'leaf') return encode(nodeCodec, node);
  const { count, children } = node;
  const present = children.reduce((bits, child, i) => (child ? bits | (1 << i) : bits), 0);
  const digests = children.filter((child) => child !== null).map(({ digest }) => digest!);
  return encode(nodeCodec, { type: 'inner', count, present, digests });
}

/** Hashes a node's canonical encoding. */
export const nodeDigest = (encoded: Uint8Array): Uint8Array => hash('state', Uint8Array.of(1), encoded);

/**
 * Decodes a node's canonical encoding. Its children get index −1, which means not stored.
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

/** Encodes a node for the store: its canonical encoding, and the index at which each child was written. */
export function encodeStored(node: LeafNode | InnerNode, encoded: Uint8Array): Uint8Array {
  const children = node.type === 'leaf' ? [] : node.children;
  return encode(storedCodec, {
    node: encoded,
    indexes: children.filter((child) => child !== null).map(({ index }) => index),
  });
}

/**
 * Inverts {@link encodeStored}. Returns the canonical encoding, and the node with links to its stored
 * children.
 */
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
