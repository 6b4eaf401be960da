import type { Checkpoint } from '../engine/engine.js';
import type { Chain } from './block.js';
import { type CertifiedBlock, lastIndexOf, MAX_BLOCK, weightOf } from './block.js';
import type { LinearContext } from './context.js';
import { type LinearStatus, MAX_BLOCKS } from './messages.js';

/**
 * Sends lagging peers the blocks and checkpoints that their status shows they lack. Each carries a
 * certificate, so a replica may ask any peer.
 */
export class BlockSync {
  /** The last index that each peer has been sent since the last heartbeat. */
  readonly #lastServed = new Map<number, number>();
  /**
   * This replica's committed index at each of the last two heartbeats. A peer below the older one is really
   * behind, not just waiting for messages in transit.
   */
  #committed: readonly [number, number] = [0, 0];
  /**
   * The peers that report having pruned the block after `committed`, and the heartbeats since the first
   * report.
   */
  #pruned: { readonly committed: number; readonly by: Set<number>; beats: number } | null = null;

  constructor(
    private readonly context: LinearContext,
    private readonly chain: Chain,
  ) {}

  onHeartbeat(committed: number): void {
    this.#lastServed.clear();
    if (this.#pruned) this.#pruned.beats++;
    this.#committed = [this.#committed[1], committed];
  }

  /**
   * Handles a peer's report that it has pruned the block after `committed`. The report is believed once f + 1
   * peers make it, or when all peers were asked and none sent the block within a heartbeat. Otherwise a
   * Byzantine peer could push a slightly lagging replica into a state transfer, during which it does not
   * vote.
   * @returns the peers that should have the state, or null while the report is not believed
   */
  onPruned(from: number, committed: number, askAll: () => void): number[] | null {
    if (this.#pruned?.committed !== committed) {
      this.#pruned = { committed, by: new Set(), beats: 0 };
      askAll();
    }
    const { by, beats } = this.#pruned;
    return by.add(from).size > this.context.voters.faults || beats >= 2 ? [...by].reverse() : null;
  }

  serve(to: number, status: LinearStatus, stable: Checkpoint | null): void {
    const { context, chain } = this;
    const isDue = status.asks || status.committed < this.#committed[0];
    const gone = isDue && !chain.at(status.committed + 1) && (stable?.index ?? 0) > status.committed;
    if (stable && (gone || stable.index > status.stable) && context.spendAllowance(to, 'answers')) {
      context.send([to], { type: 'stable', checkpoint: stable, gone });
    }
    if (!isDue || gone) return;
    if (context.allowances.isExhausted(to, 'block-bytes')) {
      context.refuse(to, 'too-many-block-bytes');
      return;
    }
    const blocks: CertifiedBlock[] = [];
    let size = 0;
    let next = chain.at(status.committed + 1);
    // A peer that has just restored the latest state lacks no payload, but needs the tip to learn the height.
    if (!next && chain.tip && chain.tip.certificate.epoch >= status.height) next = chain.tip;
    if (!next) return;
    const lastServed = this.#lastServed.get(to) ?? 0;
    if (next.block.first <= lastServed && !context.spendAllowance(to, 'repeats')) return;
    for (
      ;
      next && blocks.length < MAX_BLOCKS && size < MAX_BLOCK;
      next = chain.at(lastIndexOf(next.block) + 1)
    ) {
      blocks.push(next);
      size += weightOf(next);
    }
    context.allowances.spend(to, 'block-bytes', size);
    this.#lastServed.set(to, Math.max(lastServed, lastIndexOf(blocks.at(-1)!.block)));
    // A peer discards blocks while it fetches a state. Its new stable checkpoint then ends the pause.
    context.resend([to], `blocks/${blocks[0]!.block.first}/${status.stable}`, { type: 'blocks', blocks });
  }
}
