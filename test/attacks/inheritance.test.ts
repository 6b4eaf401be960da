import { expect, it } from 'vitest';
import { inheritanceAttacks } from './inheritance.js';

it.each(Object.entries(await inheritanceAttacks()))('no rule is broken if %s', (_, attack) => {
  expect(attack()).toEqual([]);
});
