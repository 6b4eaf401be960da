/**
 * Applies a dialect's `where` before there is a schema. Each condition takes its type from the values that it
 * names.
 */

import { parseSchema } from '../../data/definition/schema-json.js';
import type { Field } from '../../data/schema/field.js';
import { columnKey } from '../../data/schema/normalise.js';
import { parseValue } from '../../data/schema/value.js';
import { unlessRefused } from '../../errors/error.js';
import { parseCondition } from '../dialects/condition.js';
import type { Dialect } from '../dialects/dialect.js';
import type { SourceRow } from '../source-row.js';
import { readCellAt } from '../table/cell.js';
import { excludesShortRow, meets } from '../table/row-filter.js';
import type { SampledTable } from './column.js';

/** A field of each type that a condition can have, in the order in which they are tried. */
const { fields: TYPES } = parseSchema({
  name: 'conditions',
  version: 1,
  absence: 'vote',
  key: ['text'],
  fields: {
    day: { type: 'date', optional: true },
    time: { type: 'timestamp', optional: true },
    number: { type: 'decimal', scale: 18, optional: true },
    flag: { type: 'boolean', optional: true },
    text: { type: 'string' },
  },
});

/**
 * Returns a function that says whether a row meets a condition. It returns null if only the schema can tell.
 */
export function conditionTest(
  condition: string,
  { columns, fields }: SampledTable,
  dialect: Dialect,
): (row: SourceRow) => boolean | null {
  const parsed = parseCondition(condition)!;
  const { name, operator, values } = parsed;
  const named = fields.indexOf(name);
  const column = named >= 0 ? named : columns.findIndex((header) => columnKey(header) === columnKey(name));
  const parsedAs = (type: Field) => unlessRefused(() => values.map((text) => parseValue(type, text)));
  if (column < 0 || condition.includes('{asOf}')) return () => null;
  const field = { ...(TYPES.find(parsedAs) ?? TYPES.at(-1)!), name: fields[column]! };
  const wanted = parsedAs(field) ?? values;
  return (row) => {
    if (row.cells.length < columns.length) return !excludesShortRow(parsed, column, row);
    if (row.cells.length > columns.length) return true;
    const text = row.cells[column]!.trim();
    const trimmed = { ...row, cells: row.cells.with(column, text) };
    const holds = unlessRefused(() => meets(readCellAt(field, trimmed, column, dialect), operator, wanted));
    // The format of a date may still have to be inferred. Any other cell that does not parse is a text.
    const needsSchema = /[<>]/.test(operator) || (values[0] !== '' && field.type === 'date');
    return holds ?? (needsSchema ? null : meets(text, operator, values));
  };
}
