/**
 * Runs: several exports of a bank's records within one epoch. It is our own construction;
 * docs/reference/protocol.md, "Runs", specifies it, and docs/explanation/security.md has the argument.
 *
 * An epoch that cannot finish, for lack of a quorum, must not seal its old records when the quorum is back.
 * The host therefore moves the bank to a later run, with new records. Consensus is not affected: views, locks
 * and reproposals continue across runs, so a value that may have been decided is still finished.
 */

import type { OwnData } from '../../model/commitment/own-data.js';

/**
 * Selects the run whose records a bank uses. A view uses one run from its new-view message to its end, and
 * finalization uses the run of the decided draft. At most two runs' records are in memory; the host stores
 * the others.
 */
export class RunSelector {
  #active: OwnData;
  /** The latest run that the host has named, while an earlier one is still in use. */
  #next: OwnData | null = null;
  /** The run whose records were requested from the host, and whether it has answered. */
  #request: { readonly run: number; answered: boolean } | null = null;

  /** @param requestStored asks the host for the stored records of an earlier run */
  constructor(
    first: OwnData,
    private readonly requestStored: (run: number) => void,
  ) {
    this.#active = first;
  }

  /** The records in use. */
  get active(): OwnData {
    return this.#active;
  }

  /** The runs whose records are in memory. */
  get loaded(): number[] {
    return [this.#active, this.#next].flatMap((records) => (records ? [records.run] : []));
  }

  /** Queues the records of a later run, in place of any that were queued before. */
  queue(records: OwnData): void {
    this.#next = records;
  }

  /** Switches to the queued run, if any. Call it only where no view depends on the active records. */
  advance(): void {
    this.#active = this.#next ?? this.#active;
    this.#next = null;
  }

  /**
   * Switches to the records with which to finalize a draft of this run. Returns false while the host is
   * asked for them.
   * @param isCommitted whether this bank has committed to records in that run. If not, it is no input of the
   * draft, and any of its records serve as a basis for catching up.
   */
  selectDecided(run: number, isCommitted: boolean): boolean {
    if (this.#next?.run === run) this.advance();
    if (this.#active.run === run || !isCommitted) return true;
    if (!this.#request) this.requestStored(run);
    this.#request ??= { run, answered: false };
    return this.#request.answered;
  }

  /** Whether the host's answer for this run is outstanding. */
  awaits(run: number): boolean {
    return this.#request?.run === run && !this.#request.answered;
  }

  /** Takes the host's answer, which is null if it has lost the records. */
  onStored(own: OwnData | null): void {
    if (own) this.#active = own;
    if (this.#request) this.#request.answered = true;
  }
}
