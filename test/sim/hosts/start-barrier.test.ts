import { expect, it } from 'vitest';
import { simulate } from '../../../src/sim/index.js';

it('every simulated epoch begins at the start barrier, whose cost is outside the totals', async () => {
  const { report } = await simulate({
    banks: 4,
    faults: 1,
    adversaries: ['silent'],
    records: 10,
    epochs: 2,
    seed: 1,
  });
  for (const { barrier, agreement } of report.byEpoch) {
    expect(agreement).toBe(true);
    // Each of the three honest banks tells the two others at least its wish, its readiness and its vote.
    expect(barrier!.messages).toBeGreaterThanOrEqual(3 * 2 * 3);
    expect(barrier!.delays).toBeGreaterThanOrEqual(3);
  }
  expect(Object.keys(report.messages.byStep)).not.toContain('status');
});
