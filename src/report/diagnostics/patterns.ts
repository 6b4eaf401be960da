import { getOrInsert } from '../../data/maps.js';
import { compareValues } from '../../data/resolve/field-claims.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Break } from '../../protocol/model/outcome/breaks.js';
import { TRANSFORMATIONS } from './transformations.js';

/** A systematic error that explains many breaks of one bank in one field. It contains no keys or values. */
export interface BreakPattern {
  /** The name of the bank that differs. */
  readonly bank: string;
  /** The name of the field. */
  readonly field: string;
  /** The name of the matching {@link Transformation}. */
  readonly rule: string;
  /** The description of the matching {@link Transformation}. */
  readonly words: string;
  /**
   * The number of rows in which the transformation turns the agreed value into the bank's value. The count is
   * exact, not estimated from a sample.
   */
  readonly rows: number;
  /** The number of rows in which the bank is known to differ from the agreed value of this field. */
  readonly of: number;
}

/** The fewest matching rows that are reported as a pattern rather than as isolated errors. */
const MIN_ROWS = 3;

/**
 * Finds systematic errors behind breaks, sorted by the number of rows, largest first. A differing value
 * counts for the first transformation that produces it from the agreed value, and a transformation is
 * reported if it matches at least three rows. Unresolved cells are skipped, because they have no agreed
 * value.
 *
 * The function reads only the breaks, so it reveals nothing beyond them. A matching pattern does not prove
 * the cause.
 */
export function breakPatterns(schema: Schema, breaks: readonly Break[]): BreakPattern[] {
  const positions = new Map<string | null, number>(schema.fields.map(({ name }, f) => [name, f]));
  const counts = schema.fields.map(() => new Map<string, { of: number; readonly rows: number[] }>());
  for (const { field, agreed, sides } of breaks) {
    const f = positions.get(field);
    if (f === undefined || agreed === undefined) continue;
    for (const { holds, entry, banks } of sides) {
      if (holds !== 'other' || !entry) continue;
      const fitting = TRANSFORMATIONS.findIndex((each) =>
        each.explains(agreed, entry.values[f]!, schema.fields[f]!),
      );
      for (const bank of banks) {
        const count = getOrInsert(counts[f]!, bank, () => ({ of: 0, rows: TRANSFORMATIONS.map(() => 0) }));
        count.of++;
        if (fitting >= 0) count.rows[fitting]!++;
      }
    }
  }
  return schema.fields
    .flatMap(({ name: field }, f) =>
      [...counts[f]!].flatMap(([bank, { of, rows }]) =>
        TRANSFORMATIONS.map(({ name, words }, t) => ({ bank, field, rule: name, words, rows: rows[t]!, of })),
      ),
    )
    .filter(({ rows }) => rows >= MIN_ROWS)
    .sort((a, b) => b.rows - a.rows || compareValues(a.bank, b.bank));
}
