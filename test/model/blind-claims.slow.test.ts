import { expect, it } from 'vitest';
import { searchBlindClaims } from './blind-claims/search.js';

it.each([4, 5, 6, 7])(
  'no draft of %i banks opens a key to a blind claim, or closes an honest one',
  (banks) => {
    const { cases, found } = searchBlindClaims(banks, 13);
    expect(found).toBeNull();
    expect(cases).toBeGreaterThan(10 * banks);
  },
);

it('the search finds the theft that protocol 12 allows', () => {
  expect(searchBlindClaims(4, 12).found).toMatch(/^a blind claim opens the key/);
});
