import { isPlainObject } from '../../data/schema/normalise-json.js';
import { MAX_CELLS } from './csv-parser.js';

/** The size limit for one record of fixed width. */
export const MAX_RECORD_BYTES = 2 ** 16;

const isPosition = (value: unknown): value is number =>
  Number.isInteger(value) && Number(value) >= 1 && Number(value) <= MAX_RECORD_BYTES;
const areTexts = (value: unknown): value is string[] =>
  Array.isArray(value) && value.every((each) => typeof each === 'string');

/** Validates the JSON of a dialect's `fixedWidth`, and returns the problem or null. */
export function fixedWidthProblem(value: unknown): string | null {
  if (value === null) return null;
  if (!isPlainObject(value)) return 'is not an object';
  const { positions, recordLength = MAX_RECORD_BYTES, signed = [], types, ebcdic = '037', ...rest } = value;
  const [unknown] = Object.keys(rest);
  if (unknown !== undefined) return `has the unknown member "${unknown}"`;
  if (!isPosition(recordLength)) return `needs a "recordLength" from 1 to ${MAX_RECORD_BYTES}`;
  const ranges = new Map(isPlainObject(positions) ? Object.entries(positions) : []);
  if (ranges.size === 0 || ranges.size > MAX_CELLS)
    return `needs the "positions" of 1 to ${MAX_CELLS} columns`;
  let width = 0;
  for (const [name, range] of ranges) {
    const [first, last] = Array.isArray(range) && range.length === 2 ? range : [];
    if (!isPosition(first) || !isPosition(last) || first > last || last > recordLength)
      return `needs the first and last byte of "${name}" within the record, such as [1, 8]`;
    width += last - first + 1;
  }
  if (width > MAX_RECORD_BYTES) return `has columns of more than ${MAX_RECORD_BYTES} bytes together`;
  if (!areTexts(signed) || !signed.every((name) => ranges.has(name)))
    return 'needs a list of its columns as "signed"';
  if (!['037', '273', '500', '1140'].includes(ebcdic as string))
    return 'needs "037", "273", "500" or "1140" as "ebcdic"';
  if (types === undefined) return null;
  const areTypes =
    isPlainObject(types) &&
    Object.keys(types).length === 3 &&
    ranges.has(types.column as string) &&
    areTexts(types.read) &&
    areTexts(types.skip);
  return areTypes ? null : 'needs { column, read: types, skip: types } as "types"';
}
