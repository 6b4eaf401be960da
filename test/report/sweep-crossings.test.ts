import { expect, it } from 'vitest';
import type { SweepRow } from '../../src/report/model/sweep.js';
import { crossingsOf } from '../../src/report/sweep/crossings.js';
import { sampleRow } from './sample-sweep.js';

const crossings = (...rows: Partial<SweepRow>[]) =>
  crossingsOf(
    rows.map((row) => sampleRow(4, 10, { naiveCompressedBytes: 100, ...row })),
    ['naiveCompressedBytes'],
  );

it('finds a crossing in either direction, where the lines meet on a logarithmic scale', () => {
  expect(crossings({ bytes: 1000 }, { bytes: 10 }, { bytes: 100 })).toMatchObject([
    { index: 0, overtakes: true, share: expect.closeTo(0.5), bytes: expect.closeTo(100) },
    { index: 1, overtakes: false, share: 1 },
  ]);
});

it('finds none beside a run without agreement, or a baseline that was not measured', () => {
  expect(crossings({ bytes: 1000 }, { bytes: 10, agreement: false })).toEqual([]);
  expect(crossings({ bytes: 10 }, { bytes: 10, naiveCompressedBytes: null })).toEqual([]);
});
