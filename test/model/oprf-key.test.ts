import { describe, expect, it } from 'vitest';
import { searchShares, WEAKENINGS } from './oprf-key/shares.js';

describe('the OPRF key', () => {
  it('stays secret and usable through all thefts, losses and reconfigurations among seven banks', () =>
    expect(searchShares(7)).toEqual({ states: 6874, found: null, run: [] }));

  it.each(WEAKENINGS)('has the expected violation if %s', (_, rules, found) =>
    expect(searchShares(6, rules).found).toBe(found),
  );
});
