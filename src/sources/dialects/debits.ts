import { isPlainObject } from '../../data/schema/normalise-json.js';

/** Marks in a column beside a number that say whether it is a debit, such as `D` and `C`, or `S` and `H`. */
export interface DebitMarks {
  /** The name of the column that has them. */
  readonly column: string;
  /** Marks of a debit, as the column has them. */
  readonly debit: readonly string[];
  /** Marks of a credit. */
  readonly credit: readonly string[];
}

/** Where a bank says of a number that it is a debit: the name of a column that has the debits, or marks. */
export type Debits = string | DebitMarks;

/** What is wrong with debits by the field's name as JSON has them; null when nothing. */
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
