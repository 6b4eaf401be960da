import { runInNewContext } from 'node:vm';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { defineSchema, parseSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { partition } from '../../../src/data/schema/partition.js';
import type { Schema } from '../../../src/data/schema/schema.js';

const head = { name: 'accounts', version: 1, absence: 'vote', key: ['id'] } as const;
const schema = defineSchema({
  ...head,
  fields: {
    id: { type: 'integer' },
    owner: { type: 'string', optional: true, normalise: ['trim', 'upper'] },
    balance: { type: 'decimal', scale: 2, optional: true, min: '-100' },
    opened: { type: 'date', optional: true, formats: ['d.M.yyyy'] },
    seen: { type: 'timestamp', optional: true },
    state: { type: 'enum', values: ['open', 'closed'], optional: true },
    frozen: { type: 'boolean', optional: true },
  },
});
const EMPTY = { id: 1n, owner: null, balance: null, opened: null, seen: null, state: null, frozen: null };
const untyped: Schema = schema;
const read = (row: unknown, options = {}) =>
  Dataset.fromObjects(untyped, [row as object], options).toObjects()[0];

const REFUSED: [string, unknown, string][] = [
  [
    'a misspelt field',
    { id: 1, Balance: '1' },
    '"Balance" is not a field of the schema; did you mean "balance"?',
  ],
  ['a misspelt required field', { ID: 1 }, 'did you mean "id"?'],
  ['an own __proto__', JSON.parse('{"id":1,"__proto__":{}}'), '"__proto__" is not a field of the schema'],
  ['a missing field', {}, '"id" is missing'],
  ['null for a required field', { id: null }, '"id" is absent and not optional'],
  ['undefined', { id: 1, balance: undefined }, '"balance" is undefined: give null'],
  ['a fraction', { id: 1.5 }, '"id" is not a whole number'],
  ['NaN', { id: Number.NaN }, '"id" is not a whole number'],
  ['an unsafe integer', { id: 2 ** 53 }, 'is a number beyond 2^53, which is not exact'],
  ['a boolean for an integer', { id: true }, '"id" is of type boolean'],
  ['a number for a decimal', { id: 1, balance: 12 }, '"balance" is of type number: give text'],
  ['a bigint for a decimal', { id: 1, balance: 12n }, '"balance" is of type bigint: give text'],
  ['too many digits', { id: 1, balance: '0.125' }, 'at most 2 digits after the point'],
  ['a value below the minimum', { id: 1, balance: '-100.01' }, 'is below its min'],
  ['a Date for a date', { id: 1, opened: new Date(0) }, 'does not depend on a time zone'],
  ['a number for a date', { id: 1, opened: 31 }, '"opened" is of type number'],
  ['a number for a timestamp', { id: 1, seen: 1_700_000_000 }, '"seen" is of type number: give a Date'],
  ['an invalid Date', { id: 1, seen: new Date('never') }, '"seen" is an invalid Date'],
  ['a Date after the year 9999', { id: 1, seen: new Date(8e15) }, '"seen" is out of range'],
  ['microseconds', { id: 1, seen: '2024-01-01T00:00:00.000001Z' }, 'is finer than a millisecond'],
  ['a time without a zone', { id: 1, seen: '2024-01-01T00:00:00' }, 'with a zone'],
  ['a number for a string', { id: 1, owner: 7 }, '"owner" is of type number: give text'],
  ['no value of the enum', { id: 1, state: 'opne' }, 'is none of "open", "closed"'],
  ['null for a row', null, 'of type null'],
  ['a list for a row', [1], 'of type Array'],
  ['a map for a row', new Map([['id', 1]]), 'of type Map'],
  ['a promise for a row', Promise.resolve({ id: 1 }), 'of type Promise'],
  ['a map of another realm', runInNewContext('new Map([["id", 1]])'), 'of type Map'],
  ['a promise of another realm', runInNewContext('Promise.resolve({ id: 1 })'), 'of type Promise'],
];

describe('Dataset.fromObjects', () => {
  it('reads every exact form, and returns one form for each type', () => {
    const row = {
      id: 7n,
      owner: 'ANN',
      balance: '12.50',
      opened: '1970-02-01',
      seen: new Date('2024-12-31T08:30:00.123Z'),
      state: 'open',
      frozen: false,
    };
    const texts = { id: '7', owner: ' ann ', balance: '12.5', opened: '1.2.1970' };
    expect(read(row)).toStrictEqual(row);
    expect(read({ ...row, ...texts, seen: '2024-12-31T09:30:00.123000+01:00' })).toStrictEqual(row);
    expect(read({ ...row, id: 7, seen: runInNewContext(`new Date(${+row.seen})`) })).toStrictEqual(row);
    expect(read({ id: 1, owner: '', balance: null })).toStrictEqual(EMPTY);
  });

  it.each(REFUSED)('refuses %s', (_, row, text) => {
    const load = () => Dataset.fromObjects(untyped, [{ id: 0 }, row as object]);
    expect(load).toThrow(text);
    expect(load).toThrow(expect.objectContaining({ detail: expect.objectContaining({ row: 1 }) }));
  });

  it('skips only the properties that it is told to ignore', () => {
    expect(read({ id: 1, note: 1 }, { ignore: ['note'] })).toEqual(EMPTY);
    expect(read({ ...EMPTY, note: 1, other: 2 }, { ignore: true })).toEqual(EMPTY);
    expect(() => read({ id: 1, note: 1, onwer: 'Ada' }, { ignore: ['note'] })).toThrow(
      'did you mean "owner"?',
    );
  });

  it('refuses a row that lacks an optional field if it skips all unknown properties', async () => {
    const { balance: _, ...withoutBalance } = EMPTY;
    const misspelt = { ...withoutBalance, balance_eur: '9000.00' };
    const refusal = { code: 'DATASET_ROW_INVALID', detail: expect.objectContaining({ row: 1 }) };
    const rows = [{ ...EMPTY, id: 0 }, misspelt];
    expect(() => Dataset.fromObjects(untyped, rows, { ignore: true })).toThrow(
      expect.objectContaining(refusal),
    );
    await expect(Dataset.fromAsync(untyped, rows, { ignore: true })).rejects.toMatchObject(refusal);

    expect(() => read(misspelt, { ignore: true })).toThrow(
      /"balance" is missing.* If "balance_eur" is that field/,
    );
    expect(() => read({ ...withoutBalance, saldo_x: '1' }, { ignore: true })).toThrow('under another name');
    expect(read(misspelt, { ignore: ['balance_eur'] })).toEqual(EMPTY);
  });

  it('does not advise null for a missing field that is required', () => {
    const { id: _, ...withoutId } = EMPTY;
    expect(() => read(withoutId, { ignore: true })).toThrow(/"id" is missing.*rename it$/);
  });

  it('reads the getters of a class, which are inherited', () => {
    class Entity {
      id = 1;
      get balance() {
        return '3';
      }
    }
    expect(read(new Entity())).toEqual({ ...EMPTY, balance: '3.00' });
  });

  it('does not take what every object inherits for a field', () => {
    const optional = { type: 'string', optional: true };
    const odd = parseSchema({
      ...head,
      fields: { id: { type: 'integer' }, constructor: optional, valueOf: optional },
    });
    const [row] = Dataset.fromObjects(odd, [{ id: 1, valueOf: 'x' }]).toObjects();
    expect(JSON.stringify(row)).toBe('{"id":"1","constructor":null,"valueOf":"x"}');
  });

  it.each(['__proto__', 'toJSON'])('never sees a field named %s, because the schema refuses it', (name) => {
    const fields = JSON.parse(`{ "id": { "type": "integer" }, "${name}": { "type": "string" } }`);
    expect(() => parseSchema({ ...head, fields })).toThrow(name);
  });

  it.each<[() => unknown, string]>([
    [() => read({ id: 1 }, { ignored: true }), 'ignored is not an option; did you mean "ignore"?'],
    [() => read({ id: 1 }, { ignore: 'note' }), 'ignore is neither a list of names nor true'],
    [() => read({ id: 1 }, { normalise: 'no' }), 'normalise is neither true nor false'],
    [() => Dataset.fromObjects(head as never, []), 'schema is not a schema'],
    [() => Dataset.fromObjects(schema, Promise.resolve([]) as never), 'rows is not an iterable'],
  ])('refuses a wrong argument (%#)', (call, text) => {
    expect(call).toThrow(text);
    expect(call).toThrow(expect.objectContaining({ code: 'OPTION_INVALID' }));
  });
});

describe('the rows of a dataset', () => {
  it('are in the order of their keys', () => {
    const rows = [10, -3, 9, 100].map((id) => ({ id }));
    expect(
      Dataset.fromObjects(schema, rows)
        .toObjects()
        .map(({ id }) => id),
    ).toEqual([-3n, 9n, 10n, 100n]);
  });

  it('survive JSON unchanged', () => {
    const instant = fc.date({
      min: new Date('0001-01-01Z'),
      max: new Date('9999-12-31Z'),
      noInvalidDate: true,
    });
    const row = fc.record({
      id: fc.bigInt(-(2n ** 200n), 2n ** 200n),
      owner: fc.option(fc.string()),
      balance: fc.option(fc.bigInt(0n, 10n ** 30n).map((whole) => `${whole}.05`)),
      opened: fc.option(instant.map((date) => date.toISOString().slice(0, 10))),
      seen: fc.option(instant),
      frozen: fc.option(fc.boolean()),
    });
    fc.assert(
      fc.property(row, (given) => {
        const rows = Dataset.fromObjects(schema, [given]).toObjects();
        expect(rows[0]).toMatchObject({ ...given, owner: given.owner?.trim().toUpperCase() || null });
        expect(Dataset.fromObjects(schema, JSON.parse(JSON.stringify(rows))).toObjects()).toEqual(rows);
      }),
    );
  });

  it('can be read back without being normalised twice', () => {
    const prefixed = defineSchema({
      ...head,
      fields: { id: { type: 'string', normalise: [{ dropPrefix: '0' }] } },
    });
    const rows = Dataset.fromObjects(prefixed, [{ id: '007' }]).toObjects();
    expect(Dataset.fromObjects(prefixed, rows, { normalise: false }).toObjects()).toEqual([{ id: '07' }]);
  });
});

describe('Dataset.fromAsync', () => {
  /** Yields rows without end, and without ever waiting for IO. */
  function endless(onRow: (id: number) => object = (id) => ({ id })) {
    const state = { isClosed: false };
    async function* rows() {
      try {
        for (let id = 0; ; id++) yield onRow(id);
      } finally {
        state.isClosed = true;
      }
    }
    return { rows: rows(), state };
  }

  it('builds the same dataset as fromObjects', async () => {
    const rows = [{ id: 2, balance: '1' }, { id: 1 }];
    const stream = ReadableStream.from(rows);
    const expected = Dataset.fromObjects(schema, rows).toObjects();
    for (const source of [stream, rows])
      expect((await Dataset.fromAsync(schema, source)).toObjects()).toEqual(expected);
  });

  it('closes the source if a row is refused', async () => {
    const { rows, state } = endless((id) => (id < 3 ? { id } : { di: id }));
    await expect(Dataset.fromAsync(untyped, rows)).rejects.toMatchObject({ detail: { row: 3 } });
    expect(state.isClosed).toBe(true);
  });

  it('passes on the error of the source', async () => {
    const error = new Error('connection lost');
    const { rows } = endless(() => {
      throw error;
    });
    await expect(Dataset.fromAsync(untyped, rows)).rejects.toBe(error);
  });

  it('is stopped by a timer although the source never waits, and closes the source', async () => {
    const { rows, state } = endless();
    const signal = AbortSignal.timeout(1);
    await expect(Dataset.fromAsync(untyped, rows, { signal })).rejects.toMatchObject({
      name: 'TimeoutError',
    });
    await expect.poll(() => state.isClosed).toBe(true);
  });

  it('is stopped while the source is stalled', async () => {
    const controller = new AbortController();
    async function* stalled() {
      yield { id: 1 };
      controller.abort('enough');
      await new Promise(() => {});
    }
    await expect(Dataset.fromAsync(schema, stalled(), { signal: controller.signal })).rejects.toBe('enough');
  });

  it('reads nothing if the signal has already aborted', async () => {
    const { rows } = endless(() => expect.unreachable());
    await expect(Dataset.fromAsync(untyped, rows, { signal: AbortSignal.abort('early') })).rejects.toBe(
      'early',
    );
  });
});

describe('a schema as a Standard Schema', () => {
  const { validate, version, vendor } = schema['~standard'];

  it('converts a valid row', () => {
    expect([version, vendor]).toEqual([1, 'concordat']);
    expect(validate({ id: 1, balance: '3' })).toEqual({ value: { ...EMPTY, balance: '3.00' } });
  });

  it.each(REFUSED)('refuses %s', (_, row, text) => {
    expect(validate(row)).toEqual({
      issues: expect.arrayContaining([expect.objectContaining({ message: expect.stringContaining(text) })]),
    });
  });

  it('reports every problem with its path', () => {
    expect(validate({ onwer: 'Ada', balance: 1, state: 'open' })).toMatchObject({
      issues: [{ path: ['onwer'] }, { path: ['id'] }, { path: ['balance'] }],
    });
  });

  it('refuses a row of another partition', () => {
    const [low, high] = partition(schema, 2, ['10']);
    expect(low!['~standard'].validate({ id: 1 })).toHaveProperty('value');
    expect(high!['~standard'].validate({ id: 1 })).toHaveProperty('issues');
  });
});
