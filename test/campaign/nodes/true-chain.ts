/**
 * Checks that no bank leaves the true chain for a longer one. The true chain passes an epoch only with the votes of
 * honest banks, whatever files and checkpoints say. A bank on a false chain that is no longer seals nothing more,
 * which the check of termination notices.
 */

/** Watches what the banks send that are neither Byzantine nor misled. */
export class TrueChainChecker {
  #lastVotedEpoch = -1;

  constructor(private readonly violate: (violation: string) => void) {}

  /** Takes a bank's vote for the result of an epoch. */
  onVote(epoch: number): void {
    this.#lastVotedEpoch = Math.max(this.#lastVotedEpoch, epoch);
  }

  /** Takes the epoch in which a bank says that it is. */
  onEpoch(bank: string, epoch: number): void {
    if (epoch <= this.#lastVotedEpoch + 1) return;
    this.violate(
      `false chain: ${bank} is in epoch ${epoch}, but no honest bank has voted for the one before`,
    );
  }
}
