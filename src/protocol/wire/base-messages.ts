/**
 * The two messages with which a bank fetches a base, and their bounds. `bank/sync/base-fetcher.ts` has the
 * algorithm.
 */

import {
  bytes,
  type Codec,
  type Decoded,
  fixed,
  list,
  struct,
  varint,
} from '../../crypto/encoding/encoding.js';
import { MAX_LEAF_BYTES } from '../../data/base/leaf.js';

/** The height of a subtree over its children. The children of a subtree of this height are leaves. */
export const STEP_HEIGHT = 4;
/** The most children of a subtree. */
export const FAN_OUT: number = 2 ** STEP_HEIGHT;
/** The most subtrees in one request. */
export const MAX_SUBTREES = 1024;
/** A part may omit the rest of the requested subtrees once its children have this many bytes. */
export const PART_BYTES: number = 1 << 20;

/**
 * Requests the children of subtrees of a base. It is unsigned, because all banks are entitled to the same
 * bases.
 */
export type BaseRequestMessage = Decoded<typeof baseRequestCodec>;

/**
 * Answers a {@link BaseRequestMessage}. It is unsigned, because the receiver verifies it against the root.
 */
export type BasePartMessage = Decoded<typeof basePartCodec>;

/** The strict codec of a request for subtrees. */
export const baseRequestCodec = struct({
  /** The root of the base, 32 bytes. */
  root: fixed(32, 'base root'),
  /** The height of the subtrees, a multiple of {@link STEP_HEIGHT}. */
  height: varint,
  /** The indices of the subtrees. Subtree i begins at leaf i·2^height. */
  subtrees: list(varint, MAX_SUBTREES, 'subtrees'),
});

const childrenCodec: Codec<readonly Uint8Array[]> = list(bytes(MAX_LEAF_BYTES, 'child'), FAN_OUT, 'children');

/** The strict codec of a part of a base. */
export const basePartCodec = struct({
  /** The root of the request, 32 bytes. */
  root: fixed(32, 'base root'),
  /** The height of the request. */
  height: varint,
  /** The first subtree of the request. */
  first: varint,
  /**
   * The children of the leading subtrees of the request: encoded leaves at the height {@link STEP_HEIGHT},
   * and hashes above it. The list is empty if the sender lacks the base.
   */
  children: list(childrenCodec, MAX_SUBTREES, 'subtrees'),
});

/** Returns the height at which a tree with this many leaves is a single subtree. */
export function topHeight(leaves: number): number {
  let height = STEP_HEIGHT;
  while (2 ** height < leaves) height += STEP_HEIGHT;
  return height;
}

/** Returns the number of subtrees of a height in a tree with this many leaves. */
export const subtreeCount = (leaves: number, height: number): number => Math.ceil(leaves / 2 ** height);

/** Returns the total length of a subtree's children, in bytes. */
export const bytesOfChildren = (children: readonly Uint8Array[]): number =>
  children.reduce((sum, child) => sum + child.length, 0);
