/**
 * Decides whether a field of days and times is a date or a timestamp. The files decide this together, because
 * one bank's 2030-03-04 may be another's 2030-03-04 00:00:00. Each file's own dialect must say how its cells
 * become that type.
 */

import type { TimeParts } from '../../data/schema/date.js';
import type { Dialect } from '../dialects/dialect.js';
import type { DialectJson } from './notation.js';

type TimeType = 'date' | 'timestamp';

/** The ways in which a column of days or times can be read. */
export interface TimeReadings {
  /** The finest kind of cell: a day without a time, a midnight, or any other time. */
  readonly precision: 'day' | 'midnight' | 'time';
  /** For each type, the settings that the file's dialect lacks to read all cells as that type. */
  readonly lacks: Readonly<Record<TimeType, DialectJson>>;
}

const hasTimeOfDay = (time: TimeParts | null): boolean =>
  time !== null && (time.seconds > 0 || time.fraction !== '');
const hasOffset = (time: TimeParts | null): boolean => time !== null && time.zone !== null;
const hasMicroseconds = (time: TimeParts | null): boolean => time !== null && time.fraction.length > 3;

/** Returns a text that is equal for cells that need the same settings. A cell without a time is null. */
export const kindOfTime = (time: TimeParts | null): string =>
  [time === null, hasTimeOfDay(time), hasOffset(time), hasMicroseconds(time)].join();

/**
 * Returns the readings of a column under a dialect. A zone that is lacking is given as UTC.
 * @param times the time in each cell, or null if the cell has only a day
 * @param isTyped whether the source stores times as such. Its instants then have no written day.
 */
export function timeReadings(
  times: readonly (TimeParts | null)[],
  isTyped: boolean,
  given: Dialect,
): TimeReadings {
  let precision: TimeReadings['precision'] = 'day';
  if (times.some((time) => time !== null)) precision = times.some(hasTimeOfDay) ? 'time' : 'midnight';

  const zone = given.zone === null && { zone: 'Z' };
  const fromMidnight = !given.dateFromMidnight && { dateFromMidnight: true };
  const fromTime = !given.dateFromTime && { dateFromTime: true };
  const dropsTime = precision === 'time' || given.dateFromTime;
  const date = {
    ...(dropsTime ? fromTime : precision === 'midnight' && fromMidnight),
    ...(dropsTime && isTyped && times.some(hasOffset) && zone),
  };
  const timestamp = {
    ...(!times.every(hasOffset) && zone),
    ...(times.includes(null) && fromMidnight),
    ...(times.some(hasMicroseconds) && !given.dropMicroseconds && { dropMicroseconds: true }),
  };
  return { precision, lacks: { date, timestamp } };
}

/** Returns whether the dialect of a column's file reads it as this type. */
export const isReadableAs = (type: TimeType, { lacks }: TimeReadings): boolean =>
  Object.keys(lacks[type]).length === 0;

/**
 * Returns the type of a field with these columns. A timestamp loses nothing, so it is preferred unless some
 * file has only days. `dateFromTime` applies to all date fields of a file, so it does not make a date of a
 * field that has times in every file.
 */
export function commonTimeType(columns: readonly TimeReadings[]): TimeType {
  const has = (precision: TimeReadings['precision']) => columns.some((each) => each.precision === precision);
  const areReadableAs = (type: TimeType) => columns.every((each) => isReadableAs(type, each));

  if (has('day') && areReadableAs('date')) return 'date';
  if (areReadableAs('timestamp')) return 'timestamp';
  if (has('midnight') && areReadableAs('date')) return 'date';
  // Neither type can be read yet, so this choice decides only which settings are recommended.
  return has('day') || !has('time') ? 'date' : 'timestamp';
}
