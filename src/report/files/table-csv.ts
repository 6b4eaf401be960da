// The texts of reconciled.csv and changes.csv. Both are streamed in key order with bounded memory, because a table
// can be larger than the heap.
import type { Schema } from '../../data/schema/schema.js';
import { formatValue, type Value } from '../../data/schema/value.js';
import { type KeyedText, sortTexts } from '../../system/external-sort.js';
import { csvCell, csvLine, neutralise } from './formats.js';
import type { CellStyle } from './result-texts.js';

export const TABLE_FILE = 'reconciled.csv';
export const CHANGES_FILE = 'changes.csv';

/** A row's values in the schema's order; `undefined` where a field is undecided. */
interface Row {
  readonly values: readonly (Value | undefined)[];
}

/** The rows that two results have for one key. A side is null if that result has none. */
interface RowChange {
  readonly before: Row | null;
  readonly after: Row | null;
}

const VERBATIM: CellStyle = { isNeutral: false };

/**
 * Generates `reconciled.csv`: a header with the schema's field names, then the rows in key order. Both an
 * undecided and an absent value are written as an empty cell; breaks.csv tells them apart.
 * @throws `OUTPUT_FAILED` if a large table cannot be sorted in the temporary folder
 */
export function* reconciledCsv(schema: Schema, rows: Iterable<Row>, style = VERBATIM): Generator<string> {
  function* keyedLines(): Generator<KeyedText> {
    let count = 0;
    for (const row of rows) {
      yield { key: sortKey(schema, row), text: lineOf(schema, row, style) };
      // An empty piece passes the sort at once, so that a node that serves the table can pause.
      if (++count % 4096 === 0) yield { key: '', text: '' };
    }
  }
  yield csvLine(schema.fields.map(({ name }) => name));
  yield* sortTexts(keyedLines());
}

/**
 * Generates `changes.csv`, which turns one `reconciled.csv` into another. It has one line for each key whose line
 * differs, in key order. The first column, `change`, says `added`, `changed` or `removed`. The other columns are those
 * of the later table or, for a removed row, of the earlier one.
 * @param changes the output of `resultChanges`
 * @throws as {@link reconciledCsv} does
 */
export function* changesCsv(
  schema: Schema,
  changes: Iterable<RowChange>,
  style = VERBATIM,
): Generator<string> {
  function* keyedLines(): Generator<KeyedText> {
    for (const { before, after } of changes) {
      const earlier = before && lineOf(schema, before, style);
      const later = after && lineOf(schema, after, style);
      if (earlier === later) continue;
      const change = before === null ? 'added' : after === null ? 'removed' : 'changed';
      yield { key: sortKey(schema, (after ?? before)!), text: `${change},${later ?? earlier}` };
    }
  }
  yield csvLine(['change', ...schema.fields.map(({ name }) => name)]);
  yield* sortTexts(keyedLines());
}

function lineOf({ fields }: Schema, { values }: Row, { isNeutral }: CellStyle): string {
  const cells = fields.map((field, f) => {
    const value = values[f] ?? null;
    // Numbers, dates and booleans never need quotes or escapes.
    if (typeof value !== 'string') return formatValue(field, value);
    return csvCell(isNeutral ? neutralise(value) : value);
  });
  return `${cells.join(',')}\n`;
}

/** Ends each part of a sort key. */
const END = '\0';

/** Returns a text that sorts as the row's key fields do under `compareValues`. No such text is a prefix of another. */
function sortKey({ keyIndexes }: Schema, { values }: Row): string {
  // Unlike `+`, `join` makes a flat string, which is smaller and compares faster.
  return [...keyIndexes.map((f) => sortableText(values[f] ?? null)), ''].join(END);
}

/**
 * Encodes a value so that the order of the texts is the order of the values of its field. An integer is its sign, its
 * length and its digits. The last two are complemented if it is negative, so that larger magnitudes come first.
 */
function sortableText(value: Value): string {
  if (value === null) return '';
  if (typeof value !== 'bigint')
    return String(value).replaceAll('\x01', '\x01\x02').replaceAll(END, '\x01\x01');
  const digits = String(value < 0n ? -value : value);
  if (value >= 0n) return `1${String.fromCharCode(32 + digits.length)}${digits}`;
  const complement = String(10n ** BigInt(digits.length) - 1n + value).padStart(digits.length, '0');
  return `0${String.fromCharCode(255 - digits.length)}${complement}`;
}
