import { describe, expect, it } from 'vitest';
import { matchingRules } from '../../../src/data/matching-rules/compile.js';
import { Random } from '../../../src/protocol/local/random.js';
import { generateBooks } from '../../../tools/bench/matching/generate-books.js';

const generate = (seed: number) =>
  generateBooks({ banks: ['a', 'b', 'c'], payments: 600, errorRate: 0.5, random: new Random(seed) });

describe('generated books', () => {
  const { schema, books, truth } = generate(1);

  it('depend only on the options', () => {
    expect(generate(1).books).toEqual(books);
    expect(generate(2).books).not.toEqual(books);
  });

  it('have a truth for each row, with every kind of error', () => {
    const ids = [...books.values()].flat().map(({ id }) => id);
    expect(ids.toSorted()).toEqual([...truth.keys()].sort());
    const errors = new Set([...truth.values()].map(({ error }) => error));
    expect(errors).toEqual(
      new Set([null, 'late', 'typo', 'unreferenced', 'split', 'batch', 'fee', 'missing', 'duplicate', 'tie']),
    );
  });

  it('book a payment with opposite totals, unless its error is in the amount', () => {
    const { amount } = matchingRules(schema);
    const totals = new Map<number, bigint>();
    for (const { id, values } of [...books.values()].flat()) {
      const { payment, error } = truth.get(id)!;
      if (error === 'fee' || error === 'missing' || error === 'duplicate' || error === 'tie') continue;
      totals.set(payment, (totals.get(payment) ?? 0n) + (values[amount] as bigint));
    }
    expect(new Set(totals.values())).toEqual(new Set([0n]));
  });
});
