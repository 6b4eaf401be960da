import type { Field } from '../../data/schema/field.js';
import { quoteText, type Value, valueError } from '../../data/schema/value.js';
import type { Debits } from '../dialects/debits.js';
import type { Dialect } from '../dialects/dialect.js';
import { readCellAt } from './cell.js';
import type { SourceRow } from './source-row.js';

/** The cells that have to do with one number of a row. */
export interface DebitCells {
  readonly row: SourceRow;
  /** The place of the field's own column. */
  readonly own: number;
  /** That of the debits, or of their marks. */
  readonly other: number;
}

/**
 * A number of which the bank says elsewhere in the row that it is a debit: it is then below zero, whatever sign it is written
 * with, since some write one and some do not.
 *
 * @param at its `place` is set to the column that the value, or the fault, is in
 * @throws {@link ValueError}
 */
export function readDebit(
  field: Field,
  debits: Debits,
  { row, own, other }: DebitCells,
  dialect: Dialect,
  at: { place: number },
): Value {
  const { cells } = row;
  const read = (place: number): bigint | null => {
    at.place = place;
    return readCellAt(field, row, place, dialect) as bigint | null;
  };
  for (const place of [own, other]) if (row.faults?.has(place)) return read(place);
  if (typeof debits !== 'string') {
    const value = read(own);
    const mark = cells[other]!.trim();
    if (value === null || debits.credit.includes(mark)) return value;
    if (debits.debit.includes(mark)) return belowZero(value);
    at.place = other;
    return valueError(field.name, `${quoteText(mark)} is declared neither a mark of debits nor of credits`);
  }
  if (cells[other]!.trim() === '') return read(own);
  if (cells[own]!.trim() === '') return belowZero(read(other));
  // One of them may be a zero that stands for nothing.
  const credit = read(own);
  const debit = read(other);
  if (credit && debit) valueError(field.name, 'has a number here and in the column of credits');
  if (debit) return belowZero(debit);
  at.place = own;
  return credit;
}

const belowZero = (value: bigint | null): bigint | null => (value !== null && value > 0n ? -value : value);
