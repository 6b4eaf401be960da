import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import type { OutcomeRow } from '../../data/outcome/outcome.js';

/** The decided values, by key digest (hex). */
export type DecidedRows = ReadonlyMap<string, OutcomeRow['values']>;

const known = new WeakMap<readonly OutcomeRow[], DecidedRows>();

/** Indexes the rows of a result by key digest. The index is cached for each list. */
export function decidedIn(rows: readonly OutcomeRow[]): DecidedRows {
  const decided = known.get(rows) ?? new Map(rows.map((row) => [toHex(row.keyDigest), row.values]));
  known.set(rows, decided);
  return decided;
}

/** Returns whether two results have the same rows in the same order. */
const areEqual = (a: readonly OutcomeRow[], b: readonly OutcomeRow[]): boolean =>
  a.length === b.length &&
  a.every(({ keyDigest, values }, i) => {
    const other = b[i]!;
    if (keyDigest !== other.keyDigest && !equalBytes(keyDigest, other.keyDigest)) return false;
    return (
      values === other.values ||
      (values.length === other.values.length && values.every((value, f) => value === other.values[f]))
    );
  });

/**
 * Deduplicates the results of an epoch's banks. Honest banks normally have the same result, which then needs
 * to be checked only once.
 */
export class DistinctRows {
  readonly #lists: (readonly OutcomeRow[])[] = [];
  readonly #faults = [new Map<unknown, readonly string[]>(), new Map<unknown, readonly string[]>()] as const;

  /** Returns the first list seen with the same rows, which may be `rows` itself. */
  canonical(rows: readonly OutcomeRow[]): readonly OutcomeRow[] {
    const alike = this.#lists.find((list) => areEqual(list, rows));
    if (!alike) this.#lists.push(rows);
    return alike ?? rows;
  }

  /**
   * Returns the cached result of `check` for a list returned by {@link canonical}.
   * @param opened whether all versions were opened to the bank, which makes the check stricter
   */
  checkOnce(rows: readonly OutcomeRow[], opened: boolean, check: () => readonly string[]): readonly string[] {
    const faults = this.#faults[opened ? 1 : 0].get(rows) ?? check();
    this.#faults[opened ? 1 : 0].set(rows, faults);
    return faults;
  }
}
