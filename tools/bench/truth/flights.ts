// Converts the flights dataset of Li, Dong, Lyons, Meng and Srivastava, "Truth Finding on the Deep Web",
// PVLDB 2013, to records.

import { parseSchema } from '../../../src/data/definition/schema-json.js';
import type { Schema } from '../../../src/data/schema/schema.js';
import type { Value } from '../../../src/data/schema/value.js';

const time = { type: 'integer', optional: true, empty: 'abstain', tolerance: '10' };
const gate = { type: 'string', optional: true, empty: 'abstain' };

/**
 * The schema of flights. Times are minutes of the local day, with a tolerance of ten minutes as in the paper.
 */
export const FLIGHTS: Schema = parseSchema({
  name: 'flights',
  version: 1,
  absence: 'abstain',
  key: ['flight'],
  fields: {
    flight: { type: 'string' },
    departs: time,
    departed: time,
    departureGate: gate,
    arrives: time,
    arrived: time,
    arrivalGate: gate,
  },
});

/** The first day that played no part in developing the rules. Do not tune on it or on later days. */
const FIRST_HELD_OUT_DAY = '20111215';

/** Splits days, written as YYYYMMDD, into those that were used for tuning and those that were held out. */
export const splitDays = (days: readonly string[]): Record<'tuning' | 'held-out', string[]> => ({
  tuning: days.filter((day) => day < FIRST_HELD_OUT_DAY).sort(),
  'held-out': days.filter((day) => day >= FIRST_HELD_OUT_DAY).sort(),
});

/**
 * Returns the first time of day in a text, in minutes, or null for texts such as "Cancelled". Ignores dates
 * and time zones.
 */
export function minuteOf(text: string): bigint | null {
  const found = /(\d{1,2}):(\d\d)\s*(a|p|noon|midnight)?/.exec(text.toLowerCase());
  if (!found) return null;
  const hour = BigInt(found[1]!);
  const half = found[3];
  return (
    60n * (half ? (hour % 12n) + (half === 'p' || half === 'noon' ? 12n : 0n) : hour) + BigInt(found[2]!)
  );
}

/** Returns the gate without its terminal, or null if the text names none. */
export function gateOf(text: string): string | null {
  const last = text.toUpperCase().split(' - ').at(-1)!.split('/')[0]!;
  return /^[A-Z]{0,2}\d+[A-Z]?$/.exec(last.replace(/[^A-Z\d]/g, ''))?.[0] ?? null;
}

/**
 * Returns the records by flight. Each line starts with its flight, and the first line for a flight counts.
 */
export function recordsOf(lines: readonly (readonly string[])[]): Map<Value, Value[]> {
  const records = new Map<Value, Value[]>();
  for (const [flight, ...cells] of lines) {
    if (!flight || records.has(flight)) continue;
    const claims = FLIGHTS.fields
      .slice(1)
      .map(({ type }, i) => (type === 'string' ? gateOf : minuteOf)(cells[i] ?? ''));
    records.set(flight, [flight, ...claims]);
  }
  return records;
}
