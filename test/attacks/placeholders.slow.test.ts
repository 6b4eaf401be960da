import { describe, expect, it } from 'vitest';
import type { Value } from '../../src/data/schema/value.js';
import { adversaries } from '../../src/sim/adversaries/adversaries.js';
import { Random } from '../../src/virtual/random.js';
import { sweep } from '../sweep.js';
import { createPlaceholderRunner, type Holding, type PlaceholderTerms } from './placeholder-epochs.js';
import { placeholderAttacks } from './placeholders.js';

it.each(Object.entries(await placeholderAttacks()))('the rules hold if %s', (_, attack) => {
  expect(attack()).toEqual([]);
});

it.each([12, 13])('protocol %i allows no unreadable rows', async (protocol) => {
  const run = await createPlaceholderRunner();
  expect(() => run({ fields: {}, protocol }, [[[], []]])).toThrow('needs protocol 14');
});

const INTEGER = { type: 'integer' };
const ABSTAINS = { optional: true, empty: 'abstain' };
const TRUSTED = { authority: ['bank-0', 'bank-1'] };
/** Fields that are drawn together. Every bank has the first, so that a forged record can differ from all others. */
const FIELD_SETS = [
  { median: { ...INTEGER, resolve: 'median' } },
  { mean: { ...INTEGER, resolve: 'trimmed-mean' } },
  { near: { ...INTEGER, tolerance: '10' } },
  { latest: { ...INTEGER, resolve: { latest: 'day' } }, day: { type: 'date' } },
  { trusted: { ...INTEGER, resolve: TRUSTED } },
  { rating: { ...INTEGER, ...ABSTAINS, resolve: TRUSTED } },
  { note: { ...INTEGER, ...ABSTAINS } },
  { price: { ...INTEGER, resolve: TRUSTED }, unit: { ...INTEGER, ...ABSTAINS, resolve: { with: 'price' } } },
];

/** Draws a schema, and for each key what the honest banks hold and what the Byzantine ones claim. */
function drawKeys(random: Random, honest: number, faults: number, count: number) {
  const fields = Object.assign({ amount: INTEGER }, ...random.shuffle([...FIELD_SETS]).slice(0, 2));
  const definitions = Object.values<{ empty?: string }>(fields);
  const keys = Array.from({ length: count }, (): Holding[] => {
    const usual = random.pick([10n, 20n]);
    const lacking = random.pick([0, 0, 0.1, 0.5]);
    const spoiling = random.pick([0, 0.1, 0.3, 0.6]);
    const straying = random.pick([0, 0.1, 0.3]);
    const drawValue = ({ empty }: { empty?: string }): Value => {
      if (empty && random.chance(0.5)) return null;
      return random.chance(straying) ? random.pick([10n, 20n, 30n]) : usual;
    };
    const held = Array.from({ length: honest }, (_, bank): Holding => {
      if (random.chance(lacking)) return null;
      return random.chance(spoiling) ? bank : definitions.map(drawValue);
    });
    const drawClaim = () => random.pick([honest, 255, random.int(honest), random.int(honest), null]);
    const joint = random.chance(0.5) ? drawClaim() : undefined;
    return [...held, ...Array.from({ length: faults }, () => (joint === undefined ? drawClaim() : joint))];
  });
  const recordOf = (value: bigint): Holding => definitions.map(() => value);
  return { fields, keys, recordOf };
}

describe('placeholders of Byzantine banks', async () => {
  const run = await createPlaceholderRunner();
  const consortia = [
    [4, 'shared', 'abstain', 120],
    [5, 'guarded', 'vote', 120],
    [7, 'shared', 'vote', 120],
    [4, 'private', 'vote', 20],
  ] as const;
  const cases = Array.from({ length: sweep(1, 10) }, (_, i) =>
    consortia.map((each) => [...each, i + 1] as const),
  );

  it.each(cases.flat())(
    'give the table that withheld records give, among %i banks under %s and %s (%i keys, seed %i)',
    (banks, profile, absence, count, seed) => {
      const faults = Math.floor((banks - 1) / 3);
      const honest = banks - faults;
      const { fields, keys, recordOf } = drawKeys(
        new Random(seed).fork(profile + banks),
        honest,
        faults,
        count,
      );
      const terms: PlaceholderTerms = { fields, profile, absence };
      const sealed = keys.map((held, id) => held.map(() => (id % 2 === 0 ? recordOf(10n) : null)));
      const forged = keys.map((held) =>
        held.map((own, bank) =>
          bank >= honest && typeof own === 'number' ? recordOf(700n + BigInt(own)) : own,
        ),
      );

      const claimed = run({ ...terms, totals: 'declared' }, sealed, keys);
      const withheld = run({ ...terms, adversary: adversaries['withhold-slices'] }, sealed, forged);
      expect([claimed.violations, claimed.accused, withheld.violations]).toEqual([[], [], []]);
      expect(claimed.rows).toEqual(withheld.rows);
      expect(claimed.rows.size).toBeGreaterThan(count / 4);

      const amounts = keys.flat().flatMap((own) => (Array.isArray(own) ? (own[0] as bigint) : []));
      const figures = [BigInt(amounts.length), amounts.reduce((sum, amount) => sum + amount)];
      expect(claimed.outcome!.statistics?.totals.slice(0, 2)).toEqual(figures);
      expect(claimed.outcome!.uncomparedInputs.filter(({ cause }) => cause === 'withheld')).toEqual([]);
    },
  );
});
