/**
 * Copies a base from a signer to its host, which needs it for claims, results and receipts. As between banks, the
 * hashes of subtrees are compared from the top down, and only the leaves that differ are sent. The host trusts its
 * signer, so it checks only the root, at the end.
 */

import { equalBytes } from '../../crypto/encoding/bytes.js';
import { HASH_LENGTH } from '../../crypto/merkle/layers.js';
import type { Base, BaseReceiver, BaseStore, BaseSummary } from '../../data/base/base.js';
import { FAN_OUT, STEP_HEIGHT, topHeight } from '../../protocol/wire/base-messages.js';

/** The most subtrees or leaves that one request names. */
export const MAX_PARTS = 1024;

/** A request for parts of a base. */
export interface BasePartsRequest {
  readonly root: Uint8Array;
  /** At height 0 the parts are encoded leaves. Above it, each is the hashes of the 16 subtrees under a node. */
  readonly height: number;
  /** The indices of the leaves, or of the nodes at that height. */
  readonly indices: number[];
}

/** Answers a request. Returns null if the store lacks the base, or the request names no part of it. */
export function baseParts(
  bases: BaseStore,
  { root, height, indices }: BasePartsRequest,
): Uint8Array[] | null {
  const base = bases.get(root);
  if (!base || height % STEP_HEIGHT !== 0 || height > 32) return null;
  if (indices.some((index) => index * 2 ** height >= base.summary.leaves)) return null;
  return indices.map((index) =>
    height === 0 ? base.encodedLeaves(index, 1)[0]! : childHashes(base, height, index),
  );
}

const childHashes = (base: Base, height: number, index: number): Uint8Array =>
  base.subtreeHashes(height - STEP_HEIGHT, index * FAN_OUT, FAN_OUT);

/**
 * Returns a base from the store, after copying it there if necessary. Calls must not overlap.
 * @returns null if the signer no longer has the base
 */
export async function copyBase(
  bases: BaseStore,
  summary: BaseSummary,
  request: (parts: BasePartsRequest) => Promise<Uint8Array[] | null>,
): Promise<Base | null> {
  const { root } = summary;
  const held = bases.get(root);
  if (held) return held;
  const start = bases.latest;
  const receiver = bases.receive(summary, start);
  const copy = async (height: number, nodes: number[]): Promise<boolean> => {
    for (let from = 0; from < nodes.length; from += MAX_PARTS) {
      const indices = nodes.slice(from, from + MAX_PARTS);
      const parts = await request({ root, height, indices });
      if (!parts) return false;
      if (height === 0) addLeaves(receiver, indices, parts);
      else {
        const differing = indices.flatMap((index, i) => differingChildren(start, height, index, parts[i]!));
        if (!(await copy(height - STEP_HEIGHT, differing))) return false;
      }
    }
    return true;
  };
  await copy(topHeight(summary.leaves), [0]);
  return receiver.finish();
}

/** Passes each run of consecutive leaves to the receiver in one call. */
function addLeaves(receiver: BaseReceiver, numbers: readonly number[], leaves: readonly Uint8Array[]): void {
  for (let start = 0, end = 1; start < numbers.length; end++) {
    if (numbers[end] === numbers[end - 1]! + 1) continue;
    receiver.add(numbers[start]!, leaves.slice(start, end));
    start = end;
  }
}

/** Returns the indices of the subtrees under a node whose hashes in `base` are not the given ones. */
function differingChildren(base: Base, height: number, index: number, hashes: Uint8Array): number[] {
  const own = childHashes(base, height, index);
  const differing: number[] = [];
  for (let at = 0; at < hashes.length; at += HASH_LENGTH)
    if (!equalBytes(own.subarray(at, at + HASH_LENGTH), hashes.subarray(at, at + HASH_LENGTH)))
      differing.push(index * FAN_OUT + at / HASH_LENGTH);
  return differing;
}
