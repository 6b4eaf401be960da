/** Groups, the date under `latest`, composed rows and tolerances, from the banks' records to rows and breaks. */

import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { toHex } from '../../../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../../../src/crypto/encoding/encoding.js';
import { schemaCodec } from '../../../../src/data/schema/schema.js';
import { sortedRows } from '../../../../src/protocol/model/outcome/result.js';
import { INTEGER, resolvedTo, run, schemaOf, TEXT, times, UNGUARDED } from './one-key-fixture.js';

const LATEST = { resolve: { latest: 'updated' } };
const CURRENCY = { ...TEXT, resolve: { with: 'amount' } };
const KEY = [{ id: 1n }];

describe('the date under latest', () => {
  const schema = schemaOf({ state: { ...TEXT, ...LATEST }, updated: INTEGER });

  it('is that of the winning value, although most banks have another', () => {
    const { values, composedKeys, rowAlarms } = run(schema, [
      ...times(3, 'frozen', 40n),
      ...times(4, 'open', 5n),
    ]);
    expect([values, composedKeys]).toEqual([['frozen', 40n], []]);
    expect(rowAlarms(['frozen', 41n])).toEqual([expect.stringContaining('field updated')]);
  });

  it('is the (f + 1)-th newest of the supporters, whose dates need not be equal', () => {
    const frozen = [40n, 41n, 42n, 9999n].map((date) => ['frozen', date]);
    expect(run(schema, [...times(3, 'open', 5n), ...frozen]).values).toEqual(['frozen', 41n]);
  });

  it('is the newest of several winners, also if the date is under latest itself', () => {
    const two = schemaOf({
      state: { ...TEXT, ...LATEST },
      owner: { ...TEXT, ...LATEST },
      updated: { ...INTEGER, ...LATEST },
    });
    const held = [...times(2, 'open', 'Ada', 5n), ['frozen', 'Bob', 40n], ['frozen', 'Eve', 41n]];
    expect(run(two, held, UNGUARDED)).toMatchObject({ values: ['frozen', 'Ada', 40n], composedKeys: KEY });
  });

  it('follows its own rule if the schema gives it another, or no value wins', () => {
    const median = schemaOf({ state: { ...TEXT, ...LATEST }, updated: { ...INTEGER, resolve: 'median' } });
    const held = [...times(3, 'frozen', 40n), ...times(4, 'open', 5n)];
    expect(run(median, held, UNGUARDED).values).toEqual(['frozen', 5n]);
    expect(
      run(
        schema,
        [...'abcd'].map((state) => [state, 7n]),
      ).values,
    ).toEqual([undefined, 7n]);
  });
});

describe('a group', () => {
  const converted = [...times(3, 511n, 'EUR', 32n), ...times(4, 1000n, 'BGN', 1n)];
  const grouped = (amount: object, currency: object = CURRENCY) =>
    schemaOf({ amount: { ...INTEGER, ...amount }, currency, updated: INTEGER });

  it.each([
    [LATEST.resolve, [511n, 'EUR', 32n]],
    [{ authority: ['b0'] }, [511n, 'EUR', 1n]],
    ['majority', [1000n, 'BGN', 1n]],
  ])('keeps an amount with its currency under %j', (resolve, expected) => {
    const { values, rowAlarms } = run(grouped({ resolve }), converted, UNGUARDED);
    expect(values).toEqual(expected);
    const mixed = expected.with(1, expected[1] === 'EUR' ? 'BGN' : 'EUR');
    expect(rowAlarms(mixed)).toEqual([expect.stringContaining('field amount')]);
  });

  it('takes a median only of amounts in the currency of the majority', () => {
    const schema = grouped({ resolve: 'median' });
    const held = [10n, 11n, 12n, 13n, 14n].map((amount) => [amount, 'EUR', 1n]);
    expect(run(schema, [...held, ...times(2, 1n, 'GBP', 1n)]).values).toEqual([12n, 'EUR', 1n]);
    // Too few of them for a median remain here, so their exact majority decides.
    expect(run(schema, converted).values).toEqual([1000n, 'BGN', 1n]);
  });

  it('is unresolved if only its single fields have majorities', () => {
    const held = [...times(3, 5n, 'EUR', 1n), ...times(2, 5n, 'USD', 1n), ...times(2, 6n, 'USD', 1n)];
    const { values, breaks } = run(grouped({}), held);
    expect(values).toEqual([undefined, undefined, 1n]);
    expect(breaks[1]!.reason).toBe(
      'amount, currency are decided together: best value has 3 of 7 votes, but needs 4',
    );
  });

  it('has a tolerance only within one currency, and keeps a field on which all agree', () => {
    const held = [
      [5n, 'EUR', 1n],
      [6n, 'EUR', 1n],
      [5n, 'USD', 1n],
      [6n, 'USD', 1n],
    ];
    expect(run(grouped({ tolerance: '1' }), held).values).toEqual([undefined, undefined, 1n]);
    expect(
      run(
        grouped({}),
        held.map((own) => own.with(1, 'EUR')),
      ).values,
    ).toEqual([undefined, 'EUR', 1n]);
  });

  it('has no vote from a bank that abstains on its first field', () => {
    const schema = grouped({ optional: true, empty: 'abstain' });
    expect(run(schema, [...times(2, 5n, 'EUR', 1n), ...times(2, null, 'USD', 1n)]).values).toEqual([
      5n,
      'EUR',
      1n,
    ]);
    const none = [1n, 2n, 3n].map((date) => [null, 'EUR', date]);
    expect(run(schema, [...none, [null, 'USD', 4n]]).values).toEqual([null, 'EUR', undefined]);
  });

  it('is not completed from other versions if a function decides a part of it', () => {
    const { request } = run(grouped({}), converted, UNGUARDED);
    const outcome = resolvedTo(request, { amount: 511n });
    expect(sortedRows(outcome)[0]!.values).toEqual([1n, 511n, undefined, 1n]);
  });

  it('is part of the signed schema', () => {
    const schema = grouped({});
    expect(decode(schemaCodec, encode(schemaCodec, schema))).toEqual(schema);
    expect(toHex(schema.digest)).not.toBe(toHex(grouped({}, TEXT).digest));
  });

  it.each([
    [{ x: { ...TEXT, resolve: { with: 'y' } } }, 'x.resolve.with: "y" is not a field'],
    [{ x: { ...TEXT, resolve: { with: 'x' } } }, 'x.resolve.with: "x" is not a field with a rule of its own'],
    [{ x: { ...TEXT, resolve: { with: 'id' } } }, 'x.resolve.with: "id" is a key field'],
    [{ amount: INTEGER, x: { ...CURRENCY, ...INTEGER, tolerance: '1' } }, 'x.tolerance'],
    [
      { amount: { ...INTEGER, ...LATEST }, updated: { ...CURRENCY, ...INTEGER } },
      'updated.resolve: the date',
    ],
  ])('is refused as %j', (fields, message) => {
    expect(() => schemaOf(fields)).toThrow(message);
  });
});

describe('a row is marked as composed', () => {
  it('if an amount wins without its currency', () => {
    const schema = schemaOf({ amount: { ...INTEGER, ...LATEST }, unit: TEXT, updated: INTEGER });
    const result = run(schema, [...times(3, 511n, 'EUR', 32n), ...times(4, 1000n, 'BGN', 1n)], UNGUARDED);
    expect(result).toMatchObject({ values: [511n, 'BGN', 32n], composedKeys: KEY });
    expect(result.breaks.map(({ reason }) => reason.endsWith('the agreed row is composed'))).toEqual([
      true,
      true,
      true,
    ]);
  });

  it.each([
    [1, 5, 2, KEY],
    [2, 8, 3, KEY],
    [3, 7, 2, []],
  ])('only if at most f banks hold it: %i of %i', (holders, _, others, composedKeys) => {
    const held = [
      ...times(others, 1000n, 'BGN'),
      ...times(others, 511n, 'EUR'),
      ...times(holders, 1000n, 'EUR'),
    ];
    expect(run(schemaOf({ amount: INTEGER, unit: TEXT }), held, UNGUARDED)).toMatchObject({
      values: [1000n, 'EUR'],
      composedKeys,
    });
  });

  it('if it has a mean that nobody claims, even without a break', () => {
    const schema = schemaOf({ rate: { ...INTEGER, resolve: 'trimmed-mean', tolerance: '9' } });
    expect(run(schema, [[0n], [2n], [4n], [9n]])).toMatchObject({
      values: [3n],
      composedKeys: KEY,
      breaks: [],
    });
    expect(run(schema, [[0n], [2n], [2n], [9n]])).toMatchObject({ values: [2n], composedKeys: [] });
  });

  it('by its decided fields, if it is partial', () => {
    const schema = schemaOf({ a: { ...TEXT, resolve: { authority: ['b0'] } }, b: TEXT, c: INTEGER });
    const others = [2n, 3n, 4n].map((c) => ['y', 'y', c]);
    expect(run(schema, [['x', 'x', 1n], ...others])).toMatchObject({
      values: ['x', 'y', undefined],
      composedKeys: KEY,
    });
    expect(run(schema, [['x', 'y', 1n], ['x', 'y', 2n], ...others.slice(1)])).toMatchObject({
      values: ['x', 'y', undefined],
      composedKeys: [],
    });
  });

  it('only if more than its key is decided', () => {
    const circumstances = { withheld: [2, 3] };
    const result = run(schemaOf({ owner: TEXT }), [['a'], ['b'], ['c'], ['d']], circumstances);
    expect(result).toMatchObject({ values: [undefined], composedKeys: [] });
  });

  it('if a function decided it', () => {
    const schema = schemaOf({ owner: TEXT });
    const { request } = run(schema, [...times(2, 'Ada'), ...times(2, 'Eve')]);
    const isComposed = (owner: string) => resolvedTo(request, { owner }).explanations[0]!.isComposed;
    expect([isComposed('Bob'), isComposed('Eve')]).toEqual([true, false]);
  });
});

describe('a tolerance', () => {
  const amounts = (resolve: unknown, ...held: bigint[]) =>
    run(
      schemaOf({ amount: { ...INTEGER, tolerance: '5', resolve }, updated: INTEGER }),
      held.map((amount) => [amount, 1n]),
    );

  it.each(['majority', LATEST.resolve])(
    'does not elect the middle that f banks claim, under %j',
    (resolve) => {
      const { values, breaks, rowAlarms } = amounts(resolve, 100n, 100n, 110n, 105n);
      expect(values![0]).toBe(100n);
      expect(breaks).toMatchObject([{ field: 'amount', dissenters: ['b2'] }]);
      expect(rowAlarms([104n, 1n])).toEqual([expect.stringContaining('field amount')]);
      expect(amounts(resolve, 100n, 101n, 110n, 105n).breaks).toMatchObject([{ state: 'unresolved' }]);
    },
  );

  it.each([
    ['a median', 'median', [100n, 110n, 110n, 105n]],
    ['an authority', { authority: ['b3'] }, [100n, 110n, 110n, 105n]],
    ['a settled record', 'majority', [100n, 110n, 105n, 105n, 105n, 105n, 105n]],
  ])('does not hide values on both sides of %s', (_, resolve, held) => {
    const { values, breaks, breakAlarms } = amounts(resolve, ...held);
    expect(values![0]).toBe(105n);
    expect(breaks).toMatchObject([
      { state: 'divergent', dissenters: [], reason: expect.stringContaining('not of each other') },
    ]);
    expect(breakAlarms([])).toEqual([expect.stringContaining('honest inputs differ in amount')]);
  });

  it('gives no break if all values are within it of each other', () => {
    for (const resolve of ['majority', 'median', 'trimmed-mean', LATEST.resolve])
      expect(amounts(resolve, 100n, 101n, 103n, 105n).breaks).toEqual([]);
  });

  it('leaves a break whenever two honest values differ by more, whatever f banks claim or withhold', () => {
    const amount = fc.oneof(
      { weight: 12, arbitrary: fc.bigInt(0n, 4n) },
      { weight: 1, arbitrary: fc.constant(null) },
    );
    const record = fc.tuple(amount, fc.constantFrom(...'EEEEEEEU'), fc.bigInt(0n, 1n));
    const scenario = fc.record({
      resolve: fc.constantFrom<unknown>('majority', 'median', 'trimmed-mean', LATEST.resolve, {
        authority: ['b3'],
      }),
      empty: fc.constantFrom('value', 'abstain'),
      absence: fc.constantFrom('vote', 'abstain'),
      isTied: fc.boolean(),
      // Other differences would cause breaks of their own, so most runs have none.
      isAmountOnly: fc.nat(2).map(Boolean),
      held: fc.array(fc.option(record, { freq: 20 }), { minLength: 4, maxLength: 7 }),
      settles: fc.nat(3).map((draw) => draw === 0),
      withheld: fc.oneof(fc.constant([]), fc.uniqueArray(fc.nat(6), { maxLength: 2 })),
      self: fc.option(fc.nat(2), { nil: undefined }),
    });
    const property = fc.property(
      scenario,
      ({ resolve, empty, absence, isTied, isAmountOnly, settles, ...rest }) => {
        const fields = { amount: { ...INTEGER, optional: true, tolerance: '2', resolve, empty } };
        const schema = schemaOf({ ...fields, currency: isTied ? CURRENCY : TEXT, updated: INTEGER }, absence);
        const drawn = rest.held.map((own) => (own && isAmountOnly ? [own[0], 'E', 0n] : own));
        const held = settles ? [...drawn.slice(0, 2), ...times(5, 2n, 'E', 0n)] : drawn;
        const honest = held.slice(0, held.length - Math.floor((held.length - 1) / 3));
        const numbers = honest.flatMap((own) => (typeof own?.[0] === 'bigint' ? [Number(own[0])] : []));
        const { request, breaks, rowAlarms, breakAlarms } = run(schema, held, rest);
        if (Math.max(...numbers) - Math.min(...numbers) > 2) expect(breaks).not.toEqual([]);
        if (request.table.rows.length > 0) expect([...rowAlarms(), ...breakAlarms()]).toEqual([]);
      },
    );
    fc.assert(property, { numRuns: 400 });
  });
});
