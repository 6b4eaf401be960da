import { describe, expect, it } from 'vitest';
import { Calendar, unselectedDaysWarning } from '../../../src/node/reconciliation/calendar.js';
import { cronSchedule } from '../../../src/node/service/schedule.js';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
/** Returns a time in January 2030, whose first day is a Tuesday. */
const january = (day: number, time: string): number => Date.parse(`2030-01-0${day}T${time}Z`);

describe('a schedule that is kept through a change of clocks', () => {
  const CHANGES = [
    ['Africa/Cairo', '2030-10-31'],
    ['Africa/Cairo', '2030-04-26'],
    ['America/Santiago', '2030-04-06'],
    ['America/Santiago', '2030-09-08'],
    ['America/Havana', '2030-11-03'],
    ['America/Nuuk', '2030-03-30'],
    ['America/Nuuk', '2030-10-26'],
    ['Europe/Berlin', '2030-10-27'],
    ['Australia/Lord_Howe', '2030-04-07'],
    ['Pacific/Chatham', '2030-09-29'],
  ];
  const SCHEDULES = ['0 0 * * *', '30 0 * * *', '30 2 * * *', '0 23 * * *', '30 23 * * *', '0 0,23 * * *'];

  /** Seals every scheduled time of four days, except on one of them, and returns the listed days. */
  function listedDays(epochs: { cron: string; timezone: string }, change: string, lostDay?: string) {
    const calendar = new Calendar(epochs);
    const end = Date.parse(change) + 2.5 * DAY_MS;
    const schedule = cronSchedule(epochs, end - 4.5 * DAY_MS);
    const listed = [];
    let owedDay: string | undefined;
    for (let run = schedule.next; run < end; run = schedule.next) {
      schedule.due(run, 0);
      expect(schedule.next).toBeGreaterThan(run);
      if (calendar.dayOf(run) === lostDay) continue;
      const count = calendar.afterSeal(owedDay, { run, exportedAt: run, selectsByRun: false }, run);
      if (count.missed) listed.push(count.missed);
      owedDay = count.owedDay;
    }
    return listed;
  }

  it.each(CHANGES)('lists no day in %s around %s', (timezone, change) => {
    for (const cron of SCHEDULES) expect(listedDays({ cron, timezone }, change), cron).toEqual([]);
  });

  it.each(CHANGES)('lists the day of the change if it is lost in %s on %s', (timezone, change) => {
    for (const cron of ['0 0 * * *', '30 18 * * *'])
      expect(listedDays({ cron, timezone }, change, change), cron).toEqual([{ first: change, last: change }]);
  });
});

describe('the count after a seal', () => {
  const calendar = new Calendar({ cron: '0 18 * * 1-5', timezone: 'UTC' });
  const countAfter = (owedDay: string | undefined, run: number, exportedAt = run, now = exportedAt) =>
    calendar.afterSeal(owedDay, { run, exportedAt, selectsByRun: false }, now);

  it('passes over scheduled days only', () => {
    expect(countAfter('2030-01-03', january(7, '18:00'))).toEqual({
      missed: { first: '2030-01-03', last: '2030-01-04' },
      owedDay: '2030-01-08',
    });
    expect(countAfter('2030-01-05', january(7, '18:00')).missed).toBeNull();
  });

  it('takes a run for a scheduled time that is less than an hour away', () => {
    expect(countAfter('2030-01-02', january(2, '17:00')).owedDay).toBe('2030-01-02');
    expect(countAfter('2030-01-02', january(2, '17:00:01')).owedDay).toBe('2030-01-03');
  });

  it('keeps a day owed if its export is nearer to the next scheduled time', () => {
    const run = january(2, '18:00');
    expect(countAfter('2030-01-02', run, run + 12 * HOUR_MS).owedDay).toBe('2030-01-03');
    expect(countAfter('2030-01-02', run, run + 12 * HOUR_MS + 1).owedDay).toBe('2030-01-02');
  });

  it('does not take a late run with the next export for the lost time, unless it is the first', () => {
    const nights = new Calendar({ cron: '0 1 * * *', timezone: 'UTC' });
    const run = january(2, '21:00');
    const owedAfter = (owedDay: string | undefined, exportedAt: number | null) =>
      nights.afterSeal(owedDay, { run, exportedAt, selectsByRun: false }, run).owedDay;
    expect(owedAfter('2030-01-02', january(2, '13:00:01'))).toBe('2030-01-02');
    expect(owedAfter('2030-01-02', january(2, '13:00'))).toBe('2030-01-03');
    expect(owedAfter('2030-01-02', null)).toBe('2030-01-03');
    // The night was sealed in time, or the node is new.
    expect(owedAfter('2030-01-03', run)).toBe('2030-01-03');
    expect(owedAfter(undefined, run)).toBe('2030-01-03');
  });

  it('is not changed by a run in the past, or by one that names no time', () => {
    const now = january(2, '09:00');
    for (const run of [0, 1, now - 220 * DAY_MS])
      expect(countAfter('2030-01-02', run, run, now)).toEqual({ missed: null, owedDay: '2030-01-02' });
  });

  it('goes back to the next scheduled day after a clock that was ahead', () => {
    expect(countAfter('2031-01-01', january(2, '18:00')).owedDay).toBe('2030-01-03');
  });

  it('does not take a run just before midnight for one that has selected the next day', () => {
    const midnights = new Calendar({ cron: '0 0 * * *', timezone: 'UTC' });
    const run = january(2, '23:59');
    const owedAfter = (selectsByRun: boolean) =>
      midnights.afterSeal('2030-01-03', { run, exportedAt: run, selectsByRun }, run).owedDay;
    expect([owedAfter(true), owedAfter(false)]).toEqual(['2030-01-03', '2030-01-04']);
  });
});

describe('the warning about days that are never selected', () => {
  const ONE_DAY = ['booked = {asOf}'];
  const warningOf = (days: string, data: object) =>
    unselectedDaysWarning(
      { cron: `30 18 * * ${days}`, timezone: 'UTC' },
      { source: 'export.csv', dialect: {}, ...data },
      january(2, '09:00'),
    );

  it.each([
    ['1-5', { asOf: 1, where: ONE_DAY }, /rows of Friday\. .* Tuesday to Saturday/],
    ['1-5', { asOf: 1, where: ['booked >= {asOf}'] }, /rows of Friday\./],
    ['1-5', { asOf: 1, dialect: { where: ONE_DAY } }, /rows of Friday\./],
    ['1-5', { asOf: 2, where: ONE_DAY }, /rows of Thursday or Friday\. .* Wednesday to Sunday/],
    ['2-6', { asOf: 2, where: ONE_DAY }, /rows of Friday\. .* Wednesday to Sunday/],
  ])('is given on the days %s with %j', (days, data, expected) => {
    expect(warningOf(days, data)).toMatch(expected);
  });

  it.each([
    ['2-6', { asOf: 1, where: ONE_DAY }],
    ['0,3-6', { asOf: 2, where: ONE_DAY }],
    ['*', { asOf: 1, where: ONE_DAY }],
    ['1', { asOf: 1, where: ONE_DAY }],
    ['1-5', { asOf: 0, where: ONE_DAY }],
    ['1-5', { asOf: '2030-01-01', where: ONE_DAY }],
    ['1-5', { asOf: 1 }],
  ])('is not given on the days %s with %j', (days, data) => {
    expect(warningOf(days, data)).toBeNull();
  });
});
