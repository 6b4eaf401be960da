import { expect, it } from 'vitest';
import { openingAttacks } from '../../../../attacks/openings.js';

it.each(Object.entries(await openingAttacks()))('no rule is broken when %s', (_, attack) => {
  expect(attack()).toEqual([]);
});
