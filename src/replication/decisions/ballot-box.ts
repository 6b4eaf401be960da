import type { ChangedVote, DecisionVote } from './votes.js';

/**
 * Stores verified votes. For each bank it keeps only two attempts, the local one and that bank's latest, so
 * it never holds more than 2 · n · rounds votes.
 */
export class VoteStore {
  /** One proof for each bank that equivocated. Such a bank is not counted in any attempt. */
  readonly proofs = new Map<number, ChangedVote>();
  readonly #banks: Map<number, DecisionVote[]>[];
  #attempt = 0;

  constructor(size: number) {
    this.#banks = Array.from({ length: size }, () => new Map());
  }

  enter(attempt: number): void {
    this.#attempt = attempt;
    for (const kept of this.#banks) this.#prune(kept);
  }

  /** Returns whether the vote adds nothing, so that its signature need not be verified. */
  isStale({ bank, attempt, round, choice }: DecisionVote): boolean {
    const kept = this.#banks[bank];
    if (!kept) return false;
    if (this.proofs.has(bank) || !this.#keeps(kept, attempt)) return true;
    return kept.get(attempt)?.some((vote) => vote.round === round && vote.choice === choice) ?? false;
  }

  /**
   * Stores a verified vote that is not stale. If it contradicts an earlier vote, returns the proof instead.
   */
  add(vote: DecisionVote): ChangedVote | null {
    const kept = this.#banks[vote.bank]!;
    const before = kept.get(vote.attempt) ?? [];
    if (before[0] && before[0].choice !== vote.choice) return { first: before[0], second: vote };
    kept.set(vote.attempt, [...before, vote]);
    this.#prune(kept);
    return null;
  }

  /**
   * Returns one vote per counted bank in the local attempt, sorted by bank: from this round, or from any if
   * none is given.
   */
  counted(round?: number): DecisionVote[] {
    const votes: DecisionVote[] = [];
    for (const [bank, kept] of this.#banks.entries()) {
      const vote = kept.get(this.#attempt)?.find((each) => round === undefined || each.round === round);
      if (vote && !this.proofs.has(bank)) votes.push(vote);
    }
    return votes;
  }

  /** Returns the latest attempt that this many banks have reached. */
  reachedBy(banks: number): number {
    return this.#banks.map((kept) => Math.max(0, ...kept.keys())).sort((a, b) => b - a)[banks - 1]!;
  }

  #keeps(kept: ReadonlyMap<number, unknown>, attempt: number): boolean {
    return attempt === this.#attempt || attempt >= Math.max(...kept.keys());
  }

  #prune(kept: Map<number, unknown>): void {
    for (const attempt of kept.keys()) if (!this.#keeps(kept, attempt)) kept.delete(attempt);
  }
}
