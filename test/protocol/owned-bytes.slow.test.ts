import { expect, it } from 'vitest';
import { ownedNight } from '../../tools/measurements/owned-night.js';

it('sends 1,000 owned changes in at most 2.5 times the bytes of their compressed broadcast', async () => {
  const { bytes, broadcast } = await ownedNight(4, 1000);
  expect(bytes / broadcast).toBeLessThanOrEqual(2.5);
});
