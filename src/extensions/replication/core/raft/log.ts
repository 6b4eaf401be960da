/**
 * An entry of the Raft log: a payload and the term in which it was appended. A leader's first entry has an
 * empty payload.
 */
export interface RaftEntry {
  readonly term: number;
  readonly payload: Uint8Array;
}

/** An entry's index and term. Two logs that share a position are equal up to it. */
export interface RaftPosition {
  readonly index: number;
  readonly term: number;
}

/** Estimates an entry's size, with a fixed overhead because many payloads are empty. */
const sizeOf = ({ payload }: RaftEntry): number => payload.length + 64;

/**
 * The in-memory Raft log since the last compaction. Committed entries stay; uncommitted ones may be replaced
 * by another leader's.
 */
export class RaftLog {
  #start: RaftPosition;
  #entries: RaftEntry[] = [];
  #bytes = 0;

  constructor(start: RaftPosition) {
    this.#start = start;
  }

  /** The position of the last entry that was compacted away. */
  get start(): RaftPosition {
    return this.#start;
  }

  /** The position of the last entry. */
  get last(): RaftPosition {
    const index = this.#start.index + this.#entries.length;
    return { index, term: this.#entries.at(-1)?.term ?? this.#start.term };
  }

  /** Returns an entry's term, or null if the entry is compacted or not yet appended. */
  term(index: number): number | null {
    if (index === this.#start.index) return this.#start.term;
    return this.#entries[index - this.#start.index - 1]?.term ?? null;
  }

  /** Returns whether the log has an entry with this index and term. */
  has({ index, term }: RaftPosition): boolean {
    return this.term(index) === term;
  }

  /** Returns the entries after `index`, up to `bytes` of payload, but at least one if any exists. */
  after(index: number, bytes = Number.POSITIVE_INFINITY): readonly RaftEntry[] {
    const from = index - this.#start.index;
    let to = from;
    let sum = 0;
    while (to < this.#entries.length) {
      sum += this.#entries[to]!.payload.length;
      if (to > from && sum > bytes) break;
      to++;
    }
    return this.#entries.slice(from, to);
  }

  /** Replaces everything after the existing entry at `index` with these entries. */
  replace(index: number, entries: readonly RaftEntry[]): void {
    for (const entry of this.#entries.splice(index - this.#start.index)) this.#bytes -= sizeOf(entry);
    for (const entry of entries) {
      this.#entries.push(entry);
      this.#bytes += sizeOf(entry);
    }
  }

  /** Drops the oldest entries, but none after `index`, until the log takes at most `bytes`. */
  compact(index: number, bytes: number): void {
    let count = 0;
    while (this.#start.index + count < index && this.#bytes > bytes) {
      this.#bytes -= sizeOf(this.#entries[count++]!);
    }
    if (count === 0) return;
    this.#start = { index: this.#start.index + count, term: this.#entries[count - 1]!.term };
    this.#entries = this.#entries.slice(count);
  }

  /**
   * Returns the last position at or before `index` whose term is at most `term`. Another log that has `term`
   * at `index` cannot match this one beyond that position, so the leader's search for the match skips a whole
   * term at a time.
   */
  lastOfTerm(index: number, term: number): RaftPosition {
    for (let at = Math.min(index, this.last.index); ; at--) {
      const own = this.term(at);
      if (own === null || own <= term) return { index: at, term: own ?? 0 };
    }
  }
}
