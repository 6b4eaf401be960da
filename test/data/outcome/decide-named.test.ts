import { describe, expect, it } from 'vitest';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import type { DisputedField, FieldRule } from '../../../src/data/outcome/host-rules.js';
import { reconcileOutcome } from '../../../src/data/outcome/outcome.js';
import { type Mutable, type Row, reasonsOf, valuesOf } from './decide-fixture.js';
import { requestOf } from './reconcile-fixture.js';

describe('a custom field rule', () => {
  const schemaNaming = (name: string) =>
    defineSchema({
      name: 'named',
      version: 1,
      absence: 'abstain',
      key: ['id'],
      fields: {
        id: { type: 'integer' },
        // Files write 1.000,50, so normalising a value a second time would drop its decimal point.
        level: {
          type: 'decimal',
          scale: 2,
          normalise: [{ replace: '.', with: '' }],
          resolve: { function: name },
        },
      },
    });
  const tables: Row[][] = [[[1n, 10_000n]], [[1n, 400n]], [[1n, 9900n]], []];
  const request = requestOf(schemaNaming('lowest'), 1, tables, { opened: () => true });
  const resolved = (lowest: (dispute: DisputedField) => unknown) =>
    reconcileOutcome(request, { functions: { lowest: lowest as FieldRule } });

  it('receives values in the form of a row, ordered as numbers, with the names of the banks', () => {
    const asked: DisputedField[] = [];
    resolved((dispute) => void asked.push(dispute));
    expect(asked).toEqual([
      {
        field: 'level',
        faults: 1,
        claims: [
          { value: '4.00', banks: ['bank-1'] },
          { value: '99.00', banks: ['bank-2'] },
          { value: '100.00', banks: ['bank-0'] },
        ],
        sorted: ['4.00', '99.00', '100.00'],
        withheld: [],
        lacking: ['bank-3'],
      },
    ]);
  });

  it('decides its field with a value that is not normalised again', () => {
    const outcome = resolved(({ sorted }) => sorted[0]);
    expect(valuesOf(outcome)).toEqual([1n, 400n]);
    expect(outcome.explanations[1]).toMatchObject({
      rule: 'lowest',
      supporters: ['bank-1'],
      dissenters: ['bank-0', 'bank-2'],
    });
  });

  it.each<[unknown, RegExp]>([
    [undefined, /^function "lowest" decided no value$/],
    ['low', /^decided by lowest, but "level" "low" is not a decimal/],
    [null, /is absent and not optional$/],
    [4, /is of type number/],
    [400n, /is of type bigint/],
    [Promise.resolve('4.00'), /is of type Promise/],
  ])('leaves the field unresolved if it returns %s', (answer, reason) => {
    const outcome = resolved(() => answer);
    expect(reasonsOf(outcome).level).toMatch(reason);
    expect(outcome.totals).toMatchObject({ disputed: 1, unresolved: 1 });
  });

  it.each<[unknown, string]>([
    [new Error('none'), 'none'],
    [undefined, 'undefined'],
    [Object.create(null), 'it threw a value that cannot be converted to text'],
    [new Error('x'.repeat(5000)), 'x'.repeat(200)],
  ])('leaves the field unresolved if it throws, and says why (%#)', (error, text) => {
    const outcome = resolved(() => {
      throw error;
    });
    expect(reasonsOf(outcome).level).toBe(`function "lowest" failed: ${text}`);
  });

  it('is not found among the inherited properties of the object of functions', () => {
    const outcome = reconcileOutcome(requestOf(schemaNaming('toString'), 1, tables, { opened: () => true }));
    expect(reasonsOf(outcome).level).toBe('no function "toString" is registered');
  });

  it('receives copies, which it may ruin', () => {
    const vandal = resolved((dispute) => {
      const { claims, lacking } = dispute as Mutable<DisputedField>;
      claims[0]!.banks.push('bank-9');
      claims.length = 0;
      lacking.length = 0;
      return '4.00';
    });
    expect(vandal).toEqual(resolved(() => '4.00'));
  });

  it('is overruled by the function that is asked about the whole key', () => {
    const outcome = reconcileOutcome(request, {
      functions: { lowest: () => expect.unreachable() },
      decide: () => ({ level: '9' }),
    });
    expect(valuesOf(outcome)).toEqual([1n, 900n]);
  });
});
