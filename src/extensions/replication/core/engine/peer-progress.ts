/** Tracks how far the peers say that they have committed, for `EngineStatus.reported`. */
export class PeerProgress {
  /** The highest index that more than `maxByzantine` peers have reported, so that one of them is honest. */
  reported = 0;
  readonly #committed = new Map<number, number>();

  constructor(private readonly maxByzantine: number) {}

  onReport(peer: number, committed: number): void {
    this.#committed.set(peer, committed);
    this.reported = [...this.#committed.values()].sort((a, b) => b - a)[this.maxByzantine] ?? 0;
  }
}
