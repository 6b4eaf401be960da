import {
  bucketCapacity,
  dailyFloor,
  dailyGrantBound,
  type OprfTerms,
  tokensForNeed,
} from '../../consortium/manifest/oprf-terms.js';

/**
 * The most evaluations that an honest OPRF server may grant one bank under one key. It is computed from the exports of
 * all honest banks, which only a dry run knows.
 */
export class GrantBound {
  /** The need of each honest bank in the current period, by name. */
  readonly #needs = new Map<string, number>();
  #tableSize = 0;
  #periods = 1;
  /** The tokens that earlier periods have earned. */
  #earlier = 0;

  /** @param terms the terms of the manifest in force */
  constructor(public terms: OprfTerms) {}

  /** The bound for the current period. */
  get perPeriod(): number {
    return dailyGrantBound(this.terms, this.#size, this.#need);
  }

  /** The bound for all periods together. */
  get soFar(): number {
    const ceiling = this.terms.maxDailyGain ?? Infinity;
    const gained = Math.min(this.#earlier + this.#earned, this.#periods * ceiling);
    // A bucket is full when it first gains the floor.
    const overflow = Math.min(dailyFloor(0), ceiling);
    return bucketCapacity(this.#size) + gained - overflow;
  }

  get #size(): number {
    return Math.max(this.#tableSize, this.terms.minTableSize);
  }

  get #need(): number {
    return Math.max(0, ...this.#needs.values());
  }

  get #earned(): number {
    return dailyFloor(this.#size) + tokensForNeed(this.#need);
  }

  /** Records that an honest bank has read an export that needs `need` further evaluations. */
  addExport(bank: string, tableSize: number, need: number): void {
    this.#tableSize = Math.max(this.#tableSize, tableSize);
    this.#needs.set(bank, (this.#needs.get(bank) ?? 0) + need);
  }

  /** Starts the next period. */
  nextPeriod(): void {
    // Need that is credited in a later period is rounded up again.
    this.#earlier += this.#earned + 1;
    this.#needs.clear();
    this.#periods++;
  }
}
