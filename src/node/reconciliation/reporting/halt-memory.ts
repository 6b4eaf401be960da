import type { Halt } from '../../service/bank-error.js';

/** The time for which a new finding must hold. A bank that leaves first says that it offers no records. */
const SETTLE_MS = 5000;

/**
 * Remembers what held an epoch up while the banks were linked. Nightly jobs give a halted epoch up one after
 * another, so the last ones would otherwise blame the healthy banks that have just left.
 */
export class HaltMemory {
  /** The finding that stands, or null if nothing holds the epoch up. */
  halt: Halt | null = null;
  /** The banks that were linked at that finding. */
  #linked: readonly number[] = [];
  #candidate = { reason: '', since: 0 };

  /**
   * Takes the present finding.
   * @param linked the banks that are linked, and have sent a status
   * @param now the monotonic time
   */
  observe(finding: Halt | null, linked: readonly number[], now: number): void {
    const reason = finding?.reason ?? '';
    if (reason !== this.#candidate.reason) this.#candidate = { reason, since: now };

    const hasAnyArrived = linked.some((bank) => !this.#linked.includes(bank));
    const isDeparture = this.halt && finding?.cause === 'unreachable' && linked.length < this.#linked.length;
    const hasSettled = now - this.#candidate.since >= SETTLE_MS;
    if (finding && !hasAnyArrived && (isDeparture || !hasSettled)) return;
    this.halt = finding;
    this.#linked = linked;
  }
}
