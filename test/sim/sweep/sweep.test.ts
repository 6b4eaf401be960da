import { describe, expect, it } from 'vitest';
import { type AdversaryName, type SweepOptions, simulate, sweep } from '../../../src/sim/index.js';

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
