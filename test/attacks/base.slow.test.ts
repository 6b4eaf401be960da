import { expect, it } from 'vitest';
import { baseAttacks } from './base.js';

it.each(Object.entries(await baseAttacks()))('no rule is broken if %s', (_, attack) => {
  expect(attack()).toEqual([]);
});
