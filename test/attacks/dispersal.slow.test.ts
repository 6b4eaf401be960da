import { expect, it } from 'vitest';
import { dispersalAttacks } from './dispersal.js';

it.each(Object.entries(await dispersalAttacks()))('no rule is broken if %s', (_, attack) => {
  expect(attack()).toEqual([]);
});
