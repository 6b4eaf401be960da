import * as v from 'valibot';
import { describe, expect, it } from 'vitest';
import { epochsSchema } from '../../../src/node/service/config.js';
import { cronSchedule } from '../../../src/node/service/schedule.js';

describe('a schedule', () => {
  const T = Date.UTC(2030, 0, 1);
  const MINUTE = 60_000;
  const YEAR = 365 * 86_400_000;
  const minutely = () => cronSchedule({ cron: '* * * * *', timezone: 'UTC' }, T - 1000);

  it('is due from its scheduled time until records read after that time are sealed', () => {
    const schedule = minutely();
    expect([-1, 0, 5].map((by) => schedule.due(T + by, 0))).toEqual([0, T, T]);
    schedule.clearDue(T - 1);
    expect(schedule.due(T + 6, 0)).toBe(T);
    schedule.clearDue(T + 5);
    expect(schedule.due(T + 6, 0)).toBe(0);
  });

  it.each([
    ['Europe/Zurich', '2030-10-27T01:10Z'],
    ['America/New_York', '2030-11-03T06:10Z'],
  ])('finds a future time during the repeated hour at the end of summer time in %s', (timezone, time) => {
    expect(cronSchedule({ cron: '30 * * * *', timezone }, Date.parse(time)).next).toBeGreaterThan(
      Date.parse(time),
    );
  });

  it('is not due for a time that banks with faster clocks have already served', () => {
    for (const served of [T, T + 59 * MINUTE]) expect(minutely().due(T, served)).toBe(0);
  });

  it('is due once after the clock jumps ahead, and keeps working when the clock is set back', () => {
    const schedule = minutely();
    expect(schedule.due(T + YEAR + 7, 0)).toBe(T + YEAR);
    expect(schedule.due(T + 7, 0)).toBe(0);
    expect(schedule.due(T + MINUTE, T + YEAR)).toBe(T + MINUTE);
  });

  it.each(['2030-03-30T23:00Z', '2030-10-26T23:00Z'])(
    'is due once in the night after %s, when summer time changes',
    (evening) => {
      const from = Date.parse(evening);
      const schedule = cronSchedule({ cron: '30 2 * * *', timezone: 'Europe/Zurich' }, from);
      let asked = 0;
      for (let minute = 0; minute < 300; minute += 5) {
        if (schedule.due(from + minute * MINUTE, 0) > 0) asked++;
        schedule.clearDue(from + minute * MINUTE);
      }
      expect(asked).toBe(1);
    },
  );
});

describe('a cron expression', () => {
  const problemOf = (cron: string) => v.safeParse(epochsSchema, { cron }).issues?.[0].message;

  /** Returns the first three times after Wednesday, 10 February 2027, 00:00, without the year. */
  function firstTimes(cron: string): string {
    expect(problemOf(cron)).toBeUndefined();
    let time = Date.parse('2027-02-10');
    return Array.from({ length: 3 }, () => {
      time = cronSchedule({ cron, timezone: 'UTC' }, time).next;
      return new Date(time).toJSON().slice(5, 16);
    }).join(' ');
  }

  it.each([
    ['0 30 18 * * ?', '02-10T18:30 02-11T18:30 02-12T18:30'],
    ['0 30 18 1 * ?', '03-01T18:30 04-01T18:30 05-01T18:30'],
    ['0 18 1,15,30 * *', '02-15T18:00 03-01T18:00 03-15T18:00'],
    ['0 18 * * 5L', '02-26T18:00 03-26T18:00 04-30T18:00'],
  ])('%s has the times %s', (cron, times) => expect(firstTimes(cron)).toBe(times));

  it.each([
    ['0/15 * * * *', '02-10T00:15 02-10T00:30 02-10T00:45'],
    ['/15 * * * *', '02-10T00:15 02-10T00:30 02-10T00:45'],
    ['0 5/27 * * * ?', '02-10T00:05 02-10T00:32 02-10T00:59'],
    ['0 1,5/18 * * *', '02-10T01:00 02-10T05:00 02-10T23:00'],
    ['0 0 1/30 JAN/2 *', '03-01T00:00 03-31T00:00 05-01T00:00'],
    ['0 0 * * MON/2', '02-12T00:00 02-15T00:00 02-17T00:00'],
  ])('%s is refused, and the error gives a form with the times %s', (cron, times) => {
    const [, advised] = /write "(.*)"$/.exec(problemOf(cron)!)!;
    expect(firstTimes(advised!)).toBe(times);
  });

  it.each(['61/5 * * * *', '0/15 0 31 2 *', '0/15'])(
    '%s is refused without advice that would fail too',
    (cron) => {
      expect(problemOf(cron)).toContain('must be a cron expression whose time comes');
    },
  );
});
