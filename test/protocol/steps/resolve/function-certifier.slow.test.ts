import { expect, it } from 'vitest';
import { certifierAttacks } from './function-certifier-attacks.js';

// test/model/resolution.slow.test.ts runs the search.
const { 'anything happens among four executors': _, ...attacks } = await certifierAttacks();

it.each(Object.entries(attacks))('no rule of the resolution is broken if %s', (_, attack) => {
  expect(attack()).toEqual([]);
});
