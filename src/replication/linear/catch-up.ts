import type { Checkpoint } from '../engine/engine.js';
import { type Certified, lastOf, MAX_BLOCK, weightOf } from './block.js';
import type { Chain } from './chain.js';
import type { Context } from './context.js';
import { MAX_BLOCKS, type Standing } from './messages.js';

/** Bytes of blocks that one replica is given between two heartbeats, and one answer more: a question costs it next to nothing. */
export const ALLOWANCE = 16 * MAX_BLOCK;

/** Gives others what they lack, by what they say of themselves. All of it proves itself, so anybody may be asked. */
export class CatchUp {
  readonly #given = new Map<number, number>();
  /** What was committed here at the last two heartbeats: who lacks the older of these does not merely have it under way. */
  #committed: readonly [number, number] = [0, 0];
  /** Who has said that the block after `committed` is gone, and heartbeats since the first did. */
  #gone: { readonly committed: number; readonly by: Set<number>; beats: number } | null = null;

  constructor(
    private readonly context: Context,
    private readonly chain: Chain,
  ) {}

  beat(committed: number): void {
    this.#given.clear();
    if (this.#gone) this.#gone.beats++;
    this.#committed = [this.#committed[1], committed];
  }

  /**
   * A replica says that the block after `committed` is gone. That is believed of f + 1, or when all were asked and none gave it within a
   * heartbeat: else a liar could send a replica that is a moment behind to fetch a state, and so take it out of the voting.
   * @returns who should have the state; null while it is not believed
   */
  gone(from: number, committed: number, askAll: () => void): number[] | null {
    if (this.#gone?.committed !== committed) {
      this.#gone = { committed, by: new Set(), beats: 0 };
      askAll();
    }
    const { by, beats } = this.#gone;
    return by.add(from).size > this.context.voters.faults || beats >= 2 ? [...by].reverse() : null;
  }

  serve(to: number, standing: Standing, stable: Checkpoint | null): void {
    const { context, chain } = this;
    const isDue = standing.asks || standing.committed < this.#committed[0];
    const gone = isDue && !chain.at(standing.committed + 1) && (stable?.index ?? 0) > standing.committed;
    if (stable && (gone || stable.index > standing.stable))
      context.send([to], { type: 'stable', checkpoint: stable, gone });
    const given = this.#given.get(to) ?? 0;
    if (!isDue || gone) return;
    if (given >= ALLOWANCE) {
      context.refuse(to, 'asks-too-much');
      return;
    }
    const blocks: Certified[] = [];
    let size = 0;
    let next = chain.at(standing.committed + 1);
    // Who took over the very last state lacks no payload, and does not know the height.
    if (!next && chain.tip && chain.tip.certificate.epoch >= standing.height) next = chain.tip;
    for (; next && blocks.length < MAX_BLOCKS && size < MAX_BLOCK; next = chain.at(lastOf(next.block) + 1)) {
      blocks.push(next);
      size += weightOf(next);
    }
    this.#given.set(to, given + size);
    if (blocks.length > 0) context.send([to], { type: 'blocks', blocks });
  }
}
