/**
 * The nodes of the state tree, their encodings, and the digits by which they divide keys.
 *
 * A key's *digits* are the four nibbles of each of its UTF-16 code units, so the order of digits is the order
 * in which JavaScript sorts strings.
 */

import { joinBytes } from '../../../../crypto/encoding/bytes.js';
import {
  bytes,
  type Codec,
  decode,
  encode,
  fixed,
  list,
  mapped,
  Reader,
  struct,
  text,
  throwEncodingError,
  union,
  varint,
} from '../../../../crypto/encoding/encoding.js';
import { hash } from '../../../../crypto/hashes/hash.js';
import { addressCodec, type NodeAddress } from './layout.js';

/** The maximum length of a state key in bytes of UTF-8. */
export const MAX_KEY = 256;
/** The maximum length of a value in bytes. */
export const MAX_VALUE = 1 << 16;
/** The maximum length of a key in the tree, where the executor gives each key a short prefix. */
const MAX_TREE_KEY = MAX_KEY + 8;
/** The most nodes on a path from the root: one inner node for each digit of a key, and a leaf. */
export const MAX_DEPTH = 4 * MAX_TREE_KEY + 1;
/**
 * The largest weight of a leaf with several items. A checkpoint rewrites every leaf that has changed, so
 * larger leaves cost more bytes, and smaller ones more rows in the store.
 */
export const LEAF_WEIGHT = 2048;
/** The weight of an item in addition to its key and value. It bounds the number of items in a leaf. */
const ITEM_WEIGHT = 16;
/** The number of an inner node's slots: the first for a key that ends there, and one for each nibble. */
export const SLOTS = 17;

/**
 * A key of the replicated state with its value.
 * @category Writing a state machine
 * @experimental
 */
export interface StateItem {
  /** The key. */
  readonly key: string;
  /** The value. The caller must not modify it. */
  readonly value: Uint8Array;
}

/** A node that holds items, sorted by key: either one, or several that weigh at most {@link LEAF_WEIGHT}. */
export interface LeafNode {
  readonly type: 'leaf';
  weight: number;
  readonly items: StateItem[];
}

/**
 * A node that divides the items that are too heavy for a leaf, by the first digit in which their keys differ.
 */
export interface InnerNode {
  readonly type: 'inner';
  /** The weight of all items in the subtree. */
  weight: number;
  /** The number of leading digits that all keys in the subtree share. */
  readonly depth: number;
  /** Those digits, padded with zeros to whole code units. */
  readonly prefix: string;
  /** The subtree in each slot. There are at least two. */
  readonly children: (NodeLink | null)[];
}

export type TreeNode = LeafNode | InnerNode;

/** A reference to a node, which is loaded from the store on demand. */
export interface NodeLink {
  /** The subtree's 32-byte digest, or null if it has changed since the tree was written. */
  digest: Uint8Array | null;
  /** The node's place in the store, or null if it is not stored. */
  address: NodeAddress | null;
  /** The node, or null until it is loaded. */
  node: TreeNode | null;
}

/** Returns the approximate size of an item in bytes, or 0 if the key has no value. */
export const weightOf = (key: string, value: Uint8Array | null): number =>
  value ? ITEM_WEIGHT + key.length + value.length : 0;

/** Creates a leaf from sorted items. */
export const leafOf = (items: StateItem[]): LeafNode => ({
  type: 'leaf',
  weight: items.reduce((sum, { key, value }) => sum + weightOf(key, value), 0),
  items,
});

/** Returns the number of bits that follow a digit within its code unit. */
const shiftOf = (depth: number): number => 12 - 4 * (depth & 3);

/** Returns the slot of a key in an inner node of this depth. */
export const slotOf = (key: string, depth: number): number =>
  depth >> 2 < key.length ? 1 + ((key.charCodeAt(depth >> 2) >> shiftOf(depth)) & 15) : 0;

/** Returns the number of leading digits that two strings share, given that they share at least `known`. */
export function sharedDigits(a: string, b: string, known: number): number {
  const length = Math.min(a.length, b.length);
  for (let i = known >> 2; i < length; i++) {
    const difference = a.charCodeAt(i) ^ b.charCodeAt(i);
    if (difference !== 0) return 4 * i + ((Math.clz32(difference) - 16) >> 2);
  }
  return 4 * length;
}

/** Creates an inner node without children for the keys that share `depth` digits with `key`. */
export function innerOf(key: string, depth: number, weight: number): InnerNode {
  const dropped = shiftOf(depth) + 4;
  const partial = dropped < 16 ? String.fromCharCode((key.charCodeAt(depth >> 2) >> dropped) << dropped) : '';
  const prefix = key.slice(0, depth >> 2) + partial;
  return { type: 'inner', weight, depth, prefix, children: new Array<NodeLink | null>(SLOTS).fill(null) };
}

/** Returns the smallest string that belongs in a slot of an inner node. */
export function firstKeyOf({ prefix, depth }: InnerNode, slot: number): string {
  if (slot === 0) return prefix;
  const partial = depth & 3 ? prefix.charCodeAt(depth >> 2) : 0;
  return prefix.slice(0, depth >> 2) + String.fromCharCode(partial | ((slot - 1) << shiftOf(depth)));
}

/** Encodes a prefix by its code units, because it may end inside a character. */
const prefixCodec = mapped(
  list(varint, MAX_TREE_KEY, 'prefix'),
  (prefix: string) => prefix.split('').map((unit) => unit.charCodeAt(0)),
  (units) => String.fromCharCode(...units),
);

const keyCodec = text(MAX_TREE_KEY, 'key');
const valueCodec = bytes(MAX_VALUE, 'value');

/**
 * Encodes an item. Every checkpoint encodes thousands, so this names the fields, which is faster than
 * `struct`.
 */
const itemCodec: Codec<StateItem> = {
  write(writer, { key, value }) {
    keyCodec.write(writer, key);
    valueCodec.write(writer, value);
  },
  read: (reader) => ({ key: keyCodec.read(reader), value: valueCodec.read(reader) }),
};

/**
 * The canonical encoding of a node, which is hashed and sent. It omits where nodes are stored, so equal
 * states have equal digests.
 */
export const nodeCodec = union({
  leaf: struct({
    items: list(itemCodec, LEAF_WEIGHT / ITEM_WEIGHT, 'items'),
  }),
  inner: struct({
    weight: varint,
    depth: varint,
    prefix: prefixCodec,
    /** A bit for each slot that has a child. */
    present: varint,
    digests: list(fixed(32, 'digest'), SLOTS, 'digests'),
  }),
});

const addressesCodec = list(addressCodec, SLOTS, 'addresses');

/** Returns the links to a node's children, in the order of their keys. */
export const childrenOf = (node: TreeNode): NodeLink[] =>
  node.type === 'leaf' ? [] : node.children.filter((child) => child !== null);

/** Encodes a node canonically. All its children must have digests. */
export function encodeNode(node: TreeNode): Uint8Array {
  if (node.type === 'leaf') return encode(nodeCodec, node);
  const { weight, depth, prefix, children } = node;
  const present = children.reduce((bits, child, slot) => (child ? bits | (1 << slot) : bits), 0);
  const digests = childrenOf(node).map(({ digest }) => digest!);
  return encode(nodeCodec, { type: 'inner', weight, depth, prefix, present, digests });
}

const NODE_TAG = Uint8Array.of(1);

/** Hashes a node's canonical encoding. */
export const nodeDigest = (encoded: Uint8Array): Uint8Array => hash('state', NODE_TAG, encoded);

/**
 * Decodes a node's canonical encoding. Its children have no addresses.
 * @throws an encoding error
 */
export const decodeNode = (encoded: Uint8Array): TreeNode => linked(decode(nodeCodec, encoded));

function linked(decoded: ReturnType<typeof nodeCodec.read>): TreeNode {
  if (decoded.type === 'leaf') return leafOf(decoded.items);
  const { weight, depth, prefix, present, digests } = decoded;
  let next = 0;
  const children = Array.from({ length: SLOTS }, (_, slot): NodeLink | null =>
    (present >> slot) & 1 ? { digest: digests[next++]!, address: null, node: null } : null,
  );
  if (next !== digests.length) throwEncodingError({ code: 'ENCODING_OUT_OF_RANGE', what: 'children' });
  return { type: 'inner', weight, depth, prefix, children };
}

/** Encodes a node for the store: its canonical encoding, and then the addresses of any children. */
export function encodeStored(node: TreeNode, encoded: Uint8Array): Uint8Array {
  if (node.type === 'leaf') return encoded;
  const addresses = childrenOf(node).map(({ address }) => address!);
  return joinBytes([encoded, encode(addressesCodec, addresses)]);
}

/**
 * Inverts {@link encodeStored}. Returns the canonical encoding, and the node with links to its stored
 * children.
 * @throws an encoding error
 */
export function decodeStored(stored: Uint8Array): { readonly encoded: Uint8Array; readonly node: TreeNode } {
  const reader = new Reader(stored);
  const node = linked(nodeCodec.read(reader));
  const encoded = stored.subarray(0, reader.offset);
  const addresses = node.type === 'leaf' ? [] : addressesCodec.read(reader);
  reader.finish();
  const children = childrenOf(node);
  if (children.length !== addresses.length) {
    throwEncodingError({ code: 'ENCODING_OUT_OF_RANGE', what: 'addresses' });
  }
  for (const [i, child] of children.entries()) child.address = addresses[i]!;
  return { encoded, node };
}
