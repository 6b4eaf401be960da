import type { RunStore } from '../storage/run-store.js';

/**
 * Keeps the peers' first answers about untouched epochs over a restart, as rule 4 of "Untouched epochs" in
 * protocol.md allows. A nightly job that asked again would find the epoch of a halted night touched, and miss it.
 *
 * An answer shows only that the bank had signed nothing in an epoch by then. It therefore stays true while the
 * bank signs nothing, and must be forgotten before it signs again, and whenever the folder may be an old copy.
 * Methods throw the errors of {@link RunStore}.
 */
export class UntouchedAnswers {
  /** The answers, which the bank's core adds and removes. */
  readonly byPeer: Map<number, number>;
  #storedCount: number;

  constructor(private readonly runs: RunStore) {
    this.byPeer = runs.loadUntouched();
    this.#storedCount = this.byPeer.size;
  }

  /** Removes all answers, durably. */
  forget(): void {
    this.byPeer.clear();
    this.save();
  }

  /** Stores the answers if they have changed. No answer is ever replaced, so their number shows that. */
  save(): void {
    if (this.byPeer.size === this.#storedCount) return;
    this.runs.saveUntouched(this.byPeer);
    this.#storedCount = this.byPeer.size;
  }
}
