import { monotonicTime } from '../../../system/time.js';

/** The first pause for a peer that has failed, in Δ. Each further failure doubles it. */
const PAUSE_DELTAS = 4;
/** The pause doubles at most this often. */
const MAX_DOUBLINGS = 10;

/** The time until which a peer is not asked, on the monotonic clock, and the number of its failures. */
interface Pause {
  readonly until: number;
  readonly failures: number;
}

/** Knows which peers may be asked for a seal or a result now: the linked ones that have not failed lately. */
export class PeerPauses {
  readonly #pauseByPeer = new Map<number, Pause>();
  #linked: readonly number[] = [];

  /** @param delta the manifest's Δ in milliseconds */
  constructor(private readonly delta: number) {}

  /** Returns the peers that may be asked, apart from those that have answered. */
  availableExcept(answered: ReadonlySet<number>): number[] {
    const isPaused = (peer: number): boolean => monotonicTime() < (this.#pauseByPeer.get(peer)?.until ?? 0);
    return this.#linked.filter((peer) => !answered.has(peer) && !isPaused(peer));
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
  clear(): void {
    this.#pauseByPeer.clear();
  }
}
