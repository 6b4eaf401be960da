import { expect, it } from 'vitest';
import { searchDecisions } from './decisions/search.js';

/** Locking needs at least two rounds, and an older lock needs three attempts to do harm. */
const LONGER = { honest: 3, byzantine: 1, threshold: 3, attempts: 3, rounds: 2 };

it('only one outcome is certified in three attempts, unless an older lock replaces a later one', {
  tags: 'long',
}, () => {
  expect(searchDecisions(LONGER)).toEqual({ states: 342_968, certified: 1 });
  expect(searchDecisions(LONGER, { updateLock: (state, lock) => ({ ...state, lock }) }).certified).toBe(2);
});
