import { describe, expect, it } from 'vitest';
import { searchShares, WEAKENINGS } from './tag-key/shares.js';

describe('the key of tags', () => {
  it('stays secret and usable through all thefts, losses and successions among seven banks', () =>
    expect(searchShares(7)).toEqual({ states: 6874, found: null, run: [] }));

  it.each(WEAKENINGS)('fares as stated if %s', (_, rules, found) =>
    expect(searchShares(6, rules).found).toBe(found),
  );
});
