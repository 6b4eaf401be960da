import { FIGURES, type OpenedStatistics, statisticsFields } from '../../../data/records/statistics.js';
import { scaleOf } from '../../../data/schema/field.js';
import type { Schema } from '../../../data/schema/schema.js';
import { formatDecimal } from '../../../data/schema/value.js';

/** The words with which every output qualifies totals that no proof supports. */
export const AS_DECLARED = 'as declared by the banks';

/**
 * The totals of the integer and decimal fields outside the key, as declared by the banks. They sum all banks'
 * copies, and not the agreed table, so a record that four banks hold counts four times. A Byzantine bank can
 * falsify them, as long as some data could have them.
 *
 * @category Reconciling
 * @stable
 */
export interface ColumnStatistics {
  /** A reminder that the banks' figures are not proven to match their records. */
  readonly basis: 'as declared by the banks';
  /** The names of the banks whose datasets are counted. */
  readonly banks: readonly string[];
  /** The count, sum and sum of squares of each field over all these datasets, as exact decimal texts. */
  readonly totals: Readonly<
    Record<string, { readonly count: string; readonly sum: string; readonly sumOfSquares: string }>
  >;
}

/**
 * Converts opened statistics, which are positional and in units of a field's last digit, to texts by field
 * name.
 */
export function statisticsByName(schema: Schema, opened: OpenedStatistics | null): ColumnStatistics | null {
  if (!opened) return null;
  const totals = Object.fromEntries(
    statisticsFields(schema).map((field, i) => {
      const scale = scaleOf(field);
      // The figure at offset k is the sum of the values to the power k, so it has k times the field's scale.
      const text = (k: number) => formatDecimal(opened.totals[FIGURES * i + k]!, k * scale);
      return [field.name, { count: text(0), sum: text(1), sumOfSquares: text(2) }];
    }),
  );
  return { basis: AS_DECLARED, banks: [...opened.banks], totals };
}
