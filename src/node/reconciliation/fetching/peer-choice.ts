import type { StatusBoard } from '../../../protocol/bank/barrier/status.js';
import { monotonicTime } from '../../../system/time.js';
import type { ResultInventory } from './result-inventory.js';

/** The first pause for a peer that has failed, in Δ. Each further failure doubles it. */
const PAUSE_DELTAS = 4;
/** The pause doubles at most this often. */
const MAX_DOUBLINGS = 10;

/** The time until which a peer is not asked, on the monotonic clock, and the number of its failures. */
interface Pause {
  readonly until: number;
  readonly failures: number;
}

/** Knows which peers may be asked for an epoch's seal or result now. */
export class PeerChoice {
  readonly #pauseByPeer = new Map<number, Pause>();
  #linked: readonly number[] = [];

  /** @param delta the manifest's Δ in milliseconds */
  constructor(
    private readonly delta: number,
    private readonly own: Pick<ResultInventory, 'peersOf'>,
    private readonly board: StatusBoard,
  ) {}

  /** Returns the linked peers of an epoch that have yet to answer, and have not failed lately. */
  toAsk(epoch: number, answered: ReadonlySet<number>): number[] {
    const isPaused = (peer: number): boolean => monotonicTime() < (this.#pauseByPeer.get(peer)?.until ?? 0);
    const unasked = this.#linked.filter((peer) => !answered.has(peer) && !isPaused(peer));
    if (unasked.length === 0) return [];
    const entitled = new Set(this.own.peersOf(epoch));
    return unasked.filter((peer) => entitled.has(peer));
  }

  /** Returns whether linked peers of an epoch have yet to answer, and all of those have failed. */
  haveAllFailed(epoch: number, answered: ReadonlySet<number>): boolean {
    const unanswered = this.own
      .peersOf(epoch)
      .filter((peer) => this.#linked.includes(peer) && !answered.has(peer));
    return unanswered.length > 0 && unanswered.every((peer) => this.#pauseByPeer.has(peer));
  }

  /** Returns whether a peer has left an epoch. Until then, it may yet get the result or a certificate. */
  hasLeft(peer: number, epoch: number): boolean {
    return (this.board.statuses.get(peer)?.epoch ?? 0) > epoch;
  }

  /** Names the linked peers. One that has reconnected starts without failures. */
  onLinks(linked: readonly number[]): void {
    for (const peer of linked) if (!this.#linked.includes(peer)) this.#pauseByPeer.delete(peer);
    this.#linked = linked;
  }

  pause(peer: number): void {
    const failures = this.#pauseByPeer.get(peer)?.failures ?? 0;
    const deltas = PAUSE_DELTAS * 2 ** Math.min(failures, MAX_DOUBLINGS);
    this.#pauseByPeer.set(peer, { until: monotonicTime() + deltas * this.delta, failures: failures + 1 });
  }

  /** Forgets all failures. */
  clearPauses(): void {
    this.#pauseByPeer.clear();
  }
}
