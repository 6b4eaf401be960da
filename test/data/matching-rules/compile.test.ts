import { describe, expect, it } from 'vitest';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { matchingRules } from '../../../src/data/matching-rules/compile.js';
import { isTolerated, mirrorRow, signedAmount } from '../../../src/data/matching-rules/rules.js';
import { parseDay } from '../../../src/data/schema/date.js';
import { isTable, optionalSchemaCodec } from '../../../src/data/schema/schema.js';

const fields = {
  party: { type: 'string' },
  reference: { type: 'string', optional: true },
  amount: { type: 'decimal', scale: 2 },
  currency: { type: 'string' },
  day: { type: 'date' },
  side: { type: 'enum', values: ['paid', 'received'] },
  buyer: { type: 'string' },
  seller: { type: 'string' },
  note: { type: 'string' },
};
const mirror = {
  amount: 'negate',
  side: { map: { paid: 'received', received: 'paid' } },
  buyer: { swap: 'seller' },
  seller: { swap: 'buyer' },
};
const base = {
  counterparty: 'party',
  amount: 'amount',
  currency: 'currency',
  local: ['note'],
  mirror,
  passes: [],
};
const schemaWith = (matching: object, more: object = {}) =>
  parseSchema({ name: 'trades', version: 1, fields, matching: { ...base, ...matching }, ...more });
const keyed = (tolerance: object) => ({ passes: [{ key: ['reference'], tolerance }] });

/** Returns the comparison of a field under this tolerance. */
function comparison(name: keyof typeof fields, tolerance: object) {
  const schema = schemaWith({ ...keyed({ [name]: tolerance }), calendar: { names: ['TARGET'] } });
  const [pass] = matchingRules(schema).passes;
  if (pass?.type !== 'key') throw new Error('the pass has no key');
  return pass.comparisons.find(({ field }) => schema.fields[field]!.name === name)!;
}

describe('a schema with matching rules', () => {
  it('signs its rules, whatever the order of their members', () => {
    const schema = schemaWith({});
    expect(isTable(schema)).toBe(false);
    expect(decode(optionalSchemaCodec, encode(optionalSchemaCodec, schema))).toEqual(schema);
    const reversed = Object.fromEntries(Object.entries(mirror).reverse());
    expect(schemaWith({ mirror: reversed }).digest).toEqual(schema.digest);
    expect(schemaWith({ maxToleratedTotal: '1' }).digest).not.toEqual(schema.digest);
  });

  it('signs the holidays of a named calendar, and not its name', () => {
    const { matching } = schemaWith({ calendar: { names: ['TARGET'] } });
    expect(matching).toContain('2026-04-03');
    expect(matching).not.toContain('TARGET');
  });

  it('keeps the text of `referenceIn` local, although `local` does not name it', () => {
    const rules = matchingRules(schemaWith({ reference: 'reference', referenceIn: 'note', local: [] }));
    expect(rules.unshared).toContain(rules.referenceIn);
  });

  it('mirrors a row, and back', () => {
    const rules = matchingRules(schemaWith({}));
    const row = ['b', null, -5n, 'EUR', 1n, 'paid', 'x', 'y', 'n'];
    expect(mirrorRow(rules, row)).toEqual(['b', null, 5n, 'EUR', 1n, 'received', 'y', 'x', 'n']);
    expect(mirrorRow(rules, mirrorRow(rules, row))).toEqual(row);
    expect(rules.shared).toEqual([1, 2, 3, 4, 5, 6, 7]);
  });

  it('knows who pays from the sign, or from the payer’s mark', () => {
    const row = ['b', null, 5n, 'EUR', 1n, 'paid', 'x', 'y', 'n'];
    const signedUnder = (matching: object) => signedAmount(matchingRules(schemaWith(matching)), row);
    expect(signedUnder({})).toBe(5n);
    expect(signedUnder({ mirror: { side: mirror.side } })).toBe(null);
    expect(signedUnder({ mirror: { side: mirror.side }, payer: { field: 'side', value: 'paid' } })).toBe(-5n);
  });

  it.each<[object, string]>([
    [{ amount: 'sum' }, 'amount: "sum" is not a field'],
    [{ amount: 'day' }, 'amount: "day" has the type date'],
    [{ currency: 'reference' }, 'currency: "reference" cannot be optional'],
    [{ local: ['amount'] }, 'amount: "amount" is not sent'],
    [{ id: 'party' }, 'id: "party" is already the counterparty'],
    [{ maxToleratedTotal: 5 }, 'maxToleratedTotal: is not a number in quotes'],
    [
      { statuses: { reconciled: 'A', withDifferences: 'B\n', unpaired: 'C' } },
      'statuses.withDifferences: is not 1 to',
    ],
    [{ tolerance: {} }, 'tolerance: is unknown'],
    [{ mirror: { side: { map: { paid: 'received' } } } }, 'mirror.side.map: is not its own inverse'],
    [{ mirror: { side: { map: { paid: 'got', got: 'paid' } } } }, 'mirror.side.map: "got" is not a value'],
    [{ mirror: { buyer: { swap: 'seller' } } }, 'mirror.buyer: is not its own inverse'],
    [{ mirror: { buyer: { swap: 'day' } } }, 'mirror.buyer.swap: "buyer" and "day" must have the same type'],
    [{ mirror: { day: 'negate' } }, 'mirror.day: only a number'],
    [{ mirror: { amount: 'flip' } }, 'mirror.amount: is none of'],
    [{ netting: true }, 'netting: is unknown'],
    [{ agent: '00'.repeat(32) }, 'agent: is unknown'],
    [{ prevails: 'payee' }, 'prevails: is unknown'],
    [{ mirror: {}, payer: { field: 'side', value: 'paid' } }, 'payer.field: "side" must have a mirror'],
    [{ passes: [{}] }, 'passes[0]: must have either'],
    [{ passes: [{ key: ['note'] }] }, 'passes[0].key[0]: "note" is not sent'],
    [{ passes: [{ key: ['buyer'] }] }, 'passes[0].key: has "buyer", so it needs "seller"'],
    [{ passes: [{ key: ['day'], ignore: ['amount'] }] }, 'passes[0].ignore[0]: "amount" is always compared'],
    [{ passes: [{ key: ['day'], window: { day: 1 } }] }, 'passes[0].window: applies only'],
    [{ passes: [{ equal: ['day'], window: { day: 1 } }] }, 'passes[0].window: "day" is also in'],
    [{ passes: [{ equal: [], window: { day: -1 } }] }, 'passes[0].window.day.days: is not a whole number'],
    [{ referenceIn: 'note' }, 'referenceIn: needs `matching.reference`'],
    [
      { passes: [{ equal: [], propose: 'unless-same-reference' }] },
      'passes[0].propose: "unless-same-reference" needs',
    ],
    [{ passes: [{ equal: [], group: 'buyer' }] }, 'passes[0].group: "buyer" is swapped'],
    [keyed({ currency: { ifBothFilled: true } }), 'passes[0].tolerance.currency: "currency" must always'],
    [keyed({ amount: { days: 1 } }), 'passes[0].tolerance.amount: a field of type decimal takes'],
    [keyed({ amount: { absolute: '0.001' } }), 'passes[0].tolerance.amount.absolute: is not a number'],
    [keyed({ amount: { relative: '1' } }), 'passes[0].tolerance.amount.relative: must be below 1'],
    [keyed({ amount: { tiers: [{ upTo: '5' }] } }), 'passes[0].tolerance.amount.tiers[0]: every tier'],
    [keyed({ day: { businessDays: 1 } }), 'passes[0].tolerance.day.businessDays: needs'],
  ])('refuses %j with the place', (matching, message) => {
    expect(() => schemaWith(matching)).toThrow(`schema at matching.${message}`);
  });

  it('refuses the settings of a shared table', () => {
    expect(() => schemaWith({}, { key: ['day'] })).toThrow('schema at key: does not apply');
    const median = { fields: { ...fields, day: { type: 'date', resolve: 'median' } } };
    expect(() => schemaWith({}, median)).toThrow('schema at fields.day.resolve: has no effect');
  });
});

describe('a tolerance', () => {
  it('accepts either bound, includes it, and takes the share of the larger magnitude', () => {
    const amount = comparison('amount', { absolute: '0.05', relative: '0.01' });
    expect([5n, 6n].map((other) => isTolerated(amount, 0n, other))).toEqual([true, false]);
    expect([-9900n, -9899n].map((other) => isTolerated(amount, other, -10_000n))).toEqual([true, false]);
  });

  it('chooses the tier by the larger magnitude', () => {
    const amount = comparison('amount', { tiers: [{ upTo: '100000', absolute: '2' }, { absolute: '25' }] });
    expect(isTolerated(amount, 10_000_000n, 9_999_800n)).toBe(true);
    expect(isTolerated(amount, 10_000_000n, 9_999_799n)).toBe(false);
    expect(isTolerated(amount, 9_997_501n, 10_000_001n)).toBe(true);
  });

  it('counts business days over Easter', () => {
    const day = comparison('day', { businessDays: 1 });
    const thursday = parseDay('2026-04-02');
    expect(isTolerated(day, thursday, parseDay('2026-04-07'))).toBe(true);
    expect(isTolerated(day, thursday, parseDay('2026-04-08'))).toBe(false);
  });
});
