import { describe, expect, expectTypeOf, it } from 'vitest';
import { defineSchema, parseSchema } from '../../../../src/data/definition/schema-json.js';
import { type MatchResult, match, readyRules } from '../../../../src/matching/index.js';
import { Random } from '../../../../src/protocol/local/random.js';

const kindsOf = ({ matches }: MatchResult<unknown>) =>
  matches.map(({ kind, differences }) => [kind, ...differences].join(' '));

describe('match', () => {
  const rules = defineSchema({
    name: 'payments',
    version: 1,
    fields: {
      id: { type: 'integer' },
      bank: { type: 'string' },
      day: { type: 'date' },
      amount: { type: 'decimal', scale: 2 },
      reference: { type: 'string', optional: true },
    },
    matching: {
      id: 'id',
      counterparty: 'bank',
      amount: 'amount',
      date: 'day',
      mirror: { amount: 'negate' },
      passes: [{ name: 'by reference', key: ['reference'], tolerance: { amount: { absolute: '0.05' } } }],
    },
  });
  const book = (bank: string, rows: readonly [amount: string, reference?: string][]) =>
    rows.map(([amount, reference = null], id) => ({ id, bank, day: '2025-03-03', amount, reference }));
  const ours = book('south', [
    ['-10', 'TWICE'],
    ['-10', 'TWICE'],
    ['-20', 'CLOSE'],
    ['-30', 'FAR'],
    ['-40', 'INV-1234'],
    ['-40', 'OTHER'],
    ['-55', 'ALONE'],
    ['-600'],
    ['-70', 'TIE'],
  ]);
  const theirs = book('north', [
    ['10', 'TWICE'],
    ['19.97', 'CLOSE'],
    ['31', 'FAR'],
    ['40', 'INV-1243'],
    ['55'],
    ['100'],
    ['200'],
    ['300'],
    ['69.99', 'TIE'],
    ['70.01', 'TIE'],
  ]);
  const result = match({ rules, ours, theirs });

  it('returns the given objects, with the names of passes and fields', () => {
    expect(result.matches).toEqual([
      { kind: 'exact', pass: 'exact', differences: [], ours: [ours[0]], theirs: [theirs[0]] },
      {
        kind: 'within-tolerance',
        pass: 'by reference',
        differences: [],
        ours: [ours[2]],
        theirs: [theirs[1]],
      },
      {
        kind: 'with-differences',
        pass: 'by reference',
        differences: ['amount'],
        ours: [ours[3]],
        theirs: [theirs[2]],
      },
    ]);
    expect(result.unpaired.ours).toContain(ours[1]);
    expect(result.ambiguous).toEqual({ ours: [ours[8]], theirs: [theirs[8], theirs[9]] });
    expect(result.tolerated).toEqual([{ currency: null, total: '0.03' }]);
    expectTypeOf(result.unpaired.ours[0]!.amount).toEqualTypeOf<string>();
  });

  it('suggests a typo, a lone amount and a sum', () => {
    const ids = (rows: readonly { id: unknown }[]) => rows.map(({ id }) => id);
    expect(result.proposals.map((each) => [each.reason, ids(each.ours), ids(each.theirs)])).toEqual([
      ['same-amount', [6], [4]],
      ['typo', [4], [3]],
      ['sum', [7], [5, 6, 7]],
    ]);
    expect(result.hasAllProposals).toBe(true);
  });

  it('gives the same result for any order of the rows', () => {
    const random = new Random(1);
    for (let i = 0; i < 10; i++)
      expect(match({ rules, ours: random.shuffle(ours), theirs: random.shuffle(theirs) })).toEqual(result);
  });

  it('says which row of which party is invalid', () => {
    expect(() => match({ rules, ours, theirs: book('north', [['1'], ['1.234']]) })).toThrow(
      /^theirs, row 1: "amount"/,
    );
    expect(() => match({ rules, ours: [{ ...ours[0]!, amount: null as never }], theirs })).toThrow(
      /^ours, row 0: "amount" is absent/,
    );
    expect(() => match({ rules, ours: [ours[0]!, theirs[0]!], theirs })).toThrow(
      /^ours, row 1: "bank" differs from the rows before/,
    );
    expect(() => match({ rules, ours, theirs: undefined as never })).toThrow(
      /theirs.* is not a list of rows/,
    );
    expect(() => match({ rules: readyRules('nostro') as unknown as typeof rules, ours, theirs })).toThrow(
      /is not a schema/,
    );
  });
});

describe('the ready rules', () => {
  it('for securities tolerate 2 euros up to 100,000, and 25 euros above', () => {
    const rules = parseSchema(readyRules('securities'));
    const instruction = (movement: string, amount: string, common_reference: string | null) => ({
      counterparty: 'other',
      instruction: '1',
      isin: 'XS0000000009',
      trade_date: '2025-03-03',
      settlement_date: '2025-03-05',
      quantity: '1000',
      currency: 'EUR',
      movement,
      amount,
      common_reference,
    });
    const outcome = (ours: string, theirs: string, reference: string | null = null, movement = 'RECE') =>
      kindsOf(
        match({
          rules,
          ours: [instruction('DELI', ours, 'A')],
          theirs: [instruction(movement, theirs, reference)],
        }),
      );
    expect(outcome('100000', '99998')).toEqual(['within-tolerance']);
    expect(outcome('100000', '99997.99')).toEqual(['with-differences amount']);
    expect(outcome('100000.01', '100025.01')).toEqual(['within-tolerance']);
    expect(outcome('100000.01', '100025.02')).toEqual(['with-differences amount']);
    expect(outcome('5', '5', 'B')).toEqual(['with-differences common_reference']);
    expect(outcome('5', '5', 'A', 'DELI')).toEqual([]);
  });

  it('for derivatives pair by UTI, and then reconcile', () => {
    const rules = parseSchema(readyRules('derivatives'));
    const trade = {
      counterparty: 'other',
      uti: 'UTI1',
      contract_type: 'SWAP',
      asset_class: 'INTR',
      direction: 'MAKE',
      executed: '2025-03-03T10:00:00Z',
      effective_date: '2025-03-05',
      currency: 'EUR',
      notional: '1000000',
    };
    const outcome = (changes: object) =>
      kindsOf(match({ rules, ours: [trade], theirs: [{ ...trade, direction: 'TAKE', ...changes }] }));
    expect(outcome({})).toEqual(['exact']);
    expect(outcome({ notional: '999995', executed: '2025-03-03T11:00:00Z' })).toEqual(['within-tolerance']);
    expect(outcome({ notional: '999994', direction: 'MAKE' })).toEqual([
      'with-differences direction notional',
    ]);
    expect(outcome({ uti: 'UTI2' })).toEqual([]);
  });
});
