import type { Field } from '../../data/schema/field.js';
import { quoteText, type Value, valueError } from '../../data/schema/value.js';
import type { Debits } from '../dialects/debits.js';
import type { Dialect } from '../dialects/dialect.js';
import { readCellAt } from './cell.js';
import type { SourceRow } from './source-row.js';

/** The two cells that make up one signed amount. */
export interface DebitCells {
  readonly row: SourceRow;
  /** The index of the field's own column. */
  readonly own: number;
  /** The index of the debit column or the indicator column. */
  readonly other: number;
}

/**
 * Parses an amount that another column may mark as a debit. A debit becomes negative whatever sign it is
 * written with, because some banks write a sign and others do not.
 *
 * @param at receives the index of the column that holds the value or the error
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
  // Both cells are filled, so one of them must be a zero placeholder.
  const credit = read(own);
  const debit = read(other);
  if (credit && debit) valueError(field.name, 'has a number here and in the column of credits');
  if (debit) return belowZero(debit);
  at.place = own;
  return credit;
}

const belowZero = (value: bigint | null): bigint | null => (value !== null && value > 0n ? -value : value);
