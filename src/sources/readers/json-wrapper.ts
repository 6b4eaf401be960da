// Finds the records of a JSON file that wraps them in an object, as the answer of an API does.
import type { JSONPath, JSONVisitor } from 'jsonc-parser';
import { unlessRefused } from '../../errors/error.js';
import { loadParser } from '../../system/json-position.js';
import { PLAIN_DIALECT } from '../dialects/define-dialect.js';
import { countNamed, expectedHeader } from '../layout/header-row.js';
import type { SourceOptions } from '../source.js';
import { type SourceBytes, textStart } from '../source-file.js';
import {
  type JsonObjects,
  MAX_DEPTH,
  MAX_NAME_LENGTH,
  MAX_OBJECT_BYTES,
  refuseJson,
} from './json-objects.js';
import { suggestsOtherPages } from './json-paging.js';

/** The parser's error for a text after the first value. */
const END_OF_FILE_EXPECTED = 9;

const textAt = (file: SourceBytes, offset: number): string =>
  file.read(offset, Math.min(file.size, offset + MAX_OBJECT_BYTES)).toString();

/**
 * Returns the name of the first array of objects in a file that is one object. Returns null if there is none,
 * or if that object has the expected columns itself, and so is a record.
 */
export function wrappedArray(file: SourceBytes, options: SourceOptions): string | null {
  const head = textAt(file, textStart(file));
  const outline = /^\s*\{/.test(head) ? unlessRefused(() => outlineOf(file, head, '')) : null;
  if (!outline || outline.errors.has(END_OF_FILE_EXPECTED)) return null;
  const expected = expectedHeader(options.dialect ?? PLAIN_DIALECT, options.schema, options.columnNames);
  const named = countNamed({ line: 1, cells: [...outline.values.keys()] }, expected);
  const isRecord = options.schema ? named === expected.columns.length : named > 0;
  return isRecord ? null : (outline.tables[0] ?? null);
}

/** Refuses an array that no dialect names, if its wrapper has another, or says that it is only one page. */
export function expectWholeTable(
  file: SourceBytes,
  { tables, values }: Outline,
  array: string,
  rows: number,
): void {
  if (tables.length > 0) {
    const names = `"${array}" and "${tables[0]}"`;
    refuseJson(file, 1, `${names} may each hold the records: name their "array" in a dialect`);
  }
  for (const [name, value] of values) {
    if (!suggestsOtherPages(name, value, array, rows)) continue;
    const remedy = `export all its rows or, if this is all, declare "array": "${array}" in a dialect`;
    refuseJson(file, 1, `"${name}" suggests that the file has only a part of the table: ${remedy}`);
  }
}

/** The members of an object that wraps the records, by their dotted names. */
export interface Outline {
  /** The offsets of the arrays with the name that is sought. */
  readonly offsets: number[];
  /** The members beside the way to those arrays. */
  readonly beside: string[];
  /** The arrays that begin with an object, and the single values with numbers as texts, outside any array. */
  readonly tables: string[];
  readonly values: Map<string, unknown>;
  /** The codes of the parser's errors. */
  readonly errors: Set<number>;
}

function outlineOf(file: SourceBytes, text: string, name: string): Outline {
  const outline: Outline = { offsets: [], beside: [], tables: [], values: new Map(), errors: new Set() };
  const { offsets, beside, tables, values, errors } = outline;
  // Lengths are compared first, because joining a very long name for each of its many values would take
  // minutes.
  const isOnTheWay = (path: JSONPath): boolean =>
    path.every((part) => String(part).length <= name.length) &&
    `${name}.`.startsWith(path.map((part) => `${part}.`).join(''));
  const isMember = (path: JSONPath): boolean =>
    path.every((part) => typeof part === 'string') &&
    path.reduce((length, part) => length + part.length, 0) <= MAX_NAME_LENGTH;
  const onValue = (path: JSONPath, value?: unknown): void => {
    if (value !== undefined && isMember(path)) values.set(path.join('.'), value);
    if (isOnTheWay(path.slice(0, -1)) && !isOnTheWay(path)) beside.push(path.join('.'));
  };
  const onBegin = (offset: number, _length: number, line: number, _column: number, path: () => JSONPath) => {
    // The parser is recursive.
    if (path().length > 2 * MAX_DEPTH) refuseJson(file, line + 1, 'it is nested too deeply');
    if (text[offset] === '[' && isOnTheWay(path()) && path().join('.') === name) offsets.push(offset);
    const parent = path().slice(0, -1);
    if (text[offset] === '{' && path().at(-1) === 0 && isMember(parent)) tables.push(parent.join('.'));
    onValue(path());
  };
  const visitor: JSONVisitor = {
    onObjectBegin: onBegin,
    onArrayBegin: onBegin,
    // A number keeps its digits, because 1500.00 is no count.
    onLiteralValue: (value, offset, length, _line, _column, path) =>
      onValue(path(), typeof value === 'number' ? text.slice(offset, offset + length) : value),
    onError: (code) => errors.add(code),
  };
  loadParser().visit(text, visitor, { disallowComments: true });
  return outline;
}

/**
 * Reads the objects of the whole file, or of the array with a dotted name.
 * @param onWrapper receives the rest of the object around that array, which may say that more pages follow
 */
export function* readObjects(
  file: SourceBytes,
  objects: JsonObjects,
  array: string | null,
  onWrapper?: (wrapper: Outline) => void,
): Generator<void> {
  const start = textStart(file);
  if (array === null) return void (yield* objects.read(start, 1, false));
  const head = textAt(file, start);
  const [offset] = outlineOf(file, head, array).offsets;
  if (offset === undefined) {
    refuseJson(file, 1, `no array "${array}" begins in the first MiB: correct "array"`);
  }
  const before = head.slice(0, offset);
  const end = yield* objects.read(start + Buffer.byteLength(before), before.split('\n').length, true);
  // A second page or a second such array would otherwise be lost.
  const wrapper = outlineOf(file, `${before}[]${textAt(file, end)}`, array);
  if (wrapper.errors.size > 0 || wrapper.offsets.length > 1 || file.size - end > MAX_OBJECT_BYTES) {
    refuseJson(
      file,
      1,
      `the rest is not one complete object of up to 1 MiB with one "${array}", so the file may be cut short or joined to another: export it again`,
    );
  }
  onWrapper?.(wrapper);
}
