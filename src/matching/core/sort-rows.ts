/**
 * Sorts rows by some of their fields.
 *
 * A comparison sort follows pointers to two rows and their values for each comparison, and on large books spends
 * its time waiting for memory. This is a most-significant-digit radix sort instead. It reads the rows once, in
 * order, and turns each value into one or a few numbers, its digits. It sorts by the first digit, and goes on only
 * with the rows that tie. Nothing is hashed, because a counterparty could choose values whose hashes collide.
 */

import { compareValues } from '../../data/resolve/field-claims.js';
import { numberOf } from '../../data/schema/integer.js';
import type { Value } from '../../data/schema/value.js';
import type { SharedRow } from './types.js';

/** The characters of a text that one digit holds. 130^7 is below 2^52. */
const CHARACTERS_PER_DIGIT = 7;
/** The mark of a character beyond ASCII, whose order a digit cannot hold. */
const NOT_ASCII = 129;
/** The most digits of one text. Texts that agree in all of them are compared. */
const MAX_DIGITS = 4;
/** The most distinct digits that are sorted by counting. */
const MAX_COUNTED = 32;
/** The number of rows from which the usual length of a text is estimated. */
const SAMPLE_ROWS = 32;

/** One of the digits of a row: a number that never falls as the field's value rises, if the digits before are equal. */
interface Column {
  readonly field: number;
  /** The first character that the digit holds, if the value is a text. */
  readonly offset: number;
  /** Whether this is the field's last digit. */
  readonly isLast: boolean;
}

/** Gives each field enough digits for most of its values. The choice affects only the speed. */
function columnsOf(rows: readonly SharedRow[], fields: readonly number[]): Column[] {
  const columns: Column[] = [];
  const stride = Math.ceil(rows.length / SAMPLE_ROWS);
  for (const field of fields) {
    let longest = 1;
    for (let index = 0; index < rows.length; index += stride) {
      const value = rows[index]![field];
      if (typeof value === 'string') longest = Math.max(longest, value.length);
    }
    const count = Math.min(MAX_DIGITS, Math.ceil(longest / CHARACTERS_PER_DIGIT));
    for (let i = 0; i < count; i++)
      columns.push({ field, offset: i * CHARACTERS_PER_DIGIT, isLast: i === count - 1 });
  }
  return columns;
}

/** Returns a digit. It is not a safe integer if it leaves out a part of the value that no later digit holds. */
function digitOf(value: Value, { offset, isLast }: Column): number {
  if (value === null) return -Infinity;
  if (typeof value !== 'string') return typeof value === 'bigint' ? numberOf(value) : Number(value);
  let digit = 0;
  let character = 0;
  for (let i = offset; i < offset + CHARACTERS_PER_DIGIT; i++) {
    if (character !== NOT_ASCII)
      character = i < value.length ? Math.min(value.charCodeAt(i) + 1, NOT_ASCII) : 0;
    digit = digit * (NOT_ASCII + 1) + character;
  }
  const isCut = character === NOT_ASCII || (isLast && value.length > offset + CHARACTERS_PER_DIGIT);
  return isCut ? digit + 0.5 : digit;
}

/** Returns all digits, row after row. */
function digitsOf(rows: readonly SharedRow[], columns: readonly Column[]): Float64Array {
  const digits = new Float64Array(rows.length * columns.length);
  let at = 0;
  for (const row of rows)
    for (const column of columns) digits[at++] = digitOf(row[column.field] as Value, column);
  return digits;
}

/** The order of some rows. */
export interface RowOrder {
  /** The indexes of the rows, in sorted order. Rows that tie keep their order. */
  readonly order: Uint32Array;
  /** For each place in `order`, 1 if its row equals the one before in all sorted fields. */
  readonly isTied: Uint8Array;
}

/** Sorts rows by the first of `fields`, then by the second, and so on, in O(n log n) for any values. */
export function sortRows(rows: readonly SharedRow[], fields: readonly number[]): RowOrder {
  const sorter = new RowSorter(rows, columnsOf(rows, fields));
  sorter.sortFrom(0, rows.length, 0);
  return { order: sorter.order, isTied: sorter.isTied };
}

/** The state of one sort. Its methods work on the range of `order` from `start` up to but not including `end`. */
class RowSorter {
  readonly order: Uint32Array;
  readonly isTied: Uint8Array;
  readonly #allDigits: Float64Array;
  /** The digit by which each place in `order` is being sorted. */
  readonly #digits: Float64Array;
  readonly #spareOrder: Uint32Array;
  readonly #spareDigits: Float64Array;

  constructor(
    private readonly rows: readonly SharedRow[],
    private readonly columns: readonly Column[],
  ) {
    this.order = new Uint32Array(rows.length);
    this.isTied = new Uint8Array(rows.length);
    this.#allDigits = digitsOf(rows, columns);
    this.#digits = new Float64Array(rows.length);
    this.#spareOrder = new Uint32Array(rows.length >>> 1);
    this.#spareDigits = new Float64Array(rows.length >>> 1);
    for (let index = 0; index < rows.length; index++) this.order[index] = index;
  }

  /** Sorts rows that agree in the columns before `level`. */
  sortFrom(start: number, end: number, level: number): void {
    if (level === this.columns.length) {
      for (let at = start + 1; at < end; at++) this.isTied[at] = 1;
      return;
    }
    if (!this.#loadDigits(start, end, level) && !this.#countingSort(start, end)) this.#mergeSort(start, end);
    for (let from = start, to = start; from < end; from = to) {
      const digit = this.#digits[from]!;
      while (to < end && this.#digits[to] === digit) to++;
      if (to - from === 1) continue;
      if (digit === -Infinity || Number.isSafeInteger(digit)) this.sortFrom(from, to, level + 1);
      else this.#sortByComparing(from, to, level);
    }
  }

  /** Fetches the digits of one column, and returns whether they are already in order. */
  #loadDigits(start: number, end: number, level: number): boolean {
    const width = this.columns.length;
    const digits = this.#digits;
    let isSorted = true;
    for (let at = start; at < end; at++) {
      digits[at] = this.#allDigits[this.order[at]! * width + level]!;
      isSorted &&= at === start || digits[at - 1]! <= digits[at]!;
    }
    return isSorted;
  }

  /** Sorts by the rest of one field: a very large number, or a text that is long or not ASCII. */
  #sortByComparing(start: number, end: number, level: number): void {
    const { order, rows, columns } = this;
    const { field } = columns[level]!;
    let next = level + 1;
    while (columns[next]?.field === field) next++;
    const valueIn = (index: number) => rows[index]![field] as Value;
    if (end - start > 2 || valueIn(order[start]!) !== valueIn(order[start + 1]!))
      order.subarray(start, end).sort((a, b) => compareValues(valueIn(a), valueIn(b)));
    for (let from = start, to = start; from < end; from = to) {
      while (to < end && valueIn(order[to]!) === valueIn(order[from]!)) to++;
      if (to - from > 1) this.sortFrom(from, to, next);
    }
  }

  /** Sorts many digits stably if they have few values, as currencies and dates do. Returns whether they have. */
  #countingSort(start: number, end: number): boolean {
    if (end - start < 4 * MAX_COUNTED) return false;
    const digits = this.#digits;
    const values: number[] = [];
    const counts = new Uint32Array(MAX_COUNTED);
    const slots = new Uint8Array(end - start);
    for (let at = start; at < end; at++) {
      let slot = 0;
      while (slot < values.length && values[slot] !== digits[at]) slot++;
      if (slot === MAX_COUNTED) return false;
      values[slot] = digits[at]!;
      counts[slot]!++;
      slots[at - start] = slot;
    }
    const next = new Uint32Array(MAX_COUNTED);
    let to = start;
    for (const value of Float64Array.from(values).sort()) {
      const slot = values.indexOf(value);
      next[slot] = to;
      to += counts[slot]!;
      digits.fill(value, next[slot], to);
    }
    const indexes = this.order.slice(start, end);
    for (let at = 0; at < indexes.length; at++) this.order[next[slots[at]!]!++] = indexes[at]!;
    return true;
  }

  /** Sorts two or more digits stably, and moves the indexes with them. */
  #mergeSort(start: number, end: number): void {
    const half = (end - start) >>> 1;
    const { order } = this;
    const digits = this.#digits;
    const spareOrder = this.#spareOrder;
    const spareDigits = this.#spareDigits;
    let right = start + half;
    if (half > 1) this.#mergeSort(start, right);
    if (end - right > 1) this.#mergeSort(right, end);
    if (digits[right - 1]! <= digits[right]!) return;
    for (let i = 0; i < half; i++) {
      spareDigits[i] = digits[start + i]!;
      spareOrder[i] = order[start + i]!;
    }
    for (let left = 0, at = start; left < half; at++)
      if (right < end && digits[right]! < spareDigits[left]!) {
        digits[at] = digits[right]!;
        order[at] = order[right++]!;
      } else {
        digits[at] = spareDigits[left]!;
        order[at] = spareOrder[left++]!;
      }
  }
}
