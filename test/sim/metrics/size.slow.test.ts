import { describe, expect, it } from 'vitest';
import type { SimulationReport } from '../../../src/report/model/report.js';
import { simulationReport } from '../../../src/sim/simulate/generated-plan.js';
import { expectSound } from '../simulate/sound-report.js';

const ratio = ({ naive, bytes }: SimulationReport): number => naive.bytes / bytes.total;

describe('the size of messages', () => {
  it('ten banks, 10,000 records, 1% divergence, three Byzantine banks: sixty times less than naive broadcast', async () => {
    const report = await simulationReport({
      banks: 10,
      records: 10_000,
      divergence: 0.01,
      adversaries: ['falsify'],
    });
    expectSound(report);
    expect(report.perBank.filter(({ state }) => state === 'divergent')).toHaveLength(3);
    expect(ratio(report)).toBeGreaterThanOrEqual(60);
    // Whatever is decided is right; only what is reported as open is not there.
    const open = report.keys.unresolved + report.keys.unvouched;
    expect(report.accuracy! * report.truthCells!).toBeGreaterThanOrEqual(
      report.truthCells! - 8 * open - 1e-6,
    );
  });

  it('a certificate is one signature and a bit for each bank', async () => {
    for (const banks of [4, 5, 6, 7, 10, 31]) {
      const { certificateBytes } = await simulationReport({ banks, records: 10, statistics: 'none' });
      expect(certificateBytes).toBeGreaterThan(96);
      expect(certificateBytes).toBeLessThanOrEqual(96 + Math.ceil(banks / 8) + 64);
    }
  });

  it('thirty-one banks agree on a thousand records, ten of them lying', { tags: 'long' }, async () => {
    const report = await simulationReport({ banks: 31, records: 1000, adversaries: ['falsify'] });
    expectSound(report);
    expect(ratio(report)).toBeGreaterThan(40);
  });

  it('twenty disputed keys among 2,000 cost less than a tenth of naive broadcast', async () => {
    const report = await simulationReport({ banks: 4, records: 2000, divergence: 0, disputed: 0.01 });
    expectSound(report);
    expect(report.keys).toMatchObject({ disputed: 20, unresolved: 0 });
    expect(ratio(report)).toBeGreaterThan(10);
  });

  it('an epoch that follows another takes 125 kB among ten banks, and less than naive broadcast of 24 records among four', async () => {
    const second = await simulationReport({ banks: 10, records: 1000, epochs: 2, churn: 0.01 });
    expect(second.bytes.total).toBeLessThan(125_000);
    expect(
      ratio(await simulationReport({ banks: 4, records: 24, divergence: 0, epochs: 2, churn: 1 })),
    ).toBeGreaterThan(1);
  });

  it('above 16 banks votes and statuses go to the leader, so the messages are linear where nothing is sliced', async () => {
    const report = await simulationReport({ banks: 33, records: 20, divergence: 0, statistics: 'none' });
    expectSound(report);
    expect(report.messages.total).toBeLessThanOrEqual(16 * 33);
  });

  it('where nobody differs the bytes stop growing once the first sketch has 256 symbols', async () => {
    const bytes = async (records: number): Promise<number> =>
      (await simulationReport({ banks: 4, records, divergence: 0, statistics: 'none' })).bytes.total;
    const full = await bytes(7000);
    expect(await bytes(21_000)).toBeLessThan(1.05 * full);
    expect(await bytes(400)).toBeLessThan(0.5 * full);
  });
});
