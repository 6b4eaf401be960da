import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseSchema } from '../../../../src/data/definition/schema-json.js';
import { matchingRules } from '../../../../src/data/matching-rules/compile.js';
import type { PassDefinition } from '../../../../src/data/matching-rules/definition.js';
import { type MatchingRules, mirrorRow } from '../../../../src/data/matching-rules/rules.js';
import { matchRows } from '../../../../src/matching/core/matcher/match-rows.js';
import { compareRows, SIDES } from '../../../../src/matching/core/rows.js';
import type { ManualMatch, SharedRow } from '../../../../src/matching/core/types.js';
import { allMatches } from './all-matches.js';
import { describeResult, referenceMatch } from './reference-matcher.js';

const text = { type: 'string', optional: true };
const rulesWith = (passes: readonly PassDefinition[], more = {}): MatchingRules =>
  matchingRules(
    parseSchema({
      name: 'test',
      version: 1,
      fields: {
        amount: { type: 'integer' },
        day: { type: 'date', optional: true },
        reference: text,
        currency: { type: 'string' },
        from: text,
        to: text,
      },
      matching: {
        amount: 'amount',
        currency: 'currency',
        mirror: { amount: 'negate', from: { swap: 'to' }, to: { swap: 'from' } },
        calendar: {},
        passes,
        ...more,
      },
    }),
  );

const row = (amount: number, day = 0, reference: string | null = null, currency = 'EUR'): SharedRow => [
  BigInt(amount),
  BigInt(day),
  reference,
  currency,
  null,
  null,
];
const sorted = (first: readonly SharedRow[], second: readonly SharedRow[]) => ({
  first: first.toSorted(compareRows),
  second: second.toSorted(compareRows),
});

const PASSES: readonly PassDefinition[] = [
  { key: ['reference'], tolerance: { amount: { absolute: '1' }, day: { days: 2 } }, ignore: ['from', 'to'] },
  { key: ['from', 'to'], tolerance: { amount: { relative: '0.5' }, reference: { ifBothFilled: true } } },
  { equal: [] },
  { equal: [], window: { day: 6 } },
  { equal: ['reference'], window: { day: { businessDays: 2 } } },
  { equal: [], window: { amount: { absolute: '1', relative: '0.5' } } },
  { equal: [], group: 'reference', window: { day: 3 } },
  { equal: ['reference'], group: 'reference', window: { amount: 2 } },
  { equal: [], group: 'reference', window: { day: 4, amount: 1 } },
  { equal: [], group: 'reference', window: { amount: { relative: '0.5' }, day: 2 } },
];

/** Few values, so that ties, repeated rows and groups are common. */
const anyRows = fc
  .array(
    fc.tuple(
      fc.tuple(
        fc.constantFrom(-2n, 0n, 1n, 2n, 2n, 2n, 3n, 4n, 7n),
        fc.option(fc.bigInt(0n, 12n), { freq: 12 }),
        fc.constantFrom(null, null, 'A', 'B', 'C'),
        fc.constantFrom('EUR', 'EUR', 'EUR', 'EUR', 'USD'),
        fc.constantFrom(null, 'x', 'x', 'y'),
        fc.constantFrom('x', 'y', 'y'),
      ),
      fc.constantFrom(1, 1, 1, 2, 3),
    ),
    { maxLength: 12, size: 'max' },
  )
  .map((runs) =>
    runs.flatMap(([values, count]) => Array.from({ length: count }, (): SharedRow => [...values])),
  );
const anyPasses = fc.shuffledSubarray([...PASSES], { minLength: 1, maxLength: 3 });
const RUNS = { numRuns: 600, seed: 1 };

describe('the matcher', () => {
  it('agrees with a matcher that compares all rows with all', () => {
    const seen = new Set<string>();
    fc.assert(
      fc.property(anyPasses, anyRows, anyRows, (passes, first, second) => {
        const rules = rulesWith(passes);
        const rows = sorted(first, second);
        const lines = describeResult(rows, matchRows(rules, rows));
        expect(lines).toEqual(referenceMatch(rules, { first, second }));
        for (const line of lines) seen.add(line.split(' ')[0]!);
      }),
      RUNS,
    );
    expect(seen.size).toBe(6);
  });

  it('gives the same result from the other side, also under a cap, and uses each row once', () => {
    fc.assert(
      fc.property(anyPasses, anyRows, anyRows, fc.nat(4), (passes, first, second, cap) => {
        const rules = rulesWith(passes, { maxToleratedTotal: `${cap}` });
        const mirrored = (rows: readonly SharedRow[]) => rows.map((each) => mirrorRow(rules, each));
        const rows = sorted(first, second);
        const result = matchRows(rules, rows);
        const theirRows = sorted(mirrored(second), mirrored(first));
        const theirs = matchRows(rules, theirRows);
        const turned = <T>(sides: { first: T; second: T }) => ({ first: sides.second, second: sides.first });
        const turnedBack = describeResult(
          { first: mirrored(theirRows.second), second: mirrored(theirRows.first) },
          {
            ...theirs,
            equal: turned(theirs.equal),
            matches: theirs.matches.map((each) => ({
              ...each,
              ...turned(each),
              differences: each.differences.map((field) => (field < 4 ? field : 9 - field)).sort(),
            })),
            ambiguous: turned(theirs.ambiguous),
            unpaired: turned(theirs.unpaired),
          },
        );
        expect(turnedBack).toEqual(describeResult(rows, result));
        for (const side of SIDES) {
          const used = [...allMatches(result), result.ambiguous, result.unpaired].flatMap(
            (each) => each[side],
          );
          expect(used.sort((a, b) => a - b)).toEqual([...rows[side].keys()]);
        }
      }),
      { ...RUNS, numRuns: 300 },
    );
  });

  it('caps the tolerated differences of each currency, and keeps the smallest', () => {
    const differences = [1, -1, 2, -2, 5];
    const rows = sorted(
      [...differences.map((_, i) => row(100, 0, `R${i}`)), row(100, 0, 'U', 'USD')],
      [...differences.map((by, i) => row(100 + by, 0, `R${i}`)), row(104, 0, 'U', 'USD')],
    );
    const breaksUnder = (cap: number) =>
      matchRows(
        rulesWith([{ key: ['reference'], tolerance: { amount: { absolute: '5' } } }], {
          maxToleratedTotal: `${cap}`,
        }),
        rows,
      )
        .matches.filter(({ kind, differences }) => kind === 'with-differences' && differences[0] === 0)
        .map(({ first }) => rows.first[first[0]!]![2]);
    expect(breaksUnder(11)).toEqual([]);
    expect(breaksUnder(10)).toEqual(['R4']);
    expect(breaksUnder(5)).toEqual(['R2', 'R3', 'R4']);
    expect(breaksUnder(0)).toHaveLength(6);
  });

  it('applies a manual match first, and only if all its rows are open and in one currency', () => {
    const rows = sorted([row(5), row(5), row(9)], [row(5), row(7), row(9, 0, null, 'USD')]);
    const action = (first: SharedRow[], second: SharedRow[]): ManualMatch => ({
      first,
      second,
    });
    const valid = action([row(5), row(5)], [row(7)]);
    const result = matchRows(rulesWith([]), rows, [
      action([row(5), row(5), row(5)], [row(7)]),
      action([row(5)], [row(8)]),
      action([row(9)], []),
      action([row(9)], [row(9, 0, null, 'USD')]),
      valid,
      action([row(5)], [row(5)]),
    ]);
    expect(result.takesEffect).toEqual([valid]);
    expect(result.matches).toEqual([
      { kind: 'manual', pass: null, differences: [], first: [0, 1], second: [1] },
    ]);
    expect(result.unpaired).toEqual({ first: [2], second: [0, 2] });
  });
});

describe('hostile rows', () => {
  const COUNT = 1000;
  const times = (make: (i: number) => SharedRow) => Array.from({ length: COUNT }, (_, i) => make(i));
  const wide = { equal: [], window: { day: 3660 } };
  const cases: Record<string, [PassDefinition, SharedRow[], SharedRow[]]> = {
    'all under one key': [PASSES[0]!, times((i) => row(2 * i, 0, 'K')), times((i) => row(2 * i + 1, 0, 'K'))],
    'sixteen against all under one key': [
      PASSES[0]!,
      times((i) => row(i % 16, 0, 'K')),
      times((i) => row(i, 1, 'K')),
    ],
    'nested in one window': [wide, times((i) => row(1, i)), times((i) => row(1, COUNT + i))],
    'interleaved in one window': [wide, times((i) => row(1, 2 * i)), times((i) => row(1, 2 * i + 1))],
    'equal rows against a whole window': [wide, times(() => row(1, 0)), times((i) => row(1, 1 + i))],
    'in one group': [PASSES[6]!, times((i) => row(i, 0, 'G')), times((i) => row(i, 1, 'G'))],
  };

  it.each(Object.entries(cases))('are compared a bounded number of times: %s', (_, [pass, first, second]) => {
    const rules = rulesWith([pass]);
    const compiled = rules.passes[0]!;
    const comparison = (compiled.type === 'key' ? compiled.comparisons : compiled.window)[0]!;
    const { tiers } = comparison;
    let comparisons = 0;
    Object.defineProperty(comparison, 'tiers', {
      get() {
        comparisons++;
        return tiers;
      },
    });
    matchRows(rules, sorted(first, second));
    // Comparing all with all would take a thousand for each row.
    expect(comparisons / COUNT).toBeLessThan(150);
  });

  it('are ambiguous once their nearest 32 candidates are gone', () => {
    const { matches, ambiguous } = matchRows(
      rulesWith([wide]),
      sorted(
        times((i) => row(1, i)),
        times((i) => row(1, COUNT + i)),
      ),
    );
    expect([matches.length, ambiguous.first.length]).toEqual([32, COUNT - 32]);
  });

  it('end the search for near misses, which says so', () => {
    const rules = rulesWith([]);
    const long = (i: number) => `${i}`.padStart(100, 'x');
    const rows = sorted(
      times((i) => row(1, 0, long(i))),
      times((i) => row(1, 0, long(COUNT + i))),
    );
    expect(matchRows(rules, rows).hasAllProposals).toBe(false);
  });
});
