/**
 * The most entries by which a pinned checkpoint may trail the stable one. It bounds the history that a reader
 * can force this replica to keep.
 */
const MAX_BEHIND = 100_000;
/**
 * The most requests of one peer that may wait for the store, where each is expensive. An honest peer has only
 * one open.
 */
const MAX_OPEN_REQUESTS = 4;

/**
 * Pins a checkpoint while another replica downloads it. Under load the next checkpoint is stable within a few
 * round trips, so without pinning no transfer would ever complete.
 */
export class SnapshotPins {
  /** The checkpoint that each peer reads, and whether the peer has asked for parts since the last expiry. */
  readonly #readers = new Map<number, { readonly index: number; active: boolean }>();
  readonly #openRequests = new Map<number, number>();

  /**
   * Records a peer's request for parts of the checkpoint at `index`. Returns false if the peer has too many
   * open requests.
   */
  admit(replica: number, index: number): boolean {
    const open = this.#openRequests.get(replica) ?? 0;
    if (open >= MAX_OPEN_REQUESTS) return false;
    this.#openRequests.set(replica, open + 1);
    this.#readers.set(replica, { index, active: true });
    return true;
  }

  /** Records that the store has answered one of the peer's requests. */
  onAnswered(replica: number): void {
    this.#openRequests.set(replica, this.#openRequests.get(replica)! - 1);
  }

  /** Drops the pins of peers that have been idle since the last call. */
  expire(): void {
    for (const [replica, reader] of this.#readers) {
      if (!reader.active) this.#readers.delete(replica);
      reader.active = false;
    }
  }

  get hasReaders(): boolean {
    return this.#readers.size > 0;
  }

  /** Returns the index of the oldest checkpoint to keep, given the stable one. */
  oldestNeeded(stable: number): number {
    const read = [...this.#readers.values()].map(({ index }) => index);
    return Math.min(stable, Math.max(stable - MAX_BEHIND, Math.min(...read)));
  }
}
