import { describe, expect, it } from 'vitest';
import { gateOf, minuteOf, splitDays } from '../../../tools/bench/truth/flights.js';

it('times and gates are parsed in each source’s format, and remarks are read as null', () => {
  const times = [
    '12:05aJan 3',
    '1/2/20 1:00 PM (-05:00)',
    'Mon 20:00',
    '12:00noon',
    '12:00midnight',
    'Cancelled',
  ];
  expect(times.map(minuteOf)).toEqual([5n, 780n, 1200n, 720n, 0n, null]);
  expect(['Terminal A - 1', 'k2/T3', 'B-4', 'Terminal 3', '--'].map(gateOf)).toEqual([
    '1',
    'K2',
    'B4',
    null,
    null,
  ]);
});

describe('the days of flights', () => {
  it('are held out from 15 December 2011 on', () => {
    expect(splitDays(['20120101', '20111212', '20111215', '20111201'])).toEqual({
      tuning: ['20111201', '20111212'],
      'held-out': ['20111215', '20120101'],
    });
  });
});
