import { HASH_LENGTH } from '../../crypto/merkle/layers.js';
import type { Base, BaseStore } from '../../data/base/base.js';
import { digestAt } from '../../data/base/leaf.js';
import type { BankContext } from '../context.js';
import {
  type BaseRequestMessage,
  bytesOfChildren,
  FAN_OUT,
  PART_BYTES,
  STEP_HEIGHT,
  subtreeCount,
  topHeight,
} from '../wire/base-messages.js';

/** The timer that renews every peer's allowance of bytes. */
export const BASE_SERVE_TIMER = 'base-serve';

/** The bytes of parts after which a peer must wait for the next Δ. */
const BYTES_PER_DELTA = 8 * PART_BYTES;
/** The most times in a row that pruning is postponed, so that a Byzantine peer cannot prevent it for good. */
export const MAX_POSTPONEMENTS = 256;

/**
 * Serves the bases in this bank's store to a peer's `BaseFetcher`. A base holds only rows of results, to which every
 * bank of the manifest is entitled. Of the bases of earlier manifests it serves only the inherited one, because a
 * bank that has joined is not entitled to the table's past.
 *
 * Two limits protect against amplification. The rate limiter grants each peer about two whole tables in an epoch.
 * They are paced at {@link BYTES_PER_DELTA}, so that serving a large table does not hold up the epoch.
 */
export class BaseServer {
  /** The bytes sent to each peer since the timer last fired. */
  readonly #sent = new Map<number, number>();
  /** The latest request of each peer that has used up its allowance. */
  readonly #deferred = new Map<number, BaseRequestMessage>();
  /** Whether a part was sent since the host last asked to prune. */
  #hasServed = false;
  #postponements = 0;

  constructor(
    private readonly context: Pick<BankContext, 'manifest' | 'sender' | 'outbox' | 'rateLimiter'>,
    private readonly bases: BaseStore,
  ) {}

  /** Answers a request, now or within Δ. Returns false if it names no subtree, or one that the base cannot have. */
  onRequest(from: number, request: BaseRequestMessage): boolean {
    const { root, height, subtrees } = request;
    const [first] = subtrees;
    if (first === undefined) return false;
    const base = this.bases.getForPeer(root);
    if (!base) {
      this.context.sender.send(from, { type: 'base-part', root, height, first, children: [] });
      return true;
    }
    const { leaves } = base.summary;
    if (height === 0 || height % STEP_HEIGHT !== 0 || height > topHeight(leaves)) return false;
    if (subtrees.some((index) => index >= subtreeCount(leaves, height))) return false;
    if ((this.#sent.get(from) ?? 0) >= BYTES_PER_DELTA) this.#deferred.set(from, request);
    else this.#serve(from, base, request);
    return true;
  }

  /** Renews the allowances, and answers the requests that waited for that. */
  onTimer(): void {
    const deferred = [...this.#deferred];
    this.#sent.clear();
    this.#deferred.clear();
    for (const [from, request] of deferred) this.onRequest(from, request);
  }

  /**
   * Returns whether the store may be pruned now; the bank asks once in an epoch. It may not if a peer has fetched
   * parts since the last call, because a large table takes more epochs to fetch than a host keeps.
   */
  permitsPruning(): boolean {
    const isPostponed = this.#hasServed && this.#postponements < MAX_POSTPONEMENTS;
    this.#hasServed = false;
    this.#postponements = isPostponed ? this.#postponements + 1 : 0;
    return !isPostponed;
  }

  #serve(to: number, base: Base, { root, height, subtrees }: BaseRequestMessage): void {
    const { manifest, sender, outbox, rateLimiter } = this.context;
    // This is at least the number of subtrees of all heights.
    const whole = Math.ceil(base.summary.leaves / (FAN_OUT - 1)) + topHeight(base.summary.leaves);
    const children: Uint8Array[][] = [];
    let size = 0;
    for (const index of subtrees) {
      if (size >= PART_BYTES) break;
      if (!rateLimiter.take({ to, resource: 'base', burst: 2 * whole, refill: whole })) break;
      children.push(childrenOf(base, height, index));
      size += bytesOfChildren(children.at(-1)!);
    }
    if (size === 0) return;
    if (this.#sent.size === 0) outbox.timer(BASE_SERVE_TIMER, manifest.parameters.delta);
    this.#sent.set(to, (this.#sent.get(to) ?? 0) + size);
    // The receiver would refuse a part that the rate limiter has cut short.
    if (children.length < subtrees.length && size < PART_BYTES) return;
    this.#hasServed = true;
    sender.send(to, { type: 'base-part', root, height, first: subtrees[0]!, children });
    if (height === STEP_HEIGHT)
      outbox.output({ type: 'base-served', to, root, leaves: children.flat().length });
  }
}

function childrenOf(base: Base, height: number, index: number): Uint8Array[] {
  if (height === STEP_HEIGHT) return base.encodedLeaves(FAN_OUT * index, FAN_OUT);
  const hashes = base.subtreeHashes(height - STEP_HEIGHT, FAN_OUT * index, FAN_OUT);
  return Array.from({ length: hashes.length / HASH_LENGTH }, (_, slot) =>
    digestAt(hashes, HASH_LENGTH * slot),
  );
}
