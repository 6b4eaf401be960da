import type { Break } from '../outcome/breaks.js';
import { compareValues } from '../resolve/claims.js';
import type { Schema } from '../schema/schema.js';
import { TRANSFORMATIONS, type Transformation } from './transformations.js';

/** One rule behind many breaks of one bank in one field. It holds no key and no value. */
export interface BreakPattern {
  /** Name of the bank that differs. */
  readonly bank: string;
  /** Name of the field. */
  readonly field: string;
  /** Name of the transformation. */
  readonly rule: string;
  /** Its words. */
  readonly words: string;
  /** Rows in which it makes the bank's value of the agreed one; each was tested. */
  readonly rows: number;
  /** Rows in which the bank is known here to differ from the agreed value of this field. */
  readonly of: number;
}

/** Fewer rows are slips, not a rule. */
const MIN_ROWS = 3;

/**
 * The rules behind breaks, those with the most rows first. A value counts for the first transformation that makes it of the
 * agreed one, and a transformation is told from three rows on. Open cells have nothing to be tested against.
 *
 * It reads the breaks alone, so it tells a bank nothing that they do not: of another bank's records only what was opened.
 * That a rule fits is no proof of its cause.
 */
export function breakPatterns(
  schema: Schema,
  breaks: readonly Break[],
  transformations: readonly Transformation[] = TRANSFORMATIONS,
): BreakPattern[] {
  const places = new Map<string | null, number>(schema.fields.map(({ name }, f) => [name, f]));
  const counts = schema.fields.map(() => new Map<string, { of: number; readonly rows: number[] }>());
  for (const { field, agreed, sides } of breaks) {
    const f = places.get(field);
    if (f === undefined || agreed === undefined) continue;
    for (const { holds, entry, banks } of sides) {
      if (holds !== 'other' || !entry) continue;
      const fitting = transformations.findIndex((each) =>
        each.explains(agreed, entry.values[f]!, schema.fields[f]!),
      );
      for (const bank of banks) {
        const count = counts[f]!.get(bank) ?? { of: 0, rows: transformations.map(() => 0) };
        counts[f]!.set(bank, count);
        count.of++;
        if (fitting >= 0) count.rows[fitting]!++;
      }
    }
  }
  return schema.fields
    .flatMap(({ name: field }, f) =>
      [...counts[f]!].flatMap(([bank, { of, rows }]) =>
        transformations.map(({ name, words }, t) => ({ bank, field, rule: name, words, rows: rows[t]!, of })),
      ),
    )
    .filter(({ rows }) => rows >= MIN_ROWS)
    .sort((a, b) => b.rows - a.rows || compareValues(a.bank, b.bank));
}
