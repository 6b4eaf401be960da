import { describe, expect, it } from 'vitest';
import { simulate, sweep } from '../../../src/sim/index.js';

const NIGHTS = { banks: 4, records: 40, churn: 0.25, divergence: 0, owned: true } as const;

describe('generated payments with owners', () => {
  it('bring every change of an owner to the table, and no bank has a break', async () => {
    const { report, breaks } = await simulate({ ...NIGHTS, epochs: 3, profile: 'guarded' });
    expect(report).toMatchObject({ violations: [], accuracy: 1, epochs: 3 });
    expect(report.disclosed.rawRecords).toBe(10);
    expect(breaks).toEqual([]);
  });

  it('cost OPRF evaluations only at the owner of a change', async () => {
    const { report } = await simulate({ ...NIGHTS, records: 8, profile: 'private' });
    const [first, second] = report.byEpoch.map(({ bytes }) => bytes.byStep.oprf!);
    expect(report).toMatchObject({ violations: [], accuracy: 1 });
    expect(second).toBeLessThan(first! / 4);
  });

  it('are compared with a broadcast in which only the owner sends a change', async () => {
    const grid = { banks: [4], records: [40], divergence: [0], churn: 1, epochs: 2 };
    const [withOwners, byAll] = [await sweep({ ...grid, owned: true }), await sweep(grid)];
    expect([withOwners.owned, byAll.owned]).toEqual([true, undefined]);
    // One of four banks sends each row, which is longer by its code.
    for (const epoch of [0, 1]) {
      const share = withOwners.rows[epoch]!.naiveChangesBytes / byAll.rows[epoch]!.naiveChangesBytes;
      expect(share).toBeGreaterThan(1 / 4);
      expect(share).toBeLessThan(1 / 3);
    }
  });
});
