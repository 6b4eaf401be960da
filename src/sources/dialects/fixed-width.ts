import * as v from 'valibot';
import { isPlainObject } from '../../data/schema/normalise-json.js';
import { MAX_CELLS } from './csv-parser.js';

/** The size limit for one record of fixed width. */
export const MAX_RECORD_BYTES = 2 ** 16;
/** The size limit for a packed or binary number. COBOL has at most 38 digits. */
const MAX_NUMBER_BYTES = 20;

const position = v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(MAX_RECORD_BYTES));
const range = v.strictTuple([position, position]);
const texts = v.array(v.string());
const column = v.optional(v.string());
const layout = v.strictObject({
  // Unlike `v.record`, this also checks a column that is named `constructor`.
  positions: v.custom<Record<string, [number, number]>>(
    (value) => isPlainObject(value) && Object.values(value).every((each) => v.is(range, each)),
    'each column needs its first and last byte, such as [1, 8]',
  ),
  recordLength: v.optional(position),
  signed: v.optional(texts, []),
  packed: v.optional(texts, []),
  binary: v.optional(texts, []),
  types: v.optional(v.strictObject({ column: v.string(), read: texts, skip: texts })),
  header: v.optional(v.strictObject({ type: v.string(), columns: texts })),
  trailer: v.optional(
    v.strictObject({
      type: v.string(),
      count: column,
      counted: v.optional(texts),
      total: column,
      of: column,
    }),
  ),
  ebcdic: v.optional(v.picklist(['037', '273', '500', '1140'])),
});

/** Validates the JSON of a dialect's `fixedWidth`, and returns the problem or null. */
export function fixedWidthProblem(value: unknown): string | null {
  if (value === null) return null;
  const { success, output, issues } = v.safeParse(layout, value);
  if (!success) return `is invalid at "${v.getDotPath(issues[0]) ?? ''}": ${issues[0].message}`;
  const { positions, recordLength, signed, packed, binary, types, header, trailer } = output;
  const names = Object.keys(positions);
  if (names.length === 0 || names.length > MAX_CELLS) {
    return `needs the "positions" of 1 to ${MAX_CELLS} columns`;
  }
  const numbers = [...packed, ...binary];
  let width = 0;
  for (const [name, [first, last]] of Object.entries(positions)) {
    if (first > last || last > (recordLength ?? last)) {
      return `needs the first and last byte of "${name}" within the record, such as [1, 8]`;
    }
    if (numbers.includes(name) && last - first >= MAX_NUMBER_BYTES) {
      return `has more than ${MAX_NUMBER_BYTES} bytes in the number "${name}"`;
    }
    width += last - first + 1;
  }
  if (width > MAX_RECORD_BYTES) return `has columns of more than ${MAX_RECORD_BYTES} bytes together`;
  const { count, total, of } = trailer ?? {};
  const named = [...signed, ...numbers, types?.column, ...(header?.columns ?? []), count, total, of];
  const unknown = named.find((name) => name !== undefined && !names.includes(name));
  if (unknown !== undefined) return `names "${unknown}", which is not among its "positions"`;
  if (numbers.length > 0 && !recordLength) {
    return 'needs "recordLength", since numbers may look like line ends';
  }
  if (!total !== !of) return 'needs both "total" and "of" in its "trailer"';
  for (const { type } of [header ?? [], trailer ?? []].flat()) {
    if (!types || types.read.includes(type)) return `needs "types" that do not "read" the type "${type}"`;
  }
  return null;
}
