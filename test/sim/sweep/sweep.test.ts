import { describe, expect, it } from 'vitest';
import { type AdversaryName, type SweepOptions, simulate, sweep } from '../../../src/sim/index.js';
import { planGrid } from '../../../src/sim/sweep/grid.js';

describe('sweep', () => {
  it.each<SweepOptions>([
    { banks: [4, 5], records: [40], divergence: [0, 0.2], seed: 3 },
    { banks: [4], records: [30], disputed: [0.1], adversary: ['silent', 'falsify', 'equivocate'] },
    { banks: [4], records: [5], divergence: [0.4], profile: ['private'] },
  ])('has the figures of simulate at every point of %j', async (options) => {
    const { rows, seed } = await sweep(options);
    for (const row of rows) {
      const { banks, records, divergence, disputed, profile, adversary } = row;
      const adversaries = adversary === 'none' ? [] : [adversary as AdversaryName];
      const { report } = await simulate({ banks, records, divergence, disputed, profile, adversaries, seed });
      expect(row).toMatchObject({
        agreement: true,
        violations: [],
        bytes: report.bytes.total,
        messages: report.messages.total,
        rounds: report.rounds,
        oprfBytes: report.oprf?.bytes ?? 0,
        naiveBytes: report.naive.bytes,
        naiveCompressedBytes: report.naive.compressedBytes,
        lowerBoundBytes: report.lowerBoundBytes,
      });
    }
  });

  it('counts one compressed upload for each bank and the corrections as the bytes of the hub', async () => {
    const calls: number[][] = [];
    const onProgress = (done: number, total: number) => void calls.push([done, total]);
    const { rows } = await sweep({ banks: [4], records: [40], divergence: [0.2], onProgress });
    const { naiveCompressedBytes, lowerBoundBytes, hubBytes } = rows[0]!;
    const digestBytes = 37;
    expect(lowerBoundBytes).toBeGreaterThan(0);
    expect(hubBytes).toBe(naiveCompressedBytes! / 3 - 4 * digestBytes + lowerBoundBytes);
    expect(calls).toEqual([
      [0, 1],
      [1, 1],
    ]);
  });
});

describe('the grid of a sweep', () => {
  it('has every combination, with numbers in ascending order', () => {
    const { points } = planGrid({ banks: [10, 4], records: [100, 20] });
    expect(points.map(({ banks, records }) => `${banks}/${records}`)).toEqual([
      '4/20',
      '4/100',
      '10/20',
      '10/100',
    ]);
  });

  const many = Array.from({ length: 400 }, (_, i) => i + 1);
  it.each<[object, string]>([
    [{ banks: 4 }, 'banks is not a list'],
    [{ records: [] }, 'records is an empty list'],
    [{ records: [5, 5] }, 'records lists 5 twice'],
    [{ records: [null] }, 'records lists null'],
    [{ banks: [4, 1.5] }, 'banks is 1.5, not a whole number'],
    [{ divergence: [2] }, 'divergence is 2, not a share'],
    [{ divergence: [0.6], disputed: [0, 0.6] }, 'disputed and divergence are above 1'],
    [{ profile: ['secret'] }, 'profile is "secret", not one of'],
    [{ banks: [3], profile: ['private'] }, 'private protects nothing'],
    [{ banks: [3, 4], adversary: ['silent'] }, 'silent needs at least 4 banks'],
    [{ adversary: ['nobody'] }, 'unknown adversary "nobody"'],
    [{ bank: [4] }, 'bank is not an option'],
    [{ records: many, divergence: many.map((i) => i / 400), force: true }, '480,000 runs'],
  ])('refuses bad options (%#)', (options, message) => {
    expect(() => planGrid(options)).toThrow(message);
  });

  it('is refused with an estimate if it is too large, unless it is forced', () => {
    const large = { banks: [100], records: [1_000_000] };
    expect(() => planGrid(large)).toThrow(
      /^force is needed .* 1 run would take roughly \d+ \w+ of processor time/,
    );
    expect(planGrid({ ...large, force: true }).points).toHaveLength(1);
  });
});
