/** Entries by which a checkpoint that is being read may lie behind the stable one: what a reader can make others keep. */
const MAX_BEHIND = 100_000;
/** Questions of one replica that may wait for the store, where each costs far more than its bytes. An honest one has one open. */
const MAX_OPEN_REQUESTS = 4;

/**
 * Keeps a checkpoint for as long as another replica reads it. At thousands of operations a second the next one is stable before
 * a few parts have been sent: without this nobody would ever get a whole state.
 */
export class SnapshotPins {
  /** What each replica reads, and whether it has since the last time that somebody looked. */
  readonly #readers = new Map<number, { readonly index: number; active: boolean }>();
  readonly #openRequests = new Map<number, number>();

  /** A replica asks for parts of the checkpoint at this index. Returns whether it may now. */
  admit(replica: number, index: number): boolean {
    const open = this.#openRequests.get(replica) ?? 0;
    if (open >= MAX_OPEN_REQUESTS) return false;
    this.#openRequests.set(replica, open + 1);
    this.#readers.set(replica, { index, active: true });
    return true;
  }

  /** The store has answered a question of this replica. */
  onAnswered(replica: number): void {
    this.#openRequests.set(replica, this.#openRequests.get(replica)! - 1);
  }

  /** Forgets who has not read since the last time. */
  expire(): void {
    for (const [replica, reader] of this.#readers) {
      if (!reader.active) this.#readers.delete(replica);
      reader.active = false;
    }
  }

  /** Whether anybody reads. */
  get hasReaders(): boolean {
    return this.#readers.size > 0;
  }

  /** The first checkpoint to keep when this one is stable. */
  oldestNeeded(stable: number): number {
    const read = [...this.#readers.values()].map(({ index }) => index);
    return Math.min(stable, Math.max(stable - MAX_BEHIND, Math.min(...read)));
  }
}
