import type { ChangedVote, DecisionVote } from './votes.js';

/** Verified votes. Of each bank it keeps two attempts, ours and the latest of that bank: 2 · n · rounds votes whatever is sent. */
export class VoteStore {
  /** One proof for each bank that changed a vote; such a bank is not counted in any attempt. */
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

  /** Whether the vote would tell nothing, so that its signature need not be checked. */
  isStale({ bank, attempt, round, choice }: DecisionVote): boolean {
    const kept = this.#banks[bank];
    if (!kept) return false;
    if (this.proofs.has(bank) || !this.#keeps(kept, attempt)) return true;
    return kept.get(attempt)?.some((vote) => vote.round === round && vote.choice === choice) ?? false;
  }

  /** Takes a verified vote that is not stale; gives a proof instead if it contradicts one before. */
  add(vote: DecisionVote): ChangedVote | null {
    const kept = this.#banks[vote.bank]!;
    const before = kept.get(vote.attempt) ?? [];
    if (before[0] && before[0].choice !== vote.choice) return { first: before[0], second: vote };
    kept.set(vote.attempt, [...before, vote]);
    this.#prune(kept);
    return null;
  }

  /** One vote of each bank that counts in our attempt, ascending: of this round, or of any. */
  counted(round?: number): DecisionVote[] {
    const votes: DecisionVote[] = [];
    for (const [bank, kept] of this.#banks.entries()) {
      const vote = kept.get(this.#attempt)?.find((each) => round === undefined || each.round === round);
      if (vote && !this.proofs.has(bank)) votes.push(vote);
    }
    return votes;
  }

  /** The latest attempt that so many banks have reached. */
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
