import { expect, it } from 'vitest';
import { attack, FETCHING_ATTACKS } from './fetching.js';

it.each(Object.keys(FETCHING_ATTACKS))('no rule is broken if %s', async (title) => {
  await expect(attack(title)).resolves.toBeUndefined();
});
