import type { Field } from '../../data/schema/field.js';
import { abs } from '../../data/schema/integer.js';
import { checkValue, quoteCell, throwValueError, type Value } from '../../data/schema/value.js';
import { unlessRefused } from '../../errors/error.js';
import type { Debits, Dialect } from '../dialects/dialect.js';
import { directionSuffix } from '../dialects/plain-number.js';
import type { Notice } from '../notice.js';
import type { SourceRow } from '../source-row.js';
import { throwTableError } from '../table-error.js';
import { readCellAt } from './cell.js';

type Side = 'debit' | 'credit';

/** The index of the column that is being read, and that holds the value or the error. */
type Cursor = { place: number };

/**
 * Reads the amounts of one field whose sign is not simply the written one, because the dialect lists the
 * field under `debits` or `negate`.
 *
 * Some banks write ordinary debits with a minus, and others use the minus for refunds. If the dialect does
 * not say which, all debits must have the same sign and no credit may have a minus.
 */
export class SignedAmount {
  /** The field without its constraints, which apply to the result and not to a cell. */
  readonly #written: Field;
  readonly #debits: Debits | null;
  readonly #isNegated: boolean;
  /** The first line with each kind of amount, recorded only if the dialect does not declare `minus`. */
  #firstLines: { plainDebit?: number; minusDebit?: number; minusCredit?: number } = {};

  /** @param other the index of the debit column or the indicator column, or −1 */
  constructor(
    private readonly field: Field,
    private readonly dialect: Dialect,
    private readonly other: number,
  ) {
    const { min: _min, max: _max, ...unbounded } = field as Extract<Field, { type: 'integer' | 'decimal' }>;
    this.#written = { ...unbounded, optional: true };
    this.#debits = other < 0 ? null : dialect.debits[field.name]!;
    this.#isNegated = dialect.negate.includes(field.name);
  }

  /**
   * Parses the amount of a row.
   * @param at starts at the field's own column
   * @throws {@link ValueError}
   */
  read(row: SourceRow, at: Cursor): Value {
    const own = at.place;
    const amount = this.#amount(row, at);
    // Without an amount, the field itself decides whether its cell may be empty.
    if (amount === null) return this.#cell(row, own, at, this.field);
    const value = this.#isNegated ? -amount : amount;
    checkValue(this.field, value);
    return value;
  }

  /**
   * Notes whether a row that `where` excludes has a debit without a minus. Otherwise a refund would pass for
   * an ordinary debit whenever the selection, such as one day, has no other debit.
   */
  observeExcluded(row: SourceRow, at: Cursor): void {
    if (this.#debits === null || this.dialect.minus !== null || this.#firstLines.plainDebit !== undefined) {
      return;
    }
    const ofSelection = { ...this.#firstLines };
    unlessRefused(() => this.#amount(row, at));
    if (this.#firstLines.plainDebit === undefined) this.#firstLines = ofSelection;
  }

  /**
   * Refuses the table if the signs that were read have no certain meaning. Skipping rows would not help,
   * because nothing shows which of them are the refunds.
   * @throws `CSV_SIGNS_MIXED`
   */
  expectClearSigns(file: string): void {
    const { plainDebit, minusDebit, minusCredit } = this.#firstLines;
    const refuse = (line: number, reason: string): never =>
      throwTableError({ code: 'CSV_SIGNS_MIXED', file, line, field: this.field.name, reason });
    if (plainDebit !== undefined && minusDebit !== undefined) {
      refuse(
        minusDebit,
        `this debit is written as a negative number, and the one in line ${plainDebit} is not`,
      );
    }
    if (minusCredit !== undefined) refuse(minusCredit, 'this credit is written as a negative number');
  }

  /** A notice if all debits have a minus, because a table whose only debits are refunds looks the same. */
  get notices(): Notice[] {
    const line = this.#firstLines.minusDebit;
    return line === undefined ? [] : [{ kind: 'negative-debits', field: this.field.name, line }];
  }

  #amount(row: SourceRow, at: Cursor): bigint | null {
    const own = at.place;
    const debits = this.#debits;
    const amount = this.#cell(row, own, at);
    if (debits === null) return amount;
    if (typeof debits === 'string') {
      const debit = this.#cell(row, this.other, at);
      if (amount && debit) throwValueError(this.field.name, 'has a number here and in the column of credits');
      if (debit || amount === null) return this.#signed(debit, 'debit', row, at);
      at.place = own;
      return this.#signed(amount, 'credit', row, at);
    }
    if (row.cellErrors?.has(this.other)) return this.#cell(row, this.other, at);
    const mark = row.cells[this.other]!.trim();
    if (amount === null || debits.credit.includes(mark)) return this.#signed(amount, 'credit', row, at);
    if (debits.debit.includes(mark)) return this.#signed(amount, 'debit', row, at);
    at.place = this.other;
    return throwValueError(
      this.field.name,
      `${quoteCell(this.field, mark)} is declared neither a mark of debits nor of credits`,
    );
  }

  #cell(row: SourceRow, place: number, at: Cursor, field = this.#written): bigint | null {
    at.place = place;
    return readCellAt(field, row, place, this.dialect) as bigint | null;
  }

  /** Gives a written amount the sign that makes an ordinary debit negative. */
  #signed(written: bigint | null, side: Side, row: SourceRow, at: Cursor): bigint | null {
    if (!written) return written;
    const magnitude = abs(written);
    const isReversal = this.#isReversal(written < 0n, side, row.cells[at.place]!, row.line);
    return (side === 'debit') === isReversal ? magnitude : -magnitude;
  }

  #isReversal(hasMinus: boolean, side: Side, text: string, line: number): boolean {
    const { minus } = this.dialect;
    if (minus === 'ignored') return false;
    const suffix = directionSuffix(text);
    if (suffix !== null) {
      const isOpposite = (suffix === 'DR') !== (side === 'debit');
      if (isOpposite && minus === null) {
        throwValueError(
          this.field.name,
          `${quoteCell(this.field, text)} is among the ${side}s; in a dialect, "minus": "reversal" reads it as the reversal of one`,
        );
      }
      return isOpposite;
    }
    if (minus !== null) return hasMinus !== (minus === side);
    if (side === 'debit') this.#firstLines[hasMinus ? 'minusDebit' : 'plainDebit'] ??= line;
    else if (hasMinus) this.#firstLines.minusCredit ??= line;
    return false;
  }
}
