/**
 * Reads days in the spellings that no convention reads differently. That depends on the form alone, so
 * `15/04/2026` is not among them: a bank's export would be read on the 15th and refused on the 4th.
 */

import { daysFromCivil } from '../../data/schema/date.js';

const MONTHS = 'january february march april may june july august september october november december'.split(
  ' ',
);
const WEEKDAYS = 'thursday friday saturday sunday monday tuesday wednesday'.split(' ');
const MAX_LENGTH = 40;

const YEAR_FIRST = /^(?<year>\d{4})(?:([-/.])|年)(?<month>\d\d?)(?:\2|月)(?<day>\d\d?)[.日]?$/;
const WEEKDAY = '^(?:(?<weekday>[a-z]{3,}),? )?';
const DAY = '(?<day>\\d\\d?)(?:st|nd|rd|th)?';
const MONTH = '(?<month>[a-z]{3,})';
const NAMED_MONTH = [
  new RegExp(`${WEEKDAY}${DAY}\\.?[-/ ]?${MONTH}[.,]?[-/ ]?(?<year>\\d{4})$`),
  new RegExp(`${WEEKDAY}${MONTH}\\.?[-/ ]${DAY}(?:[-/ ]|, ?)(?<year>\\d{4})$`),
  new RegExp(`^(?<year>\\d{4})[-/ ]${MONTH}[-/ ]${DAY}$`),
];

/** Returns the index of the English name that a word is, in full or abbreviated, or −1. */
const indexAmong = (names: readonly string[], word: string): number =>
  names.findIndex((name) => name === word || (name.startsWith(word) && /^(.{3}|sept)$/.test(word)));

/**
 * Parses a day with a year of four digits that comes first, as in `2026/03/04`, or with the English name of
 * its month, as in `4 March 2026`. Returns null for any other text.
 * @param formats the declared formats. If one has the day between year and month, no such text is certain.
 */
export function spelledDay(text: string, formats: readonly string[] = []): bigint | null {
  if (text.length > MAX_LENGTH) return null;
  const numeric = YEAR_FIRST.exec(text)?.groups;
  if (numeric) {
    if (formats.some((format) => /^y+[^M]*d/.test(format))) return null;
    return daysFromCivil(Number(numeric.year), Number(numeric.month), Number(numeric.day));
  }

  const lower = text.toLowerCase();
  const named = NAMED_MONTH.map((form) => form.exec(lower)?.groups).find(Boolean);
  if (!named) return null;
  const day = daysFromCivil(Number(named.year), indexAmong(MONTHS, named.month!) + 1, Number(named.day));
  if (day === null || named.weekday === undefined) return day;
  // Day 0 is a Thursday.
  return indexAmong(WEEKDAYS, named.weekday) === Number(((day % 7n) + 7n) % 7n) ? day : null;
}
