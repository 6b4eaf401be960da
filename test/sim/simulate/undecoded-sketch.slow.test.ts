import { expect, it } from 'vitest';
import { simulate } from '../../../src/sim/index.js';

// With this seed, two items of one bank share all 340 symbols that the leader may request.
it('raises no alarm if a sketch by chance does not decode, and its bank joins by request', async () => {
  const { report } = await simulate({ banks: 7, records: 1000, divergence: 0, disputed: 0.05, seed: 1 });

  expect(report.bytes.byStep['inclusion-request']).toBeGreaterThan(0);
  expect(report.violations).toEqual([]);
});
