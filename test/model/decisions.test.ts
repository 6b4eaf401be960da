import { describe, expect, it } from 'vitest';
import { enterAttempt } from '../../src/extensions/replication/core/decisions/lock.js';
import { type LockRules, searchDecisions } from './decisions/search.js';

const FOUR = { honest: 3, byzantine: 1, threshold: 3, attempts: 2, rounds: 3 };

describe('the locking rule of decisions, in every state', () => {
  it('lets one outcome be certified and never both, in two attempts', () => {
    expect(searchDecisions(FOUR)).toEqual({ states: 15_385, certified: 1 });
  });

  it.each<[string, typeof FOUR, Partial<LockRules>]>([
    [
      'a lock does not bind',
      FOUR,
      { enterAttempt: (state, attempt, opinion) => enterAttempt({ ...state, lock: null }, attempt, opinion) },
    ],
    [
      'the last round does not lock',
      FOUR,
      {
        nextRound: (state, rounds) => (state.round < rounds ? { ...state, round: state.round + 1 } : null),
      },
    ],
    [
      'a bank votes twice in an attempt',
      { ...FOUR, attempts: 1 },
      { enterAttempt: (state, attempt, opinion) => enterAttempt({ ...state, attempt: 0 }, attempt, opinion) },
    ],
    ['there is one Byzantine bank too many', { ...FOUR, honest: 2, byzantine: 2 }, {}],
    ['a majority of three includes a Byzantine bank', { ...FOUR, honest: 2, threshold: 2 }, {}],
  ])('fails where %s', (_, bounds, weakened) => {
    expect(searchDecisions(bounds, weakened).certified).toBe(2);
  });
});
