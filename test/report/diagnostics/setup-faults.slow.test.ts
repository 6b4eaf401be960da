import { describe, expect, it } from 'vitest';
import { dryRun } from '../../../src/cli/dry-run.js';
import { defineSchema } from '../../../src/index.js';

/** Reconciles one column `v`, which each bank gives as cells between spaces, with `-` for an empty one. */
async function faultsOf(type: string, columns: readonly string[], options: object = {}) {
  const fields = {
    id: { type: 'integer' },
    name: { type: 'string', optional: true },
    v: { type, optional: true },
  };
  const schema = defineSchema({ name: 'x', version: 1, absence: 'vote', key: ['id'], fields } as never);
  const datasets = columns.map((column, bank) => ({
    id: `bank-${bank}`,
    dataset: column.split(' ').flatMap((cell, id) => {
      const row = { id: String(id), name: id % 2 === 0 ? 'even' : null, v: cell === '-' ? null : cell };
      return cell === 'absent' ? [] : row;
    }),
  }));
  const { unfilled, disputeCause } = await dryRun({ schema, datasets, seed: 1, ...options } as never);
  return { unfilled, disputeCause };
}

describe('a field counts as unfilled', () => {
  const full = '1 2 3 4 5 6';
  const blank = '- - - - - -';

  it.each([
    ['one of two banks never fills it', [full, blank], ['bank-1']],
    ['two of three banks never fill it', [blank, full, blank], ['bank-0', 'bank-2']],
    ['one of six banks never fills it', [blank, full, full, full, full, full], ['bank-0']],
    ['the other bank fills it only rarely', ['- 2 - - 5 -', blank], ['bank-1']],
  ])('if %s', async (_, columns, banks) => {
    expect((await faultsOf('integer', columns)).unfilled).toMatchObject({ fields: ['v'], banks });
  });

  it.each([
    ['a bank has lost only some values', [full, '- - - - - 6']],
    [
      'the only value that all banks share is in the last of many empty rows',
      [`1 2 ${blank} 9`, `- - ${blank} 9`],
    ],
    ['a third bank has a wrong value', [full, blank, '1 2 9003 4 5 6']],
    ['a third bank has lost a value', [full, blank, '1 2 - 4 5 6']],
    [
      'a third bank has a wrong value in a row that the others lack',
      [full, '- - - - - absent', '1 2 3 4 5 9006', '1 2 3 4 5 absent'],
    ],
  ])('unless %s', async (_, columns) => {
    expect((await faultsOf('integer', columns)).unfilled).toBeNull();
  });

  it('unless the other bank has some of its values in another column', async () => {
    const optional = { type: 'integer', optional: true } as const;
    const fields = { id: { type: 'integer' }, amount: optional, sum: optional } as const;
    const schema = defineSchema({ name: 'x', version: 1, absence: 'vote', key: ['id'], fields });
    const ids = ['1', '2', '3', '4', '5', '6'];
    const datasets = [
      { id: 'north', dataset: ids.map((id) => ({ id, amount: null, sum: `${id}00` })) },
      { id: 'south', dataset: ids.map((id) => ({ id, amount: id === '1' ? '100' : null, sum: null })) },
    ];
    expect((await dryRun({ schema, datasets, seed: 1 } as never)).unfilled).toBeNull();
  });

  it('unless a version that the reader cannot see may have lost a value', async () => {
    const reader = '- - - - - absent';
    const unfilledBeside = async (last: string) =>
      (await faultsOf('integer', [reader, full, full, full, full, last], { reportOf: 'bank-0' })).unfilled;
    expect(await unfilledBeside(full)).toMatchObject({ fields: ['v'] });
    expect(await unfilledBeside('1 2 3 4 5 -')).toBeNull();
  });
});

describe.each(['string', 'date'])('a %s that differs in most rows', (type) => {
  const days = (list: string): string => list.replace(/\S+/g, '2030-$&');
  const booked = days('03-13 03-14 03-15 03-16 03-17 03-18');

  it.each([
    [
      'each bank has the day of its load',
      true,
      days('03-20 03-20 03-20 03-20 03-20 03-21'),
      days('03-22 03-22 03-22 03-22 03-22 03-22'),
    ],
    ['the banks agree on one day', false, booked, days('03-13 04-20 04-20 04-20 04-20 04-20')],
    [
      'one bank is a day later, except in one row',
      false,
      booked,
      days('03-14 03-15 03-16 04-27 03-18 03-19'),
    ],
    ['two loads overlap', true, booked, days('03-15 03-16 03-17 03-18 03-19 03-20')],
    ['one bank has the days in the wrong rows', false, booked, days('03-18 03-16 03-13 03-17 03-14 03-15')],
  ])('where %s may be a load time: %s', async (_, mayBeLoadTime, a, b) => {
    expect((await faultsOf(type, [a, b])).disputeCause).toMatchObject({ field: 'v', mayBeLoadTime });
  });
});

describe.each(['string', 'timestamp'])('a %s with a time in each month', (type) => {
  const HOUR = 3600;
  const MONTH = 30 * 24 * HOUR;
  /** Returns times that are later than the first bank's by these numbers of seconds. */
  const laterBy = (seconds: readonly number[]): string =>
    seconds.map((delay, i) => new Date(Date.UTC(2030, i, 13, 9, i, 7 + delay)).toISOString()).join(' ');

  it.each([
    ['summer time, and a month in one row', false, [1, 1, 1, 2, 2, 2 + 30 * 24].map((hours) => hours * HOUR)],
    ['a few seconds, and a month in one row', false, [2, 5, 1, 3 + MONTH, 4, 2]],
    ['a few seconds or minutes', true, [2, 500, 1, 30, 4, 2]],
    ['the time until one later load', true, [6, 5, 4, 3, 2, 1].map((months) => months * MONTH + months)],
  ])('that differs by %s may be a load time: %s', async (_, mayBeLoadTime, delays) => {
    const columns = [laterBy(delays.map(() => 0)), laterBy(delays)];
    expect((await faultsOf(type, columns)).disputeCause).toMatchObject({ field: 'v', mayBeLoadTime });
  });
});

it('days with their day and month swapped are no load time', async () => {
  const column = (format: string) => [1, 2, 4, 5, 6, 7].map((n) => format.replace('#', String(n))).join(' ');
  const { disputeCause } = await faultsOf('date', [column('2030-03-0#'), column('2030-0#-03')]);
  expect(disputeCause).toMatchObject({ mayBeLoadTime: false });
});
