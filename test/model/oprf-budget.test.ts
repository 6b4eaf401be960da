import { describe, expect, it } from 'vitest';
import { type Rules, search } from './oprf-budget/search.js';

const RULES: Rules = {
  isMonotonic: true,
  capsDowntime: true,
  resetsFuture: true,
  outlivesManifest: true,
  saves: true,
};

describe('the model of an OPRF budget', () => {
  it.each(['guessing', 'waiting'] as const)('finds no violation of the bound on %s', (property) => {
    const { found, states } = search(RULES, property);
    expect(found).toBeNull();
    expect(states).toBeGreaterThan(1000);
  });

  it.each([
    ['guessing', 'isMonotonic'],
    ['guessing', 'capsDowntime'],
    ['guessing', 'outlivesManifest'],
    ['waiting', 'resetsFuture'],
    ['waiting', 'saves'],
  ] as const)('finds too much %s without the rule %s', (property, rule) =>
    expect(search({ ...RULES, [rule]: false }, property).found).toBe(property),
  );
});
