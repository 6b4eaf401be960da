import { expectAnyBytes } from '../encoding/bytes.js';
import { sha256, sha256Each, sha256Pairs, sha256Written, type WriteMessage } from '../hashes/sha256.js';

/** The length of a node in bytes: one SHA-256 digest. */
export const HASH_LENGTH = 32;

const LEAF_PREFIX = 0x00;
const NODE_PREFIX = 0x01;

/**
 * Hashes a leaf as `SHA-256(0x00 ‖ data)` (RFC 6962 §2.1). The prefix prevents an inner node from passing as
 * a leaf.
 *
 * @returns 32 bytes
 * @throws `BytesError` `BYTES_NOT_BYTES`
 */
export function leafHash(data: Uint8Array): Uint8Array {
  expectAnyBytes(data, 'data');
  return sha256Written(1 + data.length, (memory, at) => {
    memory[at] = LEAF_PREFIX;
    memory.set(data, at + 1);
  });
}

/** Returns the concatenated {@link leafHash} of `count` leaves. `write` writes the data of each leaf. */
export function leafHashes(count: number, write: WriteMessage): Uint8Array {
  const hashes = new Uint8Array(HASH_LENGTH * count);
  const leaf: WriteMessage = (index, memory, at) => {
    memory[at] = LEAF_PREFIX;
    return write(index, memory, at + 1);
  };
  sha256Each(count, leaf, hashes);
  return hashes;
}

/** Returns `SHA-256(0x01 ‖ left ‖ right)`. The caller checks that both are {@link HASH_LENGTH} bytes. */
export function nodeHash(left: Uint8Array, right: Uint8Array): Uint8Array {
  return sha256Written(1 + 2 * HASH_LENGTH, (memory, at) => {
    memory[at] = NODE_PREFIX;
    memory.set(left, at + 1);
    memory.set(right, at + 1 + HASH_LENGTH);
  });
}

/** Computes the next layer from concatenated nodes. An unpaired last node is promoted unchanged. */
export function layerAbove(nodes: Uint8Array): Uint8Array {
  const paired = nodes.length - (nodes.length % (2 * HASH_LENGTH));
  const above = new Uint8Array(HASH_LENGTH * Math.ceil(nodes.length / (2 * HASH_LENGTH)));
  sha256Pairs(nodes.subarray(0, paired), above);
  above.set(nodes.subarray(paired), paired / 2);
  return above;
}

/** Computes the root from concatenated leaf hashes. The root of no leaves is SHA-256 of the empty string. */
export function rootOfLeaves(leaves: Uint8Array): Uint8Array {
  if (leaves.length === 0) return sha256(leaves);
  let nodes = leaves;
  while (nodes.length > HASH_LENGTH) nodes = layerAbove(nodes);
  return nodes.slice();
}
