/** The guard for composed rows. `test/attacks/rows.ts` has whole epochs, and `test/model/rows` a search. */

import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Value } from '../../../../src/data/schema/value.js';
import { sortedRows } from '../../../../src/protocol/model/outcome/result.js';
import { INTEGER, resolvedTo, run, schemaOf, TEXT, times, UNGUARDED } from './one-key-fixture.js';

const ABSTAINS = { optional: true, empty: 'abstain' };
const MEDIAN = { ...INTEGER, resolve: 'median' };
const PAYMENT = schemaOf({ amount: INTEGER, currency: TEXT });
const MEDIAN_PAYMENT = schemaOf({ amount: MEDIAN, currency: TEXT });
const TIPPED = [...times(2, 15000n, 'JPY'), ...times(2, 100n, 'USD'), [15000n, 'USD']];

describe('a composed row', () => {
  it('raises an alarm in the simulator if one bank has tipped two votes', () => {
    expect(run(PAYMENT, TIPPED).rowAlarms([15000n, 'USD'])).toEqual([
      expect.stringContaining('composed a row'),
    ]);
    expect(run(PAYMENT, TIPPED, UNGUARDED).rowAlarms([15000n, 'USD'])).toEqual([]);
  });

  it('says why a voted field is unresolved', () => {
    const reason =
      "the row would mix different banks' records; the best value then needs 4 of 5 votes, but has 3";
    expect(run(PAYMENT, TIPPED).breaks).toMatchObject([
      { field: 'amount', state: 'unresolved', reason },
      { field: 'currency', state: 'unresolved', reason },
    ]);
  });

  it('says why a median is unresolved', () => {
    const { values, breaks } = run(MEDIAN_PAYMENT, [[100n, 'USD'], [15000n, 'JPY'], null, [15000n, 'USD']]);
    expect(values).toEqual([undefined, 'USD']);
    expect(breaks[0]!.reason).toMatch(/^the row would mix .* the median .* has 2 of them, but needs 3$/);
  });

  it('says why a value is unresolved if its backers are outvoted in another field', () => {
    const schema = schemaOf({ amount: { ...INTEGER, ...ABSTAINS }, currency: TEXT });
    const { values, breaks } = run(schema, [...times(2, 15000n, 'JPY'), ...times(4, null, 'USD')]);
    expect(values).toEqual([undefined, 'USD']);
    expect(breaks[0]!.reason).toMatch(/^the row would mix .* agree with the majority on currency$/);
  });

  it('still repairs separate typing errors', () => {
    const held = ['Xbcd', 'aXcd', 'abXd', 'abcX'].map((own) => [...own]);
    const { values, composedKeys } = run(schemaOf({ w: TEXT, x: TEXT, y: TEXT, z: TEXT }), held);
    expect([values, composedKeys]).toEqual([[...'abcd'], [{ id: 1n }]]);
  });

  it('counts withheld versions as rivals', () => {
    const held = [...times(2, 1n, 'JPY'), ...times(2, 2n, 'USD'), ...times(2, 1n, 'USD'), [3n, 'GBP']];
    expect(run(PAYMENT, held, { withheld: [6] }).values).toEqual([undefined, undefined]);
  });

  it('keeps a median of 2f + 1 honest banks that agree on the rest, and names all who differ from it', () => {
    const held = [...[100n, 200n, 300n].map((amount) => [amount, 'USD']), [0n, 'JPY']];
    const { values, explanations } = run(MEDIAN_PAYMENT, held);
    expect(values).toEqual([200n, 'USD']);
    expect(explanations.find(({ field }) => field === 'amount')).toMatchObject({
      rule: 'median',
      supporters: ['b1'],
      dissenters: ['b0', 'b2', 'b3'],
    });
  });

  it.each<[string, object, Value[]]>([
    ['some banks fill in', {}, ['AA', 'AA', null, null]],
    ['an authority fills in', { resolve: { authority: ['b0'] } }, ['AA', null, null, null]],
  ])('keeps a median of all banks beside a field that only %s', (_, rule, ratings) => {
    const schema = schemaOf({ price: MEDIAN, rating: { ...TEXT, ...ABSTAINS, ...rule } });
    const held = ratings.map((rating, bank) => [100n + BigInt(bank), rating]);
    expect(run(schema, held).values).toEqual([101n, 'AA']);
  });

  it('keeps what a reconcile function gives, but no tipped vote beside it', () => {
    const outcome = resolvedTo(run(PAYMENT, TIPPED).request, { amount: 15000n });
    expect(sortedRows(outcome)[0]!.values).toEqual([1n, 15000n, undefined]);
  });

  it("takes a median only in a reconcile function's currency", () => {
    const held = [...[100n, 101n, 102n].map((amount) => [amount, 'USD']), ...times(2, 15000n, 'JPY')];
    const amountIn = (currency: string) =>
      sortedRows(resolvedTo(run(MEDIAN_PAYMENT, held).request, { currency }))[0]!.values[1];
    expect(['USD', 'JPY'].map(amountIn)).toEqual([101n, undefined]);
  });

  it('takes an estimate only from the banks with its firm date, although the dated value is dropped', () => {
    const schema = schemaOf({
      state: { ...TEXT, resolve: { latest: 'day' } },
      day: INTEGER,
      rate: { ...INTEGER, resolve: 'trimmed-mean' },
      owner: { ...TEXT, resolve: { authority: ['b0'] } },
    });
    const held = [
      ['shut', 5n, 2n, 'Ada'],
      ['shut', 5n, 9n, 'Eve'],
      ['open', 9n, 2n, 'Ada'],
      ['new', 5n, 5n, 'Ada'],
    ];
    expect(run(schema, held).values).toEqual([undefined, 5n, undefined, 'Ada']);
  });

  it('does not keep the date of a group that a reconcile function has overruled', () => {
    const schema = schemaOf({
      amount: { ...INTEGER, resolve: { latest: 'day' } },
      currency: { ...TEXT, resolve: { with: 'amount' } },
      day: INTEGER,
    });
    const { request } = run(schema, [...times(2, 100n, 'USD', 1n), ...times(2, 15000n, 'JPY', 5n)]);
    const [row] = sortedRows(resolvedTo(request, { currency: 'USD' }));
    expect(row!.values).toEqual([1n, undefined, 'USD', undefined]);
  });

  it('satisfies the invariants whatever f banks claim or withhold', () => {
    const value = fc.constantFrom(1n, 1n, 1n, 2n, 2n, 4n, null);
    const settings = fc.record({
      empty: fc.constantFrom('value', 'abstain'),
      tolerance: fc.constantFrom(undefined, '1'),
    });
    const scenario = fc.record({
      a: settings,
      b: settings,
      first: fc.constantFrom<unknown>(
        'majority',
        'median',
        'trimmed-mean',
        { latest: 'c' },
        { authority: ['b0'] },
      ),
      second: fc.constantFrom<unknown>('majority', 'median', { with: 'a' }),
      held: fc.array(fc.option(fc.tuple(value, value, fc.bigInt(1n, 2n)), { freq: 12 }), {
        minLength: 4,
        maxLength: 10,
        size: 'max',
      }),
      withheld: fc.oneof(fc.constant([]), fc.uniqueArray(fc.nat(6), { maxLength: 2 })),
    });
    const property = fc.property(scenario, ({ a, b, first, second, held, withheld }) => {
      const optional = { ...INTEGER, optional: true };
      const tolerance = typeof second === 'string' ? b.tolerance : undefined;
      const schema = schemaOf({
        a: { ...optional, ...a, resolve: first },
        b: { ...optional, ...b, tolerance, resolve: second },
        c: INTEGER,
      });
      const { request, rowAlarms, breakAlarms } = run(schema, held, { withheld });
      if (request.table.rows.length > 0) expect([...rowAlarms(), ...breakAlarms()]).toEqual([]);
    });
    fc.assert(property, { numRuns: 400 });
  });
});
