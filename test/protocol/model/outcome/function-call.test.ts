import { describe, expect, it } from 'vitest';
import { equalBytes, toHex } from '../../../../src/crypto/encoding/bytes.js';
import { defineSchema } from '../../../../src/data/definition/schema-json.js';
import type { ReconcileFunction } from '../../../../src/data/resolve/reconcile-function.js';
import { keyDigest } from '../../../../src/data/schema/record.js';
import { typedDifferences } from '../../../../src/node/bank/differences.js';
import { explainFields } from '../../../../src/protocol/model/outcome/explanations.js';
import { callFunction, inputOf, resultOf } from '../../../../src/protocol/model/outcome/function-call.js';
import { type Outcome, reconcileByRules } from '../../../../src/protocol/model/outcome/outcome.js';
import type { ReconcileRequest } from '../../../../src/protocol/model/outcome/request.js';
import { callOf, resolveOutcome } from '../../../../src/protocol/model/outcome/resolution.js';
import { sortedRows } from '../../../../src/protocol/model/outcome/result.js';
import { perField, perKey } from '../../../../src/reconcile.js';
import { requestFor, row, schema, split } from './decide-fixture.js';
import { requestOf } from './reconcile-fixture.js';

type Run = ReconcileFunction['run'];
const { signal } = new AbortController();

/** Keys 1 and 2 are disputed, 3 is unanimous, 4 is settled against bank-3, and only bank-0 holds 5. */
const tables = split.map((first, bank) => [
  ...(first ? [first] : []),
  [2n, 'Bob', [1000n, 900n, 20n, 3000n][bank]!, null, null],
  [3n, 'Cyd', 5n, null, null],
  [4n, bank === 3 ? 'Dan' : 'Dee', 5n, null, null],
  ...(bank === 0 ? [[5n, 'Eli', 5n, null, null]] : []),
]);
const plain = requestOf(schema, 1, tables, { opened: () => true });

/** Computes what the banks seal under a manifest with a function, and the call that follows. */
function seal(given: ReconcileRequest = plain) {
  const request = { ...given, hasFunction: true };
  const outcome = reconcileByRules(request);
  const call = callOf(7, { request, outcome });
  return { request, outcome, call, input: inputOf(call, outcome.base, signal) };
}

const sealed = seal();
const call = (run: Run) =>
  callFunction({ name: 'f', version: 1, run }, sealed.call, sealed.outcome.base, signal);

async function resolve(run: Run) {
  const { answer, errors } = await call(run);
  if (typeof answer === 'string') throw errors[0];
  return { ...resolveOutcome(sealed, answer), errors };
}

const valuesOf = (outcome: Outcome, id: bigint) =>
  sortedRows(outcome).find(({ values }) => values[0] === id)!.values;
const reasonsOf = ({ breaks }: Outcome) => [
  ...new Set(
    breaks.flatMap(({ entry, state, reason }) =>
      state === 'unresolved' ? [`${entry!.values[0]}: ${reason}`] : [],
    ),
  ),
];
const isOfFirstKey = (each: { keyDigest: Uint8Array }) => equalBytes(each.keyDigest, keyDigest(schema, [1n]));
const withoutValues = (id: bigint) => [id, undefined, undefined, undefined, undefined];

describe('the sealed result under a manifest with a function', () => {
  it('gives no value to a disputed key, even where the schema’s rules would', () => {
    expect([1n, 2n].map((id) => valuesOf(sealed.outcome, id))).toEqual([1n, 2n].map(withoutValues));
    expect(valuesOf(sealed.outcome, 4n)[1]).toBe('Dee');
    expect(sealed.outcome.totals).toMatchObject({ disputed: 2, unresolved: 2 });
    expect(reasonsOf(sealed.outcome)).toContain('2: no output of the reconcile function was certified');
  });
});

describe('the input of a reconcile function', () => {
  it('has each bank’s records on the disputed keys, in key order', () => {
    const { epoch, faults, datasets } = sealed.input;
    expect([epoch, faults]).toEqual([7, 1]);
    expect(datasets.map(({ bank, records }) => [bank, ...records.map(({ amount }) => amount)])).toEqual([
      ['bank-0', '1.00', '10.00'],
      ['bank-1', '1.03', '9.00'],
      ['bank-2', '3.00', '0.20'],
      ['bank-3', '30.00'],
    ]);
  });

  it('sorts decimals as numbers, with one value for each holder', () => {
    expect(sealed.input.disputes[1]!.sorted.amount).toEqual(['0.20', '9.00', '10.00', '30.00']);
    const twice = seal(requestFor([row('Ada', 1n), row('Ada', 1n), row('Eve', 2n), row('Zoe', 3n)]));
    expect(twice.input.disputes[0]!.sorted.owner).toEqual(['Ada', 'Ada', 'Eve', 'Zoe']);
    expect(twice.input.disputes[0]!.versions[0]!.banks).toEqual(['bank-0', 'bank-1']);
  });

  it('names the holders of a withheld version, and has none of its values', () => {
    const { input } = seal(requestFor(split, { opened: (_, version) => version !== 2 }));
    expect(input.disputes).toEqual([
      {
        key: { id: 1n },
        versions: [
          { row: { id: 1n, owner: 'Ada', amount: '1.00', rating: null, note: null }, banks: ['bank-0'] },
          { row: { id: 1n, owner: 'Eve', amount: '3.00', rating: null, note: 'b2' }, banks: ['bank-2'] },
        ],
        sorted: { id: [1n, 1n], owner: ['Ada', 'Eve'], amount: ['1.00', '3.00'], rating: [], note: ['b2'] },
        withheld: ['bank-1'],
      },
    ]);
    expect(input.datasets.map(({ records }) => records.length)).toEqual([1, 0, 1, 0]);
  });

  it('has no key that is closed, or of which no version was opened', () => {
    expect(seal(requestFor(split, { opened: () => false })).call.keys).toEqual([]);
    expect(seal(requestFor(split, { closed: () => true })).call.keys).toEqual([]);
  });

  it('shows the unanimous and settled rows as agreed, and no others', () => {
    const { agreed } = sealed.input;
    expect([...agreed].map(({ owner }) => owner).sort()).toEqual(['Cyd', 'Dee']);
    const owners = [1, 2, 3, 4, 5, 6].map((id) => agreed.get({ id })?.owner);
    expect(owners).toEqual([undefined, undefined, 'Cyd', 'Dee', undefined, undefined]);
  });

  it('can be changed without any effect on the result', async () => {
    const before = await resolve(() => []);
    const after = await resolve(({ disputes }) => {
      for (const { key, versions } of disputes) {
        Object.assign(key, { id: 9n });
        Object.assign(versions[0]!.row, { id: 9n, owner: 'Eve' });
        (versions[0]!.banks as string[]).push('bank-9');
      }
      return [];
    });
    expect([after.root, after.explanations]).toEqual([before.root, before.explanations]);
  });
});

describe('the output of a reconcile function', () => {
  it('decides the fields that it gives, and leaves the others to the schema’s rules', async () => {
    const outcome = await resolve(() => [
      { row: { id: 1, owner: 'Eve', rating: null, note: undefined as never } },
    ]);
    // Only one bank has that owner, which is too few for a median of the amounts.
    expect(valuesOf(outcome, 1n)).toEqual([1n, 'Eve', undefined, null, 'b2']);
    const explained = outcome.explanations.find(isOfFirstKey)!.fields;
    expect(explained.map(({ rule }) => rule)).toEqual([
      'majority',
      'function',
      'function',
      'authority: bank-2',
    ]);
    expect(explained[1]).toMatchObject({ supporters: ['bank-2'], dissenters: ['bank-0', 'bank-1'] });
  });

  it('leaves the keys that it omits to the schema’s rules', async () => {
    const [outcome, without] = [await resolve(() => []), reconcileByRules(plain)];
    for (const id of [1n, 2n]) expect(valuesOf(outcome, id)).toEqual(valuesOf(without, id));
    expect([outcome.totals, outcome.breaks]).toEqual([without.totals, without.breaks]);
  });

  it('may have a value that no bank holds, which the banks within tolerance support', async () => {
    const { explanations } = await resolve(() => [{ row: { id: 1, amount: '1.05' } }]);
    const amount = explainFields(schema, explanations.find(isOfFirstKey)!).find(
      ({ field }) => field === 'amount',
    );
    expect(amount).toMatchObject({ value: 105n, supporters: ['bank-0', 'bank-1'], dissenters: ['bank-2'] });
  });

  it('has its reason kept from a program if the schema has a sensitive field', async () => {
    const outcome = await resolve(() => [{ key: { id: 2 }, unresolved: 'it costs too much' }]);
    const fields = schema.fields.map((field) =>
      field.name === 'amount' ? { ...field, sensitive: true as const } : field,
    );
    const reasons = (isUnmasked: boolean) =>
      typedDifferences({ ...schema, fields }, outcome, [], isUnmasked).breaks.map(({ reason }) => reason);
    expect(reasons(true).join()).toContain('it costs too much');
    expect(reasons(false).join()).not.toContain('it costs too much');
    expect(reasons(false)).toContain('the reconcile function left it unresolved');
  });

  it('leaves a key unresolved with the first 200 characters of its reason, even inside a surrogate pair', async () => {
    const unresolved = `${'€'.repeat(199)}😀`;
    const outcome = await resolve(() => [{ key: { id: 2 }, unresolved }]);
    expect(valuesOf(outcome, 2n)).toEqual(withoutValues(2n));
    expect(reasonsOf(outcome)).toContain(
      `2: the reconcile function left it unresolved: ${'€'.repeat(199)}\ufffd`,
    );
  });

  it('gives the same answer in any order and spelling, and whatever its local errors are', async () => {
    const first = await call(() => [{ row: { id: 1, amount: '2' } }, { key: { id: 2 }, unresolved: 'no' }]);
    const second = await call(function* () {
      yield { key: { id: 2n }, unresolved: 'no', error: 'only here' };
      yield { row: { amount: '2.00', id: '1' } };
    });
    expect(first.answer).toBeInstanceOf(Uint8Array);
    expect(second).toEqual({ answer: first.answer, errors: ['only here'] });
  });

  it('changes the root and the salts, but not the base', async () => {
    const outcomes = await Promise.all(
      ['Ada', 'Eve', 'Ada'].map((owner) => resolve(() => [{ row: { id: 1, owner } }])),
    );
    const all = [sealed.outcome, ...outcomes];
    expect(new Set(all.map(({ root }) => toHex(root))).size).toBe(3);
    expect(new Set(all.map(({ list }) => toHex(list.secret))).size).toBe(3);
    expect(new Set(all.map(({ base }) => toHex(base.summary.root))).size).toBe(1);
  });

  const given = (fields: object) => [{ row: { id: 1, ...fields } }];
  it.each<[string, unknown, RegExp]>([
    ['nothing', undefined, /is not a list/],
    ['a text', 'rows', /is not a list/],
    ['a single decision', { row: { id: 1 } }, /is not a list/],
    ['an empty item', [null], /give an object of values/],
    ['a bare row', [{ id: 1, owner: 'Eve' }], /give an object of values/],
    ['a row without its key', [{ row: { owner: 'Eve' } }], /"id" is missing/],
    ['an agreed key', [{ row: { id: 3 } }], /not disputed/],
    ['an unknown key', [{ key: { id: 9 }, unresolved: 'no' }], /not disputed/],
    ['a key twice', [...given({}), ...given({})], /has it twice/],
    ['a misspelt field', given({ ownr: 'Eve' }), /did you mean "owner"/],
    ['a number for a decimal', given({ amount: 105 }), /is of type number/],
    ['null for a required field', given({ amount: null }), /not optional/],
    ['a decimal out of range', given({ amount: '9'.repeat(200) }), /is out of range/],
    ['too long a text', given({ owner: 'far too long a name' }), /longer than 12 bytes/],
    ['an unknown label', given({ rating: 'middling' }), /is none of/],
  ])('is invalid as a whole if it is %s', (_, output, reason) => {
    expect(resultOf(schema, sealed.call, output)).toMatchObject({
      answer: 'invalid',
      errors: [{ message: expect.stringMatching(reason) }],
    });
  });

  it('keeps a text that is not in Unicode form C', async () => {
    expect(valuesOf(await resolve(perKey(() => ({ owner: 'e\u0301' }))), 1n)[1]).toBe('e\u0301');
  });

  it('is invalid above 16 MiB', () => {
    const fields = { id: { type: 'integer' }, text: { type: 'string', maxLength: 2 ** 14 } } as const;
    const wide = defineSchema({ name: 'wide', version: 1, absence: 'vote', key: ['id'], fields });
    const text = 'x'.repeat(2 ** 14);
    const answerFor = (length: number) => {
      const keys = Array.from({ length }, (_, id) => ({ column: [1], versions: [[BigInt(id), 'x']] }));
      return resultOf(
        wide,
        { ...sealed.call, keys },
        keys.map((_, id) => ({ row: { id, text } })),
      );
    };
    expect(answerFor(1023).errors).toEqual([]);
    expect(answerFor(1024)).toMatchObject({
      answer: 'invalid',
      errors: [{ message: expect.stringContaining('16 MiB') }],
    });
  });

  it('is a failure, not an exception, if the function throws or rejects', async () => {
    const overflow = (): never => overflow();
    expect(await call(overflow)).toEqual({ answer: 'error', errors: [expect.any(RangeError)] });
    expect(await call(() => Promise.reject(null))).toEqual({ answer: 'error', errors: [null] });
  });
});

describe('perKey', () => {
  it.each<[string, () => unknown]>([
    ['throws', () => 1n / 0n],
    ['rejects', () => Promise.reject(new Error('no rate'))],
    ['returns an invalid value', () => ({ amount: 'much' })],
    ['misspells a field', () => ({ ownr: 'Eve' })],
    ['returns null', () => null],
  ])(
    'leaves only that key unresolved for which the function %s, and keeps the error out of the result',
    async (_, fail) => {
      const outcome = await resolve(
        perKey(({ key }) => (key.id === 1n ? (fail() as never) : { amount: '9.50' })),
      );
      expect(valuesOf(outcome, 2n)).toEqual([2n, 'Bob', 950n, null, null]);
      expect(reasonsOf(outcome)).toContain(
        '1: the reconcile function left it unresolved: it failed for this key',
      );
      expect([valuesOf(outcome, 1n), outcome.totals.unresolved]).toEqual([withoutValues(1n), 1]);
      expect(outcome.errors).toEqual([expect.any(Error)]);
    },
  );

  it('cannot move values to another key', async () => {
    const outcome = await resolve(perKey(({ key }) => (key.id === 1n ? { id: 2, owner: 'Zoe' } : undefined)));
    expect([1n, 2n].map((id) => valuesOf(outcome, id)[1])).toEqual(['Zoe', 'Bob']);
  });

  it('asks about no further key once the signal has aborted', async () => {
    const controller = new AbortController();
    let calls = 0;
    const run = perKey(() => void controller.abort(++calls));
    await expect(run({ ...sealed.input, signal: controller.signal })).rejects.toBe(1);
    expect(calls).toBe(1);
  });
});

describe('perField', () => {
  it('decides one field from its sorted values, or leaves it to the schema’s rule', async () => {
    const outcome = await resolve(perField('amount', (values, { faults }) => values[3 * faults]));
    expect(valuesOf(outcome, 1n)).toEqual(valuesOf(reconcileByRules(plain), 1n));
    expect(valuesOf(outcome, 2n).slice(1, 3)).toEqual(['Bob', 3000n]);
  });

  it('reports a misspelt field', async () => {
    const { errors } = await resolve(perField('amont', () => undefined));
    expect(String(errors[0])).toContain('did you mean "amount"');
  });
});

it('calls `run` as a method, so that the function may be an instance of a class', async () => {
  class Model {
    readonly name = 'model';
    readonly version = 1;
    readonly #resolutions = [];
    run() {
      return this.#resolutions;
    }
  }
  const { errors } = await callFunction(new Model(), sealed.call, sealed.outcome.base, signal);
  expect(errors).toEqual([]);
});
