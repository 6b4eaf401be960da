import { describe, expect, it } from 'vitest';
import { type Rules, search } from './oprf-budget/search.js';

const RULES: Rules = { rank: 2, realigns: true, limitsPeriod: true };
const CUMULATIVE_ONLY = { realigns: false, limitsPeriod: false };

describe('the model of an OPRF budget that follows the table', () => {
  it.each(['guessing', 'waiting'] as const)('finds no violation of the bound on %s', (property) => {
    const { found, states } = search(RULES, property);
    expect(found).toBeNull();
    expect(states).toBeGreaterThan(1000);
  });

  it.each([
    ['waiting', CUMULATIVE_ONLY],
    ['guessing', CUMULATIVE_ONLY],
    ['waiting', { realigns: false }],
    ['guessing', { limitsPeriod: false }],
    ['guessing', { rank: 1 }],
    ['waiting', { rank: 3 }],
  ] as const)('finds too much %s with %j', (property, change) =>
    expect(search({ ...RULES, ...change }, property).found).toBe(property),
  );
});
