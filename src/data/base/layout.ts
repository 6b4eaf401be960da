/** How a base is divided into pages: blocks of leaves, layers of the tree, and buckets of the indexes. */

import { HASH_LENGTH } from '../../crypto/merkle/layers.js';
import type { BaseSummary } from './base.js';
import { copyAt, readUint32, writeUint32 } from './leaf.js';

/** A block is the page with the leaves of one subtree of this height. */
export const BLOCK_HEIGHT = 4;
export const BLOCK_LEAVES: number = 2 ** BLOCK_HEIGHT;
/** Above the blocks, every fifth layer of the tree is stored. The layers between are recomputed. */
export const TIER_HEIGHT = 5;
/** The number of hashes in a page of a stored layer. */
export const TIER_WIDTH: number = 2 ** TIER_HEIGHT;
/** The number of stored layers. The last has a single page, even for 2^32 leaves. */
export const TIERS = 6;

/** The first page of each kind. Only the `private` profile has an index of plain digests. */
export const PAGES = { blocks: 0, keyIndex: 2 ** 28, plainIndex: 2 * 2 ** 28 } as const;

/** Returns the page with the hashes from `index`·{@link TIER_WIDTH} of a stored layer. */
export const tierPage = (tier: number, index: number): number => (3 + tier) * 2 ** 28 + index;

/** Returns the height of a stored layer. */
export const tierHeight = (tier: number): number => BLOCK_HEIGHT + TIER_HEIGHT * tier;

/** The facts about a base that are stored beside its pages. */
export interface BaseState extends BaseSummary {
  readonly secret: Uint8Array;
  /** The number of buckets in each index. */
  readonly buckets: number;
  readonly statistics: readonly bigint[];
  /** The number of records of each length, from which the longest is known after it is removed. */
  readonly lengths: readonly { readonly length: number; readonly count: number }[];
  readonly suspended: readonly number[];
}

/** The leaves of a block, with their concatenated hashes. */
export interface Block {
  readonly leaves: Uint8Array[];
  readonly hashes: Uint8Array;
}

/**
 * In a block, each leaf follows its length and its hash. So one changed leaf is one range of changed bytes.
 */
const SLOT_HEADER = 4 + HASH_LENGTH;

export function encodeBlock({ leaves, hashes }: Block): Uint8Array {
  const page = new Uint8Array(leaves.reduce((sum, leaf) => sum + SLOT_HEADER + leaf.length, 0));
  let at = 0;
  for (const [slot, leaf] of leaves.entries()) {
    writeUint32(leaf.length, page, at);
    copyAt(hashes, HASH_LENGTH * slot, page, at + 4);
    page.set(leaf, at + SLOT_HEADER);
    at += SLOT_HEADER + leaf.length;
  }
  return page;
}

/** Returns views of the leaves of a block. */
export function leavesInBlock(page: Uint8Array): Uint8Array[] {
  const leaves: Uint8Array[] = [];
  for (let at = 0; at < page.length; at += SLOT_HEADER + readUint32(page, at)) {
    leaves.push(page.subarray(at + SLOT_HEADER, at + SLOT_HEADER + readUint32(page, at)));
  }
  return leaves;
}

/** Decodes a block. The leaves are views of the page, and `hashes` has space for a full block. */
export function decodeBlock(page: Uint8Array): Block {
  const leaves = leavesInBlock(page);
  const hashes = new Uint8Array(HASH_LENGTH * BLOCK_LEAVES);
  for (let slot = 0, at = 0; slot < leaves.length; at += SLOT_HEADER + leaves[slot++]!.length) {
    copyAt(page, at + 4, hashes, HASH_LENGTH * slot);
  }
  return { leaves, hashes };
}

/** Returns a view of one leaf of a block. */
export function leafInBlock(page: Uint8Array, slot: number): Uint8Array {
  let at = 0;
  for (let skipped = 0; skipped < slot; skipped++) at += SLOT_HEADER + readUint32(page, at);
  return page.subarray(at + SLOT_HEADER, at + SLOT_HEADER + readUint32(page, at));
}
