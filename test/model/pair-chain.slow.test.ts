import { describe, expect, it } from 'vitest';
import { CHAIN_WEAKENINGS, searchChain } from './pair-chain/search.js';

describe('a pair’s chain, in every state', () => {
  it.each(['honest', 'byzantine'] as const)(
    'has one result for a parent if the counterparty is %s',
    (counterparty) => {
      expect(searchChain(4, counterparty).found).toBeNull();
    },
  );

  it.each(CHAIN_WEAKENINGS)('fails if %s', (_, counterparty, rules, found) => {
    expect(searchChain(3, counterparty, rules).found).toBe(found);
  });
});
