import { expect, it } from 'vitest';
import { votingAttacks } from './voting.js';

it.each(Object.entries(await votingAttacks()))('no rule is broken if %s', (_, attack) => {
  expect(attack()).toEqual([]);
});
