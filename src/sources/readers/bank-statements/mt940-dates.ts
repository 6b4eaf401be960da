import { civilFromDays, daysFromCivil } from '../../../data/schema/date.js';
import type { Diagnostics } from './bank-statement.js';
import { REMEDY } from './mt940-fields.js';

/**
 * The dates of the opening and closing balances of a statement, over all its pages. They may be null, because
 * some banks write 000000.
 */
export type Period = [opening: bigint | null, closing: bigint | null];

/** The first two-digit year that belongs to the 1900s. */
const PIVOT = 80;
/** Day 1, 1970-01-02, was a Friday. */
const FRIDAY = 1n;
const DOUBT = 'which may be wrong: ask for entry dates or daily statements, or take booked out of the key';

/** Parses the YYMMDD date of a balance. Returns null if it is not a date. */
export function balanceDateOf(text: string): bigint | null {
  return daysFromCivil(...civil(text));
}

/**
 * Returns the day on which an entry was booked. If it has no entry date, the day is inferred with a notice,
 * because the balances cannot confirm a date.
 * @param entryDate MMDD, or empty
 */
export function bookingDateOf(
  { line, entryDate, valueDate }: { line: number; entryDate: string; valueDate: bigint },
  period: Period,
  diagnostics: Diagnostics,
): bigint {
  if (entryDate !== '') {
    return (
      completeEntryDate(entryDate, valueDate, period) ??
      diagnostics.refuse(
        line,
        `the entry date is neither within the period of the statement nor within half a year of the value date: ${REMEDY}`,
      )
    );
  }
  const inferred = (day: bigint, how: string): bigint => {
    diagnostics.note(line, `an entry has no entry date, and is taken as booked on ${how}`);
    return day;
  };
  const [opening, closing] = period;
  if (opening !== null && closing !== null && opening <= closing) {
    if (isDaily(opening, closing)) return inferred(closing, 'the closing day of its daily statement');
    if (valueDate < opening || valueDate > closing) {
      return inferred(closing, `the last of the several days of its statement, ${DOUBT}`);
    }
  }
  return inferred(valueDate, `its value date, ${DOUBT}`);
}

/** A daily statement opens with a balance dated on its own day or on the previous business day. */
function isDaily(opening: bigint, closing: bigint): boolean {
  return closing - opening <= 1n || (opening % 7n === FRIDAY && closing - opening === 3n);
}

/** Parses a YYMMDD value date. */
export function valueDateOf(text: string, line: number, diagnostics: Diagnostics): bigint {
  const [year, month, day] = civil(text);
  const date = daysFromCivil(year, month, day);
  if (date !== null) return date;
  if (month !== 2 || (day !== 29 && day !== 30)) {
    diagnostics.refuse(line, `the value date is not a date: ${REMEDY}`);
  }
  diagnostics.note(
    line,
    'a value date beyond the end of February, as in years of 360 days, is taken as its last day',
  );
  return daysFromCivil(year, 3, 1)! - 1n;
}

function civil(text: string): [year: number, month: number, day: number] {
  const [year = 0, month = 0, day = 0] = text.match(/../g)!.map(Number);
  return [year + (year < PIVOT ? 2000 : 1900), month, day];
}

/**
 * Completes an MMDD entry date with its year. Returns the only such date in the statement's period, or else
 * the one within half a year of the value date, or else null.
 */
function completeEntryDate(text: string, valued: bigint, period: Period): bigint | null {
  const within = ([from, to]: Period): bigint | null => {
    if (from === null || to === null) return null;
    const days: bigint[] = [];
    for (let { year } = civilFromDays(from); year <= civilFromDays(to).year; year++) {
      const day = daysFromCivil(year, Number(text.slice(0, 2)), Number(text.slice(2)));
      if (day !== null && day >= from && day <= to && days.push(day) > 1) return null;
    }
    return days[0] ?? null;
  };
  return within(period) ?? within([valued - 182n, valued + 182n]);
}
