import type { Schema } from '../data/schema/schema.js';
import { formatValue, type Value } from '../data/schema/value.js';
import type { BadRow } from '../sources/table/table-error.js';
import { compareKeyText } from './breaks-csv.js';
import { csvLine, neutralise } from './csv-text.js';
import type { ReconcileOutcome } from './model/dry-run-report.js';

type Row = Pick<ReconcileOutcome['rows'][number], 'values'>;
type Explanation = ReconcileOutcome['explanations'][number];

/**
 * `reconciled.csv`: a header of the schema's field names, then the rows in order of their key's values. A field without
 * a decided value is empty, as is one that is absent: breaks.csv tells them apart.
 */
export function* reconciledCsv(
  schema: Schema,
  rows: readonly Row[],
  style: CellStyle = { isNeutral: false },
): Generator<string> {
  yield csvLine(schema.fields.map(({ name }) => name));
  for (const { values } of [...rows].sort((a, b) => compareKeys(schema, a, b)))
    yield lineOf(
      schema.fields.map((field, f) => formatValue(field, values[f] ?? null)),
      style,
    );
}

/** How cells are written that a spreadsheet would take for formulas. */
export interface CellStyle {
  /** Whether they are made harmless, see {@link neutralise}. */
  readonly isNeutral: boolean;
}

const lineOf = (cells: readonly string[], { isNeutral }: CellStyle): string =>
  csvLine(isNeutral ? cells.map(neutralise) : cells);

/** `rejects.csv`: rows that were left out, file by file, in the order of each; a line for each cell at fault. */
export function* rejectsCsv(
  rows: readonly BadRow[],
  style: CellStyle = { isNeutral: true },
): Generator<string> {
  yield csvLine(['file', 'line', 'column', 'cell', 'reason']);
  for (const { file, line, more, ...first } of rows)
    for (const { column, cell, reason } of [first, ...more])
      yield lineOf([file, String(line), column ?? '', cell ?? '', reason], style);
}

/** `explain.jsonl`: one JSON object a line, by key and in the schema's order of fields; values as reconciled.csv has them. */
export function* explainJsonl(schema: Schema, explanations: readonly Explanation[]): Generator<string> {
  const sorted = sortedExplanations(schema, explanations);
  for (const { key, field, value, rule, supporters, dissenters, margin, class: keyClass, hidden } of sorted) {
    const declared = schema.fields.find(({ name }) => name === field);
    const shown = declared && typeof value === 'bigint' ? formatValue(declared, value) : value;
    yield `${JSON.stringify({ key, field, value: shown, rule, supporters, dissenters, margin, class: keyClass, ...(hidden && hidden.length > 0 && { hidden }) })}\n`;
  }
}

/** One field of a disputed key on which its holders differed, and how it was decided. */
export interface ContestedField {
  readonly key: string;
  readonly field: string;
  /** As reconciled.csv has it. */
  readonly value: string;
  readonly rule: string;
  readonly supporters: readonly string[];
  readonly dissenters: readonly string[];
  readonly margin: number;
}

/** The contested fields of the disputed keys that were decided, in the order of explain.jsonl. */
export function contestedFields(schema: Schema, explanations: readonly Explanation[]): ContestedField[] {
  return sortedExplanations(schema, explanations).flatMap((each) => {
    const { key, field, value, rule, supporters, dissenters, margin } = each;
    if (each.class !== 'disputed' || dissenters.length === 0) return [];
    const declared = schema.fields.find(({ name }) => name === field)!;
    return [{ key, field, value: formatValue(declared, value), rule, supporters, dissenters, margin }];
  });
}

function sortedExplanations(schema: Schema, explanations: readonly Explanation[]): Explanation[] {
  const place = new Map(schema.fields.map(({ name }, f) => [name, f]));
  return [...explanations].sort(
    (a, b) => compareKeyText(a.key, b.key) || (place.get(a.field) ?? 0) - (place.get(b.field) ?? 0),
  );
}

/** A JSON document as a file, indented. */
export function jsonText(document: unknown): string {
  return `${JSON.stringify(document, null, 2)}\n`;
}

/** The order of reconciled.csv. */
export function compareKeys(schema: Schema, a: Row, b: Row): number {
  for (const f of schema.keyIndexes) {
    const order = compareValues(a.values[f] ?? null, b.values[f] ?? null);
    if (order !== 0) return order;
  }
  return 0;
}

/** Numbers by size, text by UTF-16 units, which is the same everywhere; the values are of one field. */
function compareValues(a: Value, b: Value): number {
  if (typeof a === 'bigint' && typeof b === 'bigint') return a < b ? -1 : a > b ? 1 : 0;
  return compareText(String(a), String(b));
}

function compareText(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
