import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import type { OutcomeRow } from '../../data/outcome/outcome.js';

/** Decided values by key digest (hex). */
export type DecidedRows = ReadonlyMap<string, OutcomeRow['values']>;

const known = new WeakMap<readonly OutcomeRow[], DecidedRows>();

/** The rows of a result by key digest, made once for each list of them. */
export function decidedIn(rows: readonly OutcomeRow[]): DecidedRows {
  const decided = known.get(rows) ?? new Map(rows.map((row) => [toHex(row.keyDigest), row.values]));
  known.set(rows, decided);
  return decided;
}

/** Whether two results decide the same keys in the same way, in the same order. */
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
 * The results of an epoch's banks, as far as they differ. Honest banks come to one, and what is wrong with it need not be
 * found once for each of them.
 */
export class DistinctRows {
  readonly #lists: (readonly OutcomeRow[])[] = [];
  readonly #faults = [new Map<unknown, readonly string[]>(), new Map<unknown, readonly string[]>()] as const;

  /** The first list with the same rows as these, perhaps themselves. */
  canonical(rows: readonly OutcomeRow[]): readonly OutcomeRow[] {
    const alike = this.#lists.find((list) => areEqual(list, rows));
    if (!alike) this.#lists.push(rows);
    return alike ?? rows;
  }

  /**
   * What `judge` finds wrong with rows that {@link canonical} gave, found once.
   * @param opened whether all versions were open to the bank: then more is asked of its result
   */
  checkOnce(rows: readonly OutcomeRow[], opened: boolean, check: () => readonly string[]): readonly string[] {
    const faults = this.#faults[opened ? 1 : 0].get(rows) ?? check();
    this.#faults[opened ? 1 : 0].set(rows, faults);
    return faults;
  }
}
