/**
 * Writes and reads the file from which `openBank` returns an epoch's breaks and explanations. `breaks.csv` and
 * `explain.jsonl` are written for people, and do not keep the types of values. The first line is a header, and
 * each further line is the JSON form of one break or explanation.
 */

import { contestedRows, type Outcome } from '../../data/outcome/outcome.js';
import {
  type Break,
  type Explanation,
  type ReconciledTable,
  reconciledTable,
} from '../../data/outcome/reconciled-table.js';
import { hasSensitive } from '../../data/schema/redaction.js';
import { withJsonForm } from '../../data/schema/row.js';
import type { Schema } from '../../data/schema/schema.js';
import { inputError } from '../../system/errors.js';
import { readInput } from '../../system/input.js';

/** The name of the file in an epoch's folder. It is never served over HTTP. */
export const DIFFERENCES_FILE = 'differences.jsonl';

const FORMAT = 'concordat-differences';

type Differences = Pick<ReconciledTable, 'breaks' | 'explanations'>;
type JsonObject = Record<string, unknown>;

/**
 * Generates the lines of the file.
 * @param isUnmasked whether to keep the values of sensitive fields
 */
export function* differencesJsonl(schema: Schema, outcome: Outcome, isUnmasked: boolean): Generator<string> {
  // Only the rows that a difference refers to are converted, because the table may have millions.
  const table = reconciledTable(schema, outcome, contestedRows(outcome));
  const isRedacted = hasSensitive(schema) && !isUnmasked;
  const { breaks, explanations } = isRedacted ? redact(schema, table) : table;
  const counts = { breaks: breaks.length, explanations: explanations.length };
  yield `${JSON.stringify({ format: FORMAT, version: 1, isRedacted, ...counts })}\n`;
  for (const list of [breaks, explanations]) for (const each of list) yield `${JSON.stringify(each)}\n`;
}

/** Leaves out every value, record and key that contains a sensitive field. */
function redact(schema: Schema, { breaks, explanations }: Differences): Differences {
  const isSensitive = (field: string): boolean =>
    schema.fields.some(({ name, sensitive }) => name === field && sensitive);
  const hidesKeys = schema.key.some(isSensitive);
  // An id is a hash of the key, against which guesses could be tested, so it is replaced by a number.
  const numbers = new Map([...new Set(breaks.map(({ id }) => id))].map((id, i) => [id, `#${i + 1}`]));
  const redactBreak = ({ agreed, sides, ...each }: Break): Break => {
    const hidesValues = each.field === null || isSensitive(each.field);
    return withJsonForm({
      ...each,
      ...(hidesKeys && { key: null, id: numbers.get(each.id)! }),
      // An exception from a custom rule may quote any value that the rule was given.
      reason: each.reason.replace(/ failed: .*/s, ' failed'),
      ...(!hidesValues && agreed !== undefined && { agreed }),
      sides: hidesValues ? sides.map(({ banks, holds }) => ({ banks, holds })) : sides,
    }) as Break;
  };
  return {
    breaks: breaks.map(redactBreak),
    explanations: explanations.filter(({ field }) => !hidesKeys && !isSensitive(field)),
  };
}

/**
 * Reads the file. The seal does not cover it, so only its form is checked.
 * @throws `INPUT_UNREADABLE`
 */
export function readDifferences(
  schema: Schema,
  file: string,
): Differences & { readonly isRedacted: boolean } {
  const bytes = readInput(file);
  try {
    const [header, ...lines] = parseLines(bytes);
    const { format, version, isRedacted, breaks, explanations } = header as JsonObject;
    if (format !== FORMAT || version !== 1 || typeof breaks !== 'number') throw new Error('unknown header');
    if (lines.length - breaks !== explanations) throw new Error('lines are missing');
    const revive = reviverOf(schema);
    return {
      isRedacted: isRedacted === true,
      breaks: lines.slice(0, breaks).map(revive) as unknown as Break[],
      explanations: lines.slice(breaks).map(revive) as unknown as Explanation[],
    };
  } catch (cause) {
    return inputError(file, 'it is truncated or damaged', {}, { cause });
  }
}

/** Parses line by line, because the file can exceed the maximum length of a string. */
function* parseLines(bytes: Uint8Array): Generator<JsonObject> {
  const decoder = new TextDecoder();
  for (let start = 0, end = bytes.indexOf(10); end >= 0; start = end + 1, end = bytes.indexOf(10, start))
    yield JSON.parse(decoder.decode(bytes.subarray(start, end)));
}

/** Returns the function that restores the bigints and dates in the JSON form of a break or an explanation. */
function reviverOf({ fields }: Schema): (line: JsonObject) => JsonObject {
  const types = new Map(fields.map(({ name, type }) => [name, type]));
  /** Restores a value of the named field or, if the name is null, a row. */
  const revive = (field: string | null, json: unknown): unknown => {
    if (json === null) return null;
    if (field === null) {
      const members = Object.entries(json as JsonObject).map(([name, value]) => [name, revive(name, value)]);
      return withJsonForm(Object.fromEntries(members));
    }
    if (types.get(field) === 'integer') return BigInt(json as string);
    return types.get(field) === 'timestamp' ? new Date(json as string) : json;
  };
  const reviveValues = (field: string | null, holder: JsonObject): JsonObject => {
    for (const name of ['agreed', 'value']) if (name in holder) holder[name] = revive(field, holder[name]);
    return withJsonForm(holder);
  };
  return (line) => {
    const field = line.field as string | null;
    line.key = revive(null, line.key);
    for (const side of (line.sides ?? []) as JsonObject[]) reviveValues(field, side);
    return reviveValues(field, line);
  };
}
