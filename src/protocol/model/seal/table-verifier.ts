// The body of `verifyTable`, which is imported on demand so that verifying a seal or a receipt does not load
// it.

import type { Manifest } from '../../../consortium/manifest/manifest.js';
import { copyBytes, joinBytes } from '../../../crypto/encoding/bytes.js';
import { decodeRecord } from '../../../data/schema/record.js';
import { isRowObject, toFieldValue } from '../../../data/schema/row.js';
import type { Schema } from '../../../data/schema/schema.js';
import type { Instant } from '../../../data/schema/schema-types.js';
import type { Value } from '../../../data/schema/value.js';
import { expectObject, isIterable, isObject, throwWrongType } from '../../../errors/argument.js';
import { ConcordatError, typeName } from '../../../errors/error.js';
import { throwReceiptError } from './receipts/receipt.js';
import type { Seal } from './seal.js';
import { readFormatLine, type TreeInput, TreeReader } from './sealed-tree.js';

/**
 * The rows that {@link verifyTable} checks, with the tree that links them to a seal. Each value must be
 * exactly as the library returns it, or as `JSON.stringify` writes that. An integer is therefore a bigint or
 * text, and never a number.
 *
 * @category Seals
 * @stable
 */
export interface TableWithTree {
  /** The rows of which every field was agreed, in any order. */
  readonly rows: Iterable<unknown> | AsyncIterable<unknown>;
  /** The rows that lack an undecided field, in any order. */
  readonly partialRows: Iterable<unknown> | AsyncIterable<unknown>;
  /**
   * The `tree` of the result, or the bytes of `tree.bin`. It has the salts without which the seal confirms no
   * row.
   */
  readonly tree: Uint8Array | AsyncIterable<Uint8Array>;
}

/**
 * The seal and its tree are valid, but the given rows are not the sealed ones. Only the first difference is
 * named.
 */
export type TableError = {
  readonly code: 'TABLE_DIFFERS';
  /**
   * - `altered`: a row differs from the sealed row of its key, or is in the wrong one of `rows` and
   *   `partialRows`.
   * - `added`: no row with this key is sealed, or the key is given twice.
   * - `missing`: a sealed row is not given.
   */
  readonly difference: 'altered' | 'added' | 'missing';
  /**
   * The key fields of that row, in the forms that JSON has. The message leaves them out, because they may be
   * sensitive.
   */
  readonly key: Readonly<Record<string, unknown>>;
  /** The property that differs, if there is one. */
  readonly field?: string;
};

type Values = readonly (Value | undefined)[];
/**
 * The values of a row in their JSON forms, by name. It is a map, because a field may have a name such as
 * `constructor`.
 */
type JsonRow = ReadonlyMap<string, unknown>;
type RowList = 'rows' | 'partialRows';

/** The size of a sealed table, as `VerifiedTable` describes it. */
interface TableSize {
  readonly rowCount: number;
  readonly partialRowCount: number;
  readonly undecidedKeyCount: number;
}

/**
 * Checks that a table has the rows of a verified seal, each once, and no others.
 * @throws `TABLE_DIFFERS`, `RESULT_NOT_SEALED`, `VERSION_UNSUPPORTED`, `ARGUMENT_WRONG_TYPE`
 * @internal
 */
export async function checkTable(manifest: Manifest, seal: Seal, table: TableWithTree): Promise<TableSize> {
  const { schema } = manifest;
  const { rows, partialRows, tree } = expectObject(table, 'table');
  if (!isStream(rows)) throwWrongType('table.rows', 'an iterable of rows');
  if (!isStream(partialRows)) throwWrongType('table.partialRows', 'an iterable of rows');
  if (tree === undefined) {
    throwWrongType(
      'table.tree',
      'a Uint8Array, or a stream of them; a copy such as { ...result } and JSON leave it out, so add tree: result.tree, or save its bytes separately',
    );
  }

  const refuse = () =>
    throwReceiptError(
      'RESULT_NOT_SEALED',
      `the tree is not that of the result of epoch ${seal.header.epoch}`,
    );
  const input = await treeInput(tree);
  if (!readFormatLine(input)) refuse();
  const reader = new TreeReader(manifest, seal, input, refuse);
  // No record is decoded before the whole tree is read, because only its end shows that the records are the
  // sealed ones.
  const stored = [...reader.rows()];

  const unseenByKey = new Map<string, Values>();
  for (const row of stored) {
    const values = 'bytes' in row ? decodeRecord(schema, row.bytes) : row.values;
    unseenByKey.set(keyText(schema, sealedRow(schema, values)), values);
  }

  for await (const row of rows) takeRow(schema, unseenByKey, givenRow(row), 'rows');
  for await (const row of partialRows) takeRow(schema, unseenByKey, givenRow(row), 'partialRows');
  const [missing] = unseenByKey.values();
  if (missing) throw tableError(schema, sealedRow(schema, missing), 'missing', 'a sealed row is missing');

  return {
    rowCount: stored.length,
    partialRowCount: reader.list.rows.filter(({ values }) => isPartial(values)).length,
    undecidedKeyCount: reader.undecidedKeys,
  };
}

const isPartial = (values: Values): boolean => values.includes(undefined);

/** Checks a given row against the sealed row of its key, and removes that from `unseenByKey`. */
function takeRow(schema: Schema, unseenByKey: Map<string, Values>, given: JsonRow, list: RowList): void {
  const key = keyText(schema, given);
  const values = unseenByKey.get(key);
  if (!values) {
    throw tableError(
      schema,
      given,
      'added',
      'the key of a row is not in the sealed table, or is given twice',
    );
  }
  unseenByKey.delete(key);

  // No text is parsed or normalised, so a row that passes cannot read as anything but the sealed one.
  const sealed = sealedRow(schema, values);
  const field = [...sealed.keys(), ...given.keys()].find((name) => given.get(name) !== sealed.get(name));
  if (field !== undefined) {
    // A name that is no field is not quoted, because it may be any text.
    const isField = schema.fields.some(({ name }) => name === field);
    const where = isField ? `in the field "${field}"` : 'by a property that is no field';
    throw tableError(
      schema,
      given,
      'altered',
      `a row differs from the sealed row of its key ${where}`,
      field,
    );
  }

  // Among the whole rows, an undecided optional field would pass for an empty one.
  const rightList = isPartial(values) ? 'partialRows' : 'rows';
  if (list !== rightList) {
    throw tableError(schema, given, 'altered', `a row of ${list} belongs in ${rightList}`);
  }
}

/**
 * Stands for an object or an invalid date. It equals no sealed value, and is safe to serialise however deep
 * the object was.
 */
const NO_VALUE = Number.NaN;

/** Returns a value as a row's JSON has it. */
function jsonForm(value: unknown): unknown {
  if (typeof value === 'bigint') return String(value);
  if (!isObject(value)) return value;
  if (typeName(value) !== 'Date') return NO_VALUE;
  // The JSON form of an invalid date is null, which would pass for an empty field.
  return (value as unknown as Instant).toJSON() ?? NO_VALUE;
}

function sealedRow({ fields }: Schema, values: Values): JsonRow {
  const row = new Map<string, unknown>();
  for (const [f, field] of fields.entries()) {
    if (values[f] !== undefined) row.set(field.name, jsonForm(toFieldValue(field, values[f])));
  }
  return row;
}

function givenRow(row: unknown): JsonRow {
  if (!isRowObject(row)) throwWrongType('a row of the table', 'an object of fields');
  // An inherited property counts too, or a partial row could show a value for its undecided field.
  const given = new Map<string, unknown>();
  for (const name in row) given.set(name, jsonForm(row[name as keyof typeof row]));
  return given;
}

const keyText = ({ key }: Schema, row: JsonRow): string => JSON.stringify(key.map((name) => row.get(name)));

function tableError(
  schema: Schema,
  row: JsonRow,
  difference: TableError['difference'],
  reason: string,
  field?: string,
): ConcordatError<TableError> {
  const key = Object.fromEntries(schema.key.map((name) => [name, row.get(name)]));
  return new ConcordatError<TableError>(
    { code: 'TABLE_DIFFERS', difference, key, ...(field !== undefined && { field }) },
    [reason, ...remediesForTypes(schema, row)].join('; '),
  );
}

/** Returns a remedy for each wrong type that a row has, as it may when it comes from a database driver. */
function remediesForTypes({ fields }: Schema, row: JsonRow): string[] {
  const remedies: string[] = [];
  if ([...row.values()].some((value) => Number.isFinite(value))) {
    remedies.push('it has a number, so pass integers as bigints or text, and decimals as text');
  }
  // The JSON form of a `Date` has a T before its time.
  const day = fields.find(({ name, type }) => type === 'date' && /^[\d+-]+T/.test(String(row.get(name))));
  if (day) remedies.push(`"${day.name}" has a Date or a time, so pass its day as text, such as 2025-06-30`);
  return remedies;
}

const isStream = (value: unknown): boolean =>
  isIterable(value) || (isObject(value) && Symbol.asyncIterator in value);

/** Collects a tree in memory. */
async function treeInput(tree: TableWithTree['tree']): Promise<TreeInput> {
  const pieces: Uint8Array[] = [];
  for await (const piece of isStream(tree) && !ArrayBuffer.isView(tree) ? tree : [tree]) {
    if (typeName(piece) !== 'Uint8Array') throwWrongType('table.tree', 'a Uint8Array, or a stream of them');
    // A stream may fill the same buffer again for its next piece.
    pieces.push(copyBytes(piece as Uint8Array));
  }

  let rest = joinBytes(pieces);
  return {
    get remaining() {
      return rest.length;
    },
    read(length) {
      const bytes = rest.subarray(0, length);
      rest = rest.subarray(length);
      return bytes;
    },
  };
}
