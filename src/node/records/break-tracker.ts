import { toHex } from '../../crypto/encoding/bytes.js';
import type { Break } from '../../protocol/model/outcome/outcome.js';

/**
 * Tells whether a bank is party to a break that the previous epoch did not have. The winning side is a party
 * too, because feeds with the same fault outvote the bank that is right.
 */
export class BreakTracker {
  /**
   * The number of breaks with each description. Those whose key the bank does not know can only be counted.
   */
  #counts = new Map<string, number>();

  constructor(private readonly bank: string) {}

  /** Takes the breaks of the next epoch, and returns whether one is new or divides the banks in a new way. */
  advance(breaks: readonly Break[]): boolean {
    const before = this.#counts;
    this.#counts = new Map();
    for (const { entry, field, sides } of breaks) {
      if (!sides.some(({ banks }) => banks.includes(this.bank))) continue;
      const groups = sides.map(({ banks }) => banks.toSorted().join()).sort();
      // A break's id is of no use here, because it changes with every epoch.
      const description = JSON.stringify([entry && toHex(entry.keyDigest), field, groups]);
      this.#counts.set(description, (this.#counts.get(description) ?? 0) + 1);
    }
    return [...this.#counts].some(([description, count]) => count > (before.get(description) ?? 0));
  }
}
