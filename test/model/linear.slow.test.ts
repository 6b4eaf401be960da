import { describe, expect, it } from 'vitest';
import { explorePruning } from './linear/pruning.js';
import { exploreRejoining } from './linear/rejoining.js';
import { exploreWishes } from './linear/wishes.js';

describe('wishes for views', () => {
  it('bring all honest replicas into one view, and never one that only a Byzantine replica wants', () => {
    expect(exploreWishes(2)).toEqual({ states: 25_367, broken: null });
  });

  it.each([
    ['one wish is joined', { faults: 0, quorum: 3 }, 'unprovoked'],
    ['only a quorum is joined', { faults: 2, quorum: 3 }, 'apart'],
    ['f + 1 wishes open a view', { faults: 1, quorum: 2 }, 'apart'],
  ])('do not when %s', (_, rules, broken) => {
    expect(exploreWishes(2, rules).broken).toBe(broken);
  });
});

describe('pruning the log of a height at a timeout', () => {
  it('changes no answer of the safety rules', () => {
    expect(explorePruning(2)).toEqual({ logs: 1512, same: true });
  });

  it.each(['locked', 'signed'])('would change an answer if it dropped the %s records', (lost) => {
    expect(explorePruning(2, (kept) => kept.filter(({ type }) => type !== lost)).same).toBe(false);
  });
});

describe('a replica that lost its log', () => {
  it('votes again one height after its nonce is reported, and never where it may have voted before', () => {
    expect(exploreRejoining(4)).toEqual({ runs: 160, broken: null });
  });

  it('would vote twice if its nonce could be older than the loss', () => {
    expect(exploreRejoining(4, false).broken).toBe('twice');
  });
});
