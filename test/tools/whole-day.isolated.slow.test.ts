import { expect, it } from 'vitest';
import { bankBranches, broadcastBytes, daysOf, generated } from '../../tools/measurements/day-cases.js';

/** The most that an idle link may cost in a day, in each direction. */
const IDLE_BYTES = 20_000;

it('two services wait for a day at no more than the limit of an idle link, with their statuses', async () => {
  const { firstDay, secondDay, firstEpoch, epoch } = await daysOf(generated(2, 10));

  expect(firstEpoch).toBeGreaterThan(1000);
  expect(firstDay - firstEpoch).toBeGreaterThan(secondDay - epoch);
  expect(epoch).toBeGreaterThan(1000);
  expect(secondDay - epoch).toBeGreaterThan(IDLE_BYTES / 2);
  expect(secondDay - epoch).toBeLessThanOrEqual(2 * IDLE_BYTES);
  expect(secondDay).toBeLessThan(firstDay);
});

it('the README’s seven banks send at most 1.5 MB in their second day', {
  tags: 'long',
  timeout: 600_000,
}, async () => {
  const consortium = bankBranches();

  const { secondDay } = await daysOf(consortium);

  expect(secondDay).toBeLessThanOrEqual(1_500_000);
  expect(secondDay / broadcastBytes(consortium)).toBeLessThanOrEqual(0.08);
});
