/** One place in the order: the term of the leader that put something there, and what; the empty payload is a leader's own. */
export interface RaftEntry {
  readonly term: number;
  readonly payload: Uint8Array;
}

/** An index with the term of its entry: two logs that share it are equal up to there. */
export interface RaftPosition {
  readonly index: number;
  readonly term: number;
}

/** An entry is more than its payload, and many are empty. */
const sizeOf = ({ payload }: RaftEntry): number => payload.length + 64;

/**
 * A replica's log from the last compaction on. What is committed stays; what is not may be replaced by what another leader has in
 * its place.
 */
export class RaftLog {
  #start: RaftPosition;
  #entries: RaftEntry[] = [];
  #bytes = 0;

  constructor(start: RaftPosition) {
    this.#start = start;
  }

  /** What the entries take, about. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Index and term of the last entry before those that are kept. */
  get start(): RaftPosition {
    return this.#start;
  }

  /** Index and term of the last entry. */
  get last(): RaftPosition {
    const index = this.#start.index + this.#entries.length;
    return { index, term: this.#entries.at(-1)?.term ?? this.#start.term };
  }

  /** The term of an entry; null for one that is not there yet, or no longer. */
  term(index: number): number | null {
    if (index === this.#start.index) return this.#start.term;
    return this.#entries[index - this.#start.index - 1]?.term ?? null;
  }

  /** Whether an entry with this index and term is there. */
  has({ index, term }: RaftPosition): boolean {
    return this.term(index) === term;
  }

  /** Entries after `index`, at most so many bytes of payload, but one at least if there is one. */
  after(index: number, bytes = Number.POSITIVE_INFINITY): readonly RaftEntry[] {
    const from = index - this.#start.index;
    let [to, sum] = [from, 0];
    while (to < this.#entries.length) {
      sum += this.#entries[to]!.payload.length;
      if (to > from && sum > bytes) break;
      to++;
    }
    return this.#entries.slice(from, to);
  }

  /** Puts entries after `index`, which is there, in the place of all that come after it. */
  replace(index: number, entries: readonly RaftEntry[]): void {
    for (const entry of this.#entries.splice(index - this.#start.index)) this.#bytes -= sizeOf(entry);
    for (const entry of entries) {
      this.#entries.push(entry);
      this.#bytes += sizeOf(entry);
    }
  }

  /** Forgets the oldest entries, but none after `index`, until the others take at most `bytes`. */
  compact(index: number, bytes: number): void {
    let count = 0;
    while (this.#start.index + count < index && this.#bytes > bytes)
      this.#bytes -= sizeOf(this.#entries[count++]!);
    if (count === 0) return;
    this.#start = { index: this.#start.index + count, term: this.#entries[count - 1]!.term };
    this.#entries = this.#entries.slice(count);
  }

  /**
   * The last index from `index` down whose entry has at most this term: no log in which a later entry belongs to that term agrees
   * with this one further up. One question so passes over a whole term, not over one entry.
   */
  lastOfTerm(index: number, term: number): RaftPosition {
    for (let at = Math.min(index, this.last.index); ; at--) {
      const own = this.term(at);
      if (own === null || own <= term) return { index: at, term: own ?? 0 };
    }
  }
}
