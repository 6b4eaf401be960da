/**
 * Business-day calendars. A named calendar is expanded into a list of holidays when a schema is parsed, and the
 * banks sign that list. Two versions of this library therefore cannot disagree on a holiday under one manifest.
 *
 * Days are numbered from 1970-01-01, like the values of a date field.
 */

import { dayNumber } from '../schema/date.js';
import { partitionPoint } from '../schema/integer.js';

/** The names of the built-in calendars. */
export const CALENDAR_NAMES = ['TARGET', 'FederalReserve'] as const satisfies readonly CalendarName[];

/**
 * The name of a built-in calendar of business days, which covers the years 2002 to 2060.
 *
 * @category Matching rules
 * @experimental
 */
export type CalendarName = 'TARGET' | 'FederalReserve';

/** The first year of the built-in calendars. TARGET has had its present closing days since then. */
export const FIRST_CALENDAR_YEAR = 2002;
/** The last year of the built-in calendars. They assume that today's rules stay in force. */
export const LAST_CALENDAR_YEAR = 2060;

const MONDAY = 1;
const THURSDAY = 4;
const SUNDAY = 7;

/** Returns the ISO 8601 number of a day's weekday, from 1 for Monday to 7 for Sunday. */
const weekdayOf = (day: number): number => ((((day + 3) % 7) + 7) % 7) + 1;

const dayOf = (year: number, month: number, day: number): number => dayNumber(year, month, day)!;

/** Returns the first day with this weekday that is not before `day`. */
const nextWeekday = (day: number, weekday: number): number => day + ((weekday - weekdayOf(day) + 7) % 7);

/** Returns Western Easter Sunday: the first Sunday after the ecclesiastical full moon, for 1900 to 2199. */
function easterSunday(year: number): number {
  const lunarYear = year % 19;
  const offset = (19 * lunarYear + 24) % 30;
  const isMovedBack = offset === 29 || (offset === 28 && lunarYear > 10);
  const fullMoon = dayOf(year, 3, 21) + offset - (isMovedBack ? 1 : 0);
  return nextWeekday(fullMoon + 1, SUNDAY);
}

/** Returns the closing days of the Eurosystem's TARGET services in one year. */
function targetHolidays(year: number): number[] {
  const easter = easterSunday(year);
  const goodFriday = easter - 2;
  const easterMonday = easter + 1;
  return [
    dayOf(year, 1, 1),
    goodFriday,
    easterMonday,
    dayOf(year, 5, 1),
    dayOf(year, 12, 25),
    dayOf(year, 12, 26),
  ];
}

/**
 * Returns the holidays of the Federal Reserve Banks in one year. A holiday on a Sunday is observed on the Monday.
 * One on a Saturday is not made up for, although federal offices close on the Friday.
 */
function federalReserveHolidays(year: number): number[] {
  const observed = (month: number, date: number): number => {
    const day = dayOf(year, month, date);
    return weekdayOf(day) === SUNDAY ? day + 1 : day;
  };
  const nth = (n: number, weekday: number, month: number): number =>
    nextWeekday(dayOf(year, month, 1), weekday) + 7 * (n - 1);
  const lastMondayInMay = nextWeekday(dayOf(year, 5, 25), MONDAY);
  const juneteenth = year >= 2022 ? [observed(6, 19)] : [];
  return [
    observed(1, 1),
    nth(3, MONDAY, 1),
    nth(3, MONDAY, 2),
    lastMondayInMay,
    ...juneteenth,
    observed(7, 4),
    nth(1, MONDAY, 9),
    nth(2, MONDAY, 10),
    observed(11, 11),
    nth(4, THURSDAY, 11),
    observed(12, 25),
  ];
}

/** Returns the holidays of a built-in calendar in ascending order, including those that fall on a weekend. */
export function holidaysOf(name: CalendarName): number[] {
  const holidaysIn = name === 'TARGET' ? targetHolidays : federalReserveHolidays;
  const holidays: number[] = [];
  for (let year = FIRST_CALENDAR_YEAR; year <= LAST_CALENDAR_YEAR; year++) holidays.push(...holidaysIn(year));
  return holidays;
}

/** Counts business days. Every day is one, unless it is on the weekend or in the list of holidays. */
export class BusinessCalendar {
  readonly #weekend: ReadonlySet<number>;
  /** The holidays that are not on a weekend, ascending. */
  readonly #holidays: readonly number[];

  /** @param weekend ISO 8601 weekdays, from 1 for Monday to 7 for Sunday */
  constructor(weekend: readonly number[], holidays: readonly number[]) {
    this.#weekend = new Set(weekend);
    this.#holidays = [...new Set(holidays)]
      .filter((day) => !this.#weekend.has(weekdayOf(day)))
      .sort((a, b) => a - b);
  }

  /**
   * Returns a number that rises by one after each business day, so that the difference of two such numbers is a
   * distance in business days. A closed day has the number of the following business day, on which a payment of
   * that day would settle.
   */
  businessDayNumber(day: number): number {
    const weeks = Math.floor(day / 7);
    let count = weeks * (7 - this.#weekend.size);
    for (let earlier = weeks * 7; earlier < day; earlier++)
      if (!this.#weekend.has(weekdayOf(earlier))) count++;
    return count - partitionPoint(this.#holidays, (holiday) => holiday < day);
  }
}
