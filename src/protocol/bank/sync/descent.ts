/**
 * Rebuilds a base from its parts. It compares Merkle trees from the top down, like the anti-entropy of
 * Dynamo (DeCandia et al., SOSP 2007), but trusts only the root, which a seal or q − f executors have stated.
 *
 * The bank asks for the children of subtrees whose hash it has verified, and descends into those that differ
 * from the latest base in its own store. A bank that missed one epoch thus fetches that epoch's changes, and
 * one with an empty disk fetches everything. `BaseFetcher` sends the requests.
 */

import { equalBytes, joinBytes } from '../../../crypto/encoding/bytes.js';
import { HASH_LENGTH, rootOfLeaves } from '../../../crypto/merkle/layers.js';
import type { Base, BaseReceiver, BaseStore, BaseSummary } from '../../../data/base/base.js';
import { digestAt, hashEncodedLeaves } from '../../../data/base/leaf.js';
import {
  type BasePartMessage,
  bytesOfChildren,
  FAN_OUT,
  MAX_SUBTREES,
  PART_BYTES,
  STEP_HEIGHT,
  subtreeCount,
  topHeight,
} from '../../wire/base-messages.js';

/** The way to a base that an earlier manifest has sealed. */
export interface EarlierSource {
  /** The store of that manifest's table. */
  readonly bases: BaseStore;
  /** The peers to ask. A request shows where two tables differ, which a newer member must not learn. */
  readonly peers: readonly number[];
}

/** A subtree that differs from the local base, with its verified hash. */
interface Subtree {
  readonly index: number;
  readonly hash: Uint8Array;
}

/** The subtrees of one height that are still to be fetched, ascending. */
interface Level {
  readonly height: number;
  readonly subtrees: Subtree[];
}

/**
 * The descent through the tree of one base. It finishes the children of a part before it asks for the next
 * part of the same height, so it holds at most {@link FAN_OUT} · {@link MAX_SUBTREES} hashes for each height.
 */
export class Descent {
  readonly #local: Base;
  readonly #receiver: BaseReceiver;
  readonly #levels: Level[];
  /** The runs of verified leaves that {@link Descent.store} has yet to pass on. */
  readonly #unstored: { readonly from: number; readonly leaves: readonly Uint8Array[] }[] = [];

  constructor(
    readonly target: BaseSummary,
    inForce: BaseStore,
    readonly earlier: EarlierSource | undefined,
  ) {
    const bases = earlier?.bases ?? inForce;
    this.#local = bases.latest;
    this.#receiver = bases.receive(target, this.#local, earlier !== undefined);
    this.#levels = [{ height: topHeight(target.leaves), subtrees: [{ index: 0, hash: target.root }] }];
  }

  /** The subtrees to ask for next, or null if all leaves have arrived. */
  get next(): Level | null {
    const level = this.#levels.at(-1);
    return level ? { height: level.height, subtrees: level.subtrees.slice(0, MAX_SUBTREES) } : null;
  }

  /**
   * Takes the children of the leading subtrees of {@link Descent.next}. Returns false, and takes nothing, if
   * any are wrong or if they are too few. A server could otherwise draw out the transfer with tiny parts.
   */
  add(children: BasePartMessage['children']): boolean {
    const { height, subtrees } = this.next!;
    const size = children.reduce((sum, each) => sum + bytesOfChildren(each), 0);
    if (children.length > subtrees.length || (children.length < subtrees.length && size < PART_BYTES)) {
      return false;
    }
    if (!children.every((each, i) => this.#areChildrenOf(subtrees[i]!, height, each))) return false;
    const level = this.#levels.at(-1)!;
    level.subtrees.splice(0, children.length);
    if (level.subtrees.length === 0) this.#levels.pop();
    if (height === STEP_HEIGHT) this.#keep(subtrees, children);
    else this.#descend(height - STEP_HEIGHT, subtrees, children);
    return true;
  }

  /**
   * Stores the leaves that have arrived.
   * @throws the store's errors. After a full disk, the next call goes on where this one has failed.
   */
  store(): void {
    while (this.#unstored.length > 0) {
      const { from, leaves } = this.#unstored[0]!;
      this.#receiver.add(from, leaves);
      this.#unstored.shift();
    }
  }

  /**
   * Stores the base, once {@link Descent.next} is null. Returns false if the leaves contradict the counts in
   * its summary, which the root does not bind. Retired keys can have signed such a summary.
   * @throws as {@link Descent.store} does
   */
  finish(): boolean {
    return this.#receiver.finish() !== null;
  }

  #areChildrenOf({ index, hash }: Subtree, height: number, children: readonly Uint8Array[]): boolean {
    // Without the count, the hashes of any layer between the subtree and its children would pass.
    const first = FAN_OUT * index;
    const count = Math.min(FAN_OUT, subtreeCount(this.target.leaves, height - STEP_HEIGHT) - first);
    if (children.length !== count) return false;
    if (height > STEP_HEIGHT && children.some((child) => child.length !== HASH_LENGTH)) return false;
    const hashes =
      height === STEP_HEIGHT ? hashEncodedLeaves(this.#local.format, first, children) : joinBytes(children);
    return hashes !== null && equalBytes(rootOfLeaves(hashes), hash);
  }

  /** Queues the children that differ from the local base. */
  #descend(height: number, parents: readonly Subtree[], children: BasePartMessage['children']): void {
    const subtrees = children.flatMap((hashes, i) => {
      const first = FAN_OUT * parents[i]!.index;
      const local = this.#local.subtreeHashes(height, first, FAN_OUT);
      return hashes.flatMap((hash, slot) =>
        equalBytes(hash, digestAt(local, HASH_LENGTH * slot))
          ? []
          : [{ index: first + slot, hash: hash.slice() }],
      );
    });
    if (subtrees.length > 0) this.#levels.push({ height, subtrees });
  }

  /** Keeps leaves. Adjacent subtrees are joined, because the receiver rewrites a block for each call. */
  #keep(parents: readonly Subtree[], leaves: BasePartMessage['children']): void {
    let start = 0;
    for (let end = 1; end <= leaves.length; end++) {
      if (end < leaves.length && parents[end]!.index === parents[end - 1]!.index + 1) continue;
      this.#unstored.push({ from: FAN_OUT * parents[start]!.index, leaves: leaves.slice(start, end).flat() });
      start = end;
    }
  }
}
