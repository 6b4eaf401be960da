import { describe, expect, it } from 'vitest';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { pairResultDocument, verifyPairResult } from '../../../src/matching/core/pair/document.js';
import { Random } from '../../../src/protocol/local/random.js';
import { booksOf } from '../../../tools/bench/matching/books-of.js';
import { generateBooks } from '../../../tools/bench/matching/generate-books.js';
import { Adversary } from '../../campaign/matching/adversaries.js';
import { type MatchBooksOptions, resultsOf, runPeriod } from './simulate-matching.js';

/** Runs a period among parties that are named by one letter each. */
async function period(banks: string, options: Omit<MatchBooksOptions, 'schema'> = {}) {
  const { schema, books } = generateBooks({ banks: [...banks], payments: 30, random: new Random(1) });
  const simulation = await runPeriod(booksOf(schema, books), 0, { schema, ...options });
  return { ...resultsOf(simulation), nodes: simulation.nodes };
}

describe('a simulated period', () => {
  it.each([
    ['ba', 1],
    ['cab', 3],
  ])('confirms all pairs of the parties %s in results that verify', async (banks, confirmed) => {
    const result = await period(banks);
    expect(result).toMatchObject({ agreement: true, violations: [], pairs: { confirmed, unconfirmed: 0 } });
    expect(result.traffic.byLabel.commitment!.messages).toBe(2 * confirmed);
    const { book, coSigned } = result.parties[0]!;
    const document = pairResultDocument(book.rules, coSigned[0]!);
    await expect(verifyPairResult(manifestDocument(result.manifest), document)).resolves.toMatchObject({
      period: 1,
    });
  });

  it('repeats a run with a seed, and draws fresh keys and salts without one', async () => {
    const secretOf = async (seed?: number) => (await period('ab', { seed })).parties[0]!.coSigned[0]!.bodyKey;
    expect(await secretOf(1)).toEqual(await secretOf(1));
    expect(await secretOf()).not.toEqual(await secretOf());
  });

  it.each([
    ['silent', 'PAIR_NO_ANSWER'],
    ['change-rows', 'PAIR_ROWS_CHANGED'],
    ['withhold-signature', 'PAIR_SIGNATURE_AWAITED'],
    ['two-results', 'PAIR_SIGNATURE_AWAITED'],
  ] as const)('lets a party with the strategy %s spoil only its own pairs', async (strategy, reason) => {
    const result = await period('dbca', { byzantine: new Map([[1, new Adversary(strategy)]]), seed: 1 });
    expect(result).toMatchObject({
      agreement: true,
      violations: [],
      pairs: { confirmed: 3, unconfirmed: 3 },
    });
    expect(result.nodes.get(0)!.bank.pairs.filter(({ problem }) => problem)).toMatchObject([
      { counterparty: 'b', problem: reason },
    ]);
  });

  it('lets two of four parties match while the other two are down', async () => {
    const byzantine = new Map([1, 2].map((bank) => [bank, new Adversary('silent')]));
    const result = await period('abcd', { byzantine, seed: 1 });
    expect(result).toMatchObject({ agreement: true, pairs: { confirmed: 1, unconfirmed: 5 } });
  });
});
