import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { describe, expect, it } from 'vitest';
import {
  BusinessCalendar,
  CALENDAR_NAMES,
  FIRST_CALENDAR_YEAR,
  holidaysOf,
  LAST_CALENDAR_YEAR,
} from '../../../src/data/matching-rules/calendars.js';
import { dayNumber, formatDay } from '../../../src/data/schema/date.js';

describe('the built-in calendars', async () => {
  const require = createRequire(import.meta.url);
  const wasmBinary = readFileSync(require.resolve('quantlib-wasm/dist/quantlib.wasm'));
  const ql = await require('quantlib-wasm')({ wasmBinary });
  const oracles = {
    TARGET: new ql.TARGET(),
    FederalReserve: new ql.UnitedStates(ql.UnitedStatesMarket.FederalReserve),
  };

  it.each(CALENDAR_NAMES)('%s has the business days of QuantLib in every year', (name) => {
    const calendar = new BusinessCalendar([6, 7], holidaysOf(name));
    const different: string[] = [];
    for (
      let day = dayNumber(FIRST_CALENDAR_YEAR, 1, 1)!;
      day <= dayNumber(LAST_CALENDAR_YEAR, 12, 31)!;
      day++
    ) {
      const text = formatDay(BigInt(day));
      const date = ql.Date.fromISOString(text);
      const step = calendar.businessDayNumber(day + 1) - calendar.businessDayNumber(day);
      if (step !== Number(oracles[name].isBusinessDay(date))) different.push(text);
      date.delete();
    }
    expect(different).toEqual([]);
  });
});

describe('a calendar of your own', () => {
  it.each([1969, 2026])('skips its weekend and holidays in %i', (year) => {
    const start = dayNumber(year, 12, 1)!;
    const holidays = [start + 3, start + 4, start + 4, start + 16];
    const calendar = new BusinessCalendar([5, 6], holidays);
    for (let day = start; day < start + 60; day++) {
      const isOpen = !holidays.includes(day) && ![5, 6].includes(new Date(day * 86_400_000).getUTCDay());
      expect(calendar.businessDayNumber(day + 1) - calendar.businessDayNumber(day)).toBe(Number(isOpen));
    }
  });
});
