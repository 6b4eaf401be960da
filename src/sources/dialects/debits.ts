import { isPlainObject } from '../../data/schema/normalise-json.js';

/** A column of debit/credit indicators, such as `D` and `C`, or `S` and `H`. */
export interface DebitMarks {
  /** The name of the indicator column. */
  readonly column: string;
  /** The indicators that mean a debit. */
  readonly debit: readonly string[];
  /** The indicators that mean a credit. */
  readonly credit: readonly string[];
}

/**
 * The way a table marks an amount as a debit: the name of a separate column of debits, or an indicator
 * column.
 */
export type Debits = string | DebitMarks;

/** Validates the JSON of a dialect's `debits`, and returns the problem or null. */
export function debitsProblem(value: unknown): string | null {
  const isName = (name: unknown): boolean => typeof name === 'string' && name.trim() !== '';
  const areWords = (words: unknown): boolean =>
    Array.isArray(words) && words.length > 0 && words.every(isName);
  const areMarks = (marks: unknown): boolean =>
    isPlainObject(marks) &&
    Object.keys(marks).sort().join() === 'column,credit,debit' &&
    isName(marks.column) &&
    areWords(marks.debit) &&
    areWords(marks.credit);
  return isPlainObject(value) && Object.values(value).every((each) => isName(each) || areMarks(each))
    ? null
    : 'is not an object that has by a field’s name that of a column, or { column, debit: marks, credit: marks }';
}
