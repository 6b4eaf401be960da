import type { Checkpoint } from '../engine/engine.js';
import { type CertifiedBlock, lastIndexOf, MAX_BLOCK, weightOf } from './block.js';
import type { Chain } from './chain.js';
import type { LinearContext } from './context.js';
import { type LinearStatus, MAX_BLOCKS } from './messages.js';

/** Bytes of blocks that one replica is given between two heartbeats, and one answer more: a question costs it next to nothing. */
export const SYNC_ALLOWANCE = 16 * MAX_BLOCK;

/** Gives others what they lack, by what they say of themselves. All of it proves itself, so anybody may be asked. */
export class BlockSync {
  readonly #bytesServed = new Map<number, number>();
  /** What was committed here at the last two heartbeats: who lacks the older of these does not merely have it under way. */
  #committed: readonly [number, number] = [0, 0];
  /** Who has said that the block after `committed` is gone, and heartbeats since the first did. */
  #pruned: { readonly committed: number; readonly by: Set<number>; beats: number } | null = null;

  constructor(
    private readonly context: LinearContext,
    private readonly chain: Chain,
  ) {}

  onHeartbeat(committed: number): void {
    this.#bytesServed.clear();
    if (this.#pruned) this.#pruned.beats++;
    this.#committed = [this.#committed[1], committed];
  }

  /**
   * A replica says that the block after `committed` is gone. That is believed of f + 1, or when all were asked and none gave it within a
   * heartbeat: else a liar could send a replica that is a moment behind to fetch a state, and so take it out of the voting.
   * @returns who should have the state; null while it is not believed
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
    if (stable && (gone || stable.index > status.stable))
      context.send([to], { type: 'stable', checkpoint: stable, gone });
    const served = this.#bytesServed.get(to) ?? 0;
    if (!isDue || gone) return;
    if (served >= SYNC_ALLOWANCE) {
      context.refuse(to, 'asks-too-much');
      return;
    }
    const blocks: CertifiedBlock[] = [];
    let size = 0;
    let next = chain.at(status.committed + 1);
    // Who took over the very last state lacks no payload, and does not know the height.
    if (!next && chain.tip && chain.tip.certificate.epoch >= status.height) next = chain.tip;
    for (
      ;
      next && blocks.length < MAX_BLOCKS && size < MAX_BLOCK;
      next = chain.at(lastIndexOf(next.block) + 1)
    ) {
      blocks.push(next);
      size += weightOf(next);
    }
    this.#bytesServed.set(to, served + size);
    if (blocks.length > 0) context.send([to], { type: 'blocks', blocks });
  }
}
