import { describe, expect, it } from 'vitest';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { verifyPairResult } from '../../../src/matching/core/pair/document.js';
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
  ])('confirms all pairs of the parties %s in results that verify', async (banks, confirmed) => {
    const result = await simulateMatching(generate(banks));
    expect(result).toMatchObject({ agreement: true, violations: [], pairs: { confirmed, unconfirmed: 0 } });
    expect(result.traffic.byLabel.commitment!.messages).toBe(2 * confirmed);
    await expect(
      verifyPairResult(manifestDocument(result.manifest), result.parties[0]!.results[0]),
    ).resolves.toMatchObject({
      period: 1,
    });
  });

  it('repeats a run with a seed, and draws fresh keys and salts without one', async () => {
    const secretOf = async (seed?: number) =>
      (await simulateMatching({ ...generate('ab'), seed })).parties[0]!.coSigned[0]!.bodyKey;
    expect(await secretOf(1)).toEqual(await secretOf(1));
    expect(await secretOf()).not.toEqual(await secretOf());
  });

  it.each([
    ['silent', 'PAIR_NO_ANSWER'],
    ['change-rows', 'PAIR_ROWS_CHANGED'],
    ['withhold-signature', 'PAIR_SIGNATURE_AWAITED'],
    ['two-results', 'PAIR_SIGNATURE_AWAITED'],
  ])('lets a party with the strategy %s spoil only its own pairs', async (adversary, reason) => {
    const adversaries = byzantine('b', adversary);
    const result = await simulateMatching({ ...generate('dbca'), adversaries, seed: 1 });
    expect(result).toMatchObject({
      agreement: true,
      violations: [],
      pairs: { confirmed: 3, unconfirmed: 3 },
    });
    expect(result.parties[0]!.statuses.filter(({ problem }) => problem)).toMatchObject([
      { counterparty: 'b', problem: reason },
    ]);
  });

  it('lets two of four parties match while the other two are down', async () => {
    const adversaries = new Map([...byzantine('b', 'silent'), ...byzantine('c', 'silent')]);
    const result = await simulateMatching({ ...generate('abcd'), adversaries, seed: 1 });
    expect(result).toMatchObject({ agreement: true, pairs: { confirmed: 1, unconfirmed: 5 } });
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
