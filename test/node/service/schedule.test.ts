import { describe, expect, it } from 'vitest';
import { cronSchedule } from '../../../src/node/service/schedule.js';

describe('a schedule', () => {
  const [T, MINUTE, YEAR] = [Date.UTC(2030, 0, 1), 60_000, 365 * 86_400_000];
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
