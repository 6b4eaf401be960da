import { describe, expect, it } from 'vitest';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { verifyPeriodSeal } from '../../../src/matching/core/period/seal.js';
import { simulateMatching } from '../../../src/matching/sim/simulate-matching.js';
import type { MatchingAdversary } from '../../../src/matching/sim/types.js';
import { Random } from '../../../src/protocol/local/random.js';
import { generateBooks } from '../../../tools/bench/matching/generate-books.js';

const generate = (banks: string) => {
  const { schema, books } = generateBooks({ banks: [...banks], payments: 30, random: new Random(1) });
  return { schema, books };
};
const byzantine = (party: string, adversary: string) => new Map([[party, adversary as MatchingAdversary]]);

describe('simulateMatching', () => {
  it.each([
    ['ba', 1],
    ['cab', 3],
  ])('confirms all pairs of the parties %s under a seal that verifies', async (banks, confirmed) => {
    const result = await simulateMatching(generate(banks));
    expect(result).toMatchObject({ agreement: true, violations: [], pairs: { confirmed, unconfirmed: 0 } });
    expect(result.traffic.byLabel.offer!.messages).toBe(2 * confirmed);
    await expect(verifyPeriodSeal(manifestDocument(result.manifest), result.seal)).resolves.toMatchObject({
      period: 1,
    });
  });

  it('repeats a run with a seed, and draws fresh keys and salts without one', async () => {
    const secretOf = async (seed?: number) =>
      (await simulateMatching({ ...generate('ab'), seed })).parties[0]!.end!.confirmed[0]!.bodyKey;
    expect(await secretOf(1)).toEqual(await secretOf(1));
    expect(await secretOf()).not.toEqual(await secretOf());
  });

  it.each([
    ['silent', 'incomplete'],
    ['change-rows', 'PAIR_ROWS_CHANGED'],
    ['withhold-signature', 'incomplete'],
    ['block-close', 'not-sealed'],
  ])('lets a party with the strategy %s spoil only its own pairs', async (adversary, reason) => {
    const adversaries = byzantine('b', adversary);
    const result = await simulateMatching({ ...generate('dbca'), adversaries, seed: 1 });
    expect(result).toMatchObject({
      agreement: true,
      violations: [],
      pairs: { confirmed: 3, unconfirmed: 3 },
    });
    expect(result.parties[0]!.end!.unconfirmed).toEqual([{ peer: 1, counterparty: 'b', reason }]);
  });

  it('reports that there is no agreement if one of two parties is silent', async () => {
    const result = await simulateMatching({
      ...generate('ab'),
      adversaries: byzantine('b', 'silent'),
      seed: 1,
    });
    expect(result).toMatchObject({ agreement: false, seal: null, pairs: { confirmed: 0, unconfirmed: 1 } });
    expect(result.violations).toEqual(['termination: in period 1, a has no seal']);
  });

  it.each([
    ['one party', { books: new Map([['a', []]]) }],
    ['an unknown party', { adversaries: byzantine('x', 'silent') }],
    ['an unknown strategy', { adversaries: byzantine('a', 'falsify') }],
    ['no honest party', { adversaries: new Map([...byzantine('a', 'flood'), ...byzantine('b', 'flood')]) }],
  ])('refuses %s', async (_, options) => {
    await expect(simulateMatching({ ...generate('ab'), ...options })).rejects.toMatchObject({
      code: 'OPTION_INVALID',
    });
  });
});
