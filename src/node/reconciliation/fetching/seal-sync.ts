/**
 * Gives a node the seals that its chain has passed over: those that it missed before a change of manifest or a
 * checkpoint, and those that it has lost. docs/reference/protocol.md, "Fetching seals", specifies it. The
 * bank's `SealFetcher` makes each attempt, and verifies what arrives.
 */

import type { Output, WantedSeals } from '../../../protocol/effects/effects.js';
import type { Seal } from '../../../protocol/model/seal/seal.js';
import { monotonicTime } from '../../../system/time.js';
import type { Node } from '../../epochs/node.js';
import type { PeerChoice } from './peer-choice.js';
import type { ResultInventory } from './result-inventory.js';

type RoundEnd = Extract<Output, { type: 'seal-round' }>;

/** A run of epochs without seals. It shrinks from its last epoch. */
interface Hole {
  wanted: WantedSeals;
  /** The peers that lack the seal of its last epoch. */
  readonly answered: Set<number>;
  /** The time until which the folders of later epochs wait for it, on the monotonic clock. */
  heldUntil: number;
  /** Whether the node no longer expects the seal of its last epoch, although it goes on asking. */
  isUnavailable: boolean;
}

/** The calls through which the outcome of a round reaches the node. */
interface SealCalls {
  /**
   * Stores verified seals, and resolves to whether it could.
   * @param heldUntil the time until which their folders may wait for their rows
   */
  store(seals: readonly Seal[], heldUntil: number): Promise<boolean>;
  /** Reports a hole whose last seal the node no longer expects. */
  onUnavailable(wanted: WantedSeals): void;
}

/** Fetches the missing seals of one session. Nothing is stored about them, because the folders show them. */
export class SealSync {
  /** The holes, in the order in which they are worked on. */
  #holes: Hole[] = [];
  /** The round that the bank is running, or that it has ended since the last tick. */
  #round: RoundEnd | 'running' | null = null;
  /** The peer that was asked last. */
  #lastPeer = -1;

  /** @param faults the number of peers that may never answer */
  constructor(
    private readonly faults: number,
    private readonly own: Pick<ResultInventory, 'peersOf'>,
    private readonly peers: PeerChoice,
    private readonly calls: SealCalls,
  ) {}

  /** Whether a linked bank is being asked or is about to be. */
  get isFetching(): boolean {
    return this.#round !== null || this.#holes.some((hole) => this.#peersToAsk(hole).length > 0);
  }

  /** The first epoch for whose seal the later folders wait, or infinity. */
  get firstHeldEpoch(): number {
    const now = monotonicTime();
    const held = this.#holes.filter(({ heldUntil }) => now < heldUntil);
    return Math.min(...held.map(({ wanted }) => wanted.first));
  }

  /** The runs of epochs whose seals the node still expects. */
  get expected(): WantedSeals[] {
    return this.#holes.flatMap(({ wanted, isUnavailable }) => (isUnavailable ? [] : wanted));
  }

  /**
   * Names all missing seals.
   * @param heldUntil returns the time until which later folders wait for those
   */
  want(missing: readonly WantedSeals[], heldUntil: (wanted: WantedSeals) => number): void {
    this.#holes = missing.map((wanted) => ({
      wanted,
      answered: new Set(),
      heldUntil: heldUntil(wanted),
      isUnavailable: false,
    }));
  }

  /** Lets all folders be written without the missing seals. */
  release(): void {
    for (const hole of this.#holes) hole.heldUntil = 0;
  }

  /** Forgets the answers about the hole that has waited longest, because a peer may have its seals by now. */
  reopen(): void {
    for (const hole of this.#holes) this.#noteIfUnavailable(hole);
    this.#holes.find(({ answered }) => answered.size > 0)?.answered.clear();
  }

  /** Takes the end of a round. The next tick acts on it. */
  onRound(end: RoundEnd): void {
    this.#round = end;
  }

  /** Does the work that is due. A page is small, so a round may also begin during an epoch. */
  async tick(node: Node): Promise<void> {
    const round = this.#round;
    if (round === 'running') return;
    if (round) await this.#endRound(round);
    this.#round = null;
    this.#beginRound(node);
  }

  #peersToAsk({ wanted, answered }: Hole): number[] {
    return this.peers.toAsk(wanted.last, answered);
  }

  /** Takes the holes and the peers in turn, so that a peer that sends single seals holds up nothing. */
  #beginRound(node: Node): void {
    for (const [position, hole] of this.#holes.entries()) {
      const { wanted } = hole;
      const peers = this.#peersToAsk(hole)
        .filter((each) => this.peers.hasLeft(each, wanted.last))
        .sort((a, b) => a - b);
      const peer = peers.find((each) => each > this.#lastPeer) ?? peers[0];
      if (peer === undefined) continue;

      this.#holes.push(...this.#holes.splice(position, 1));
      this.#lastPeer = peer;
      this.#round = 'running';
      node.add({ type: 'fetch-seals', wanted, peer });
      return;
    }
  }

  async #endRound({ epoch, peer, seals }: RoundEnd): Promise<void> {
    const hole = this.#holes.find(({ wanted }) => wanted.last === epoch);
    if (!hole) return;
    if (seals?.length === 0) {
      hole.answered.add(peer);
    } else if (seals && (await this.calls.store(seals, hole.heldUntil))) {
      const { header } = seals.at(-1)!;
      hole.wanted = { ...hole.wanted, last: header.epoch - 1, link: header.parent };
      hole.answered.clear();
      hole.isUnavailable = false;
      this.#holes = this.#holes.filter(({ wanted }) => wanted.first <= wanted.last);
      return;
    } else {
      // If the disk has failed, the pause keeps the node from fetching the page at every tick.
      this.peers.pause(peer);
    }
    this.#noteIfUnavailable(hole);
  }

  /** Stops expecting a seal that all but f peers have said they lack, if no linked one is left to ask. */
  #noteIfUnavailable(hole: Hole): void {
    const unanswered = this.own.peersOf(hole.wanted.last).length - hole.answered.size;
    if (hole.isUnavailable || unanswered > this.faults || this.#peersToAsk(hole).length > 0) return;
    hole.isUnavailable = true;
    hole.heldUntil = 0;
    this.calls.onUnavailable(hole.wanted);
  }
}
