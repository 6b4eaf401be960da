import { describe, expect, it } from 'vitest';
import {
  CutSchedule,
  MAX_SKEW_MS,
  Schedule,
  StragglerTimeout,
  timeSince,
} from '../../../../src/protocol/bank/barrier/time.js';
import { DAY, NOON } from './driver.js';

/** Returns a schedule with this period, whose first time is noon. */
const every = (periodMs: number): Schedule =>
  new Schedule((time) => NOON + periodMs * (Math.floor((time - NOON) / periodMs) + 1), NOON - 1);

describe('the time between two instants', () => {
  it('passes although the machine is suspended or its wall clock is set back', () => {
    const then = { elapsed: 100, wall: NOON };
    expect(timeSince(then, { elapsed: 101, wall: NOON + DAY })).toBe(DAY);
    expect(timeSince(then, { elapsed: 107, wall: NOON - DAY })).toBe(7);
  });
});

describe('a schedule', () => {
  it('collapses missed times into the latest one', () => {
    for (const seconds of [0, 1, 2, 3, 7, 1_000_000])
      for (const ms of [0, 999])
        expect(every(1000).due(NOON + 1000 * seconds + ms, 0)).toBe(NOON + 1000 * seconds);
  });

  it('follows a clock that is set back', () => {
    const schedule = every(DAY);
    const times = [NOON + 9 * DAY, NOON - 1, NOON];
    expect(times.map((now) => schedule.due(now, 0))).toEqual([NOON + 9 * DAY, 0, NOON]);
    expect(schedule.next).toBe(NOON + DAY);
  });

  it('skips a time that has been served, unless that run is absurdly far ahead', () => {
    const served = [NOON - 1, NOON, NOON + MAX_SKEW_MS, NOON + MAX_SKEW_MS + 1];
    expect(served.map((run) => every(DAY).due(NOON, run))).toEqual([NOON, 0, 0, NOON]);
  });

  it('keeps a time due until records from that time or later are sealed', () => {
    const schedule = every(DAY);
    schedule.due(NOON, 0);
    schedule.clearDue(NOON - 1);
    expect(schedule.due(NOON + 1, 0)).toBe(NOON);
    schedule.clearDue(NOON);
    expect(schedule.due(NOON + 1, 0)).toBe(0);
  });

  it('of a partition is due at every time after the cut', () => {
    const schedule = new CutSchedule(NOON);
    expect([NOON, NOON + 1, NOON + DAY].map((now) => schedule.due(now))).toEqual([0, NOON, NOON]);
    expect(schedule.next).toBe(NOON);
  });
});

describe('the wait for the remaining banks', () => {
  it.each([
    [20, 0, 120],
    [20, 30, 150],
    [20, 999, 170],
    [0, 30, 130],
  ])(
    'of %i ms is extended by at most 50 ms of the %i ms allowed for their OPRF evaluations',
    (gatherMs, allowedMs, end) => {
      const timeout = new StragglerTimeout(100, gatherMs, 50);
      expect([end - 1, end].map((now) => timeout.isOver(now, allowedMs))).toEqual([false, true]);
    },
  );
});
