import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import type { BookRow } from '../../../src/matching/core/types.js';
import { booksOf } from '../../../tools/bench/matching/books-of.js';
import { Adversary, MATCHING_ADVERSARIES } from '../../campaign/matching/adversaries.js';
import { describeWithExternalData, externalPath } from '../../external-data.js';
import { allMatches } from '../core/matcher/all-matches.js';
import { matchBooks } from './simulate-matching.js';
import type { SimulatedMatching } from './types.js';

const schema = parseSchema({
  name: 'interchange',
  version: 1,
  fields: { counterparty: { type: 'string' }, hour: { type: 'string' }, flow: { type: 'integer' } },
  matching: {
    counterparty: 'counterparty',
    amount: 'flow',
    mirror: { flow: 'negate' },
    passes: [{ key: ['hour'], tolerance: { flow: { absolute: '1', relative: '0.01' } } }],
  },
});

function readBooks(): Map<string, BookRow[]> {
  const text = gunzipSync(readFileSync(externalPath('data/interchange/flows.csv.gz'))).toString();
  const books = new Map<string, BookRow[]>();
  for (const [id, line] of text.trim().split('\n').slice(1).entries()) {
    const [party, counterparty, hour, flow] = line.split(',') as [string, string, string, string];
    if (!books.has(party)) books.set(party, []);
    books.get(party)!.push({ id: `${id}`, counterparty, values: [counterparty, hour, BigInt(flow)] });
  }
  return books;
}

function tally(kinds: readonly string[]): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const kind of kinds) counts[kind] = (counts[kind] ?? 0) + 1;
  return counts;
}

/** Classifies the flows between these parties directly from the books. */
function expectedCounts(books: Map<string, BookRow[]>, parties: ReadonlySet<string>): Record<string, number> {
  const flows = new Map<string, number>();
  for (const [party, rows] of books)
    for (const { values } of rows) flows.set(`${party},${values.slice(0, 2)}`, Number(values[2]));
  return tally(
    [...flows].flatMap(([key, ours]) => {
      const [party, counterparty, hour] = key.split(',') as [string, string, string];
      const theirs = flows.get(`${counterparty},${party},${hour}`);
      if (party > counterparty || !parties.has(party) || !parties.has(counterparty) || theirs === undefined)
        return [];
      const gap = Math.abs(ours + theirs);
      const isTolerated = gap <= 1 || 100 * gap <= Math.max(Math.abs(ours), Math.abs(theirs));
      return gap === 0 ? 'exact' : isTolerated ? 'within-tolerance' : 'with-differences';
    }),
  );
}

const confirmedCounts = (
  { parties }: SimulatedMatching,
  among: ReadonlySet<string>,
): Record<string, number> =>
  tally(
    parties
      .flatMap(({ name, coSigned }) => (among.has(name) ? coSigned.map(({ outcome }) => outcome) : []))
      .filter(({ side, counterparty }) => side === 'first' && among.has(counterparty))
      .flatMap(({ matches }) => allMatches(matches).map(({ kind }) => kind)),
  );

describeWithExternalData('one period among 62 grid operators', () => {
  const books = readBooks();
  const all = new Set(books.keys());

  it('confirms every pair with the known counts', { timeout: 300_000 }, async () => {
    const result = await matchBooks(booksOf(schema, books), 0, { schema, seed: 1 });
    expect(result).toMatchObject({
      agreement: true,
      violations: [],
      pairs: { confirmed: 1891, unconfirmed: 0 },
    });
    const known = { exact: 24_537, 'within-tolerance': 2662, 'with-differences': 7023 };
    expect(confirmedCounts(result, all)).toEqual(known);
    expect(expectedCounts(books, all)).toEqual(known);
    const offered = result.parties.flatMap(({ coSigned }) =>
      coSigned.flatMap(({ outcome }) => outcome.ownRows),
    );
    expect([...books.values()].flat().length - offered.length).toBe(2651);
  });

  it('gives the honest pairs the same counts beside 20 Byzantine parties', { timeout: 600_000 }, async () => {
    // These rules have no free text, so a party with false mentions would be an honest one.
    const strategies = MATCHING_ADVERSARIES.filter((name) => name !== 'false-mentions');
    const indexes = [...[...all].keys()].filter((i) => i % 3 === 2);
    const byzantine = new Map(
      indexes.map((party, i) => [party, new Adversary(strategies[i % strategies.length]!)]),
    );
    const honest = new Set([...all].filter((_, i) => !byzantine.has(i)));
    const result = await matchBooks(booksOf(schema, books), 0, { schema, byzantine, seed: 1 });
    expect(byzantine.size).toBe(result.manifest.faults);
    expect(result).toMatchObject({ agreement: true, violations: [] });
    expect(result.pairs.unconfirmed).toBeGreaterThan(500);
    expect(confirmedCounts(result, honest)).toEqual(expectedCounts(books, honest));
  });
});
