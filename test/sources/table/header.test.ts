import { afterAll, describe, expect, it } from 'vitest';
import { defineSchema } from '../../../src/index.js';
import { defineDialect, openSource, readSource } from '../../../src/sources/index.js';
import { Folder } from '../../cli/folder.js';

const folder = new Folder();
afterAll(() => folder.remove());

const schema = defineSchema({
  name: 'fees',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: {
    id: { type: 'string' },
    currency: { type: 'string' },
    fee: { type: 'decimal', scale: 2, optional: true, empty: 'abstain' },
    note: { type: 'string', optional: true },
  },
});

/** Reads a table, which is JSON if it begins with a brace, and returns its fees. */
async function feesOf(text: string, dialect: object = {}) {
  const file = folder.write(text.startsWith('{') ? 'a.jsonl' : 'a.csv', text);
  const { dataset } = await readSource(
    schema,
    await openSource(file, { schema, dialect: defineDialect(dialect) }),
  );
  return dataset.toObjects().map(({ fee }) => fee);
}

const hintFor = (text: string, dialect: object = {}): Promise<string> =>
  feesOf(text, dialect).then(
    () => 'accepted',
    ({ detail }) => detail.hint,
  );

describe('a field without a column stops the read, and the error', () => {
  it('lists the unused columns before the line that declares all missing fields', async () => {
    const text = 'id,currency,charge,\nA,EUR,9,x\n';
    const hint = await hintFor(text);
    expect(hint).toBe(
      `if "fee" or "note" is among the unused columns ("charge", "column_4"), rename that column or add it to the field's "columns"; ` +
        'if this source has no "fee" or "note", add "constants": { "fee": "", "note": "" } to its dialect (see `concordat check --help`), ' +
        'and the unused columns are then not compared',
    );
    expect(await feesOf(text, JSON.parse(`{${/"constants".*\}/.exec(hint)}}`))).toEqual([null]);
  });

  it('extends the constants that a dialect has, without showing them', async () =>
    expect(await hintFor('id,note\nA,x\n', { constants: { currency: 'EUR' } })).toBe(
      'if this source has no "fee", add "fee": "" to the "constants" of its dialect (see `concordat check --help`)',
    ));

  it('asks for a value if the field is required', async () =>
    expect(await hintFor('id,ccy,fee,note\n')).toMatch(/\("ccy"\).*"constants": \{ "currency": "VALUE" \}/));

  it('suggests no constant for a field with a debit column', async () =>
    expect(await hintFor('id,currency,in,out,note\n', { debits: { fee: 'out' } })).toBe(
      `if "fee" is among the unused columns ("in"), rename that column or add it to the field's "columns"`,
    ));

  it('does not quote a first row that may be a record', async () =>
    expect(String(await hintFor('secret,EUR,1,x\n'))).not.toMatch(/secret|accepted/));
});

describe('an empty constant', () => {
  const dialect = {
    constants: { fee: '' },
    impliedDecimals: { fee: 2 },
    negate: ['fee'],
    nulls: { fee: ['-'] },
  };

  it('lets the column be missing', async () =>
    expect(await feesOf('id,currency,note\nA,EUR,\n', dialect)).toEqual([null]));

  it('yields to a column, which is read with the settings of its field', async () =>
    expect(await feesOf('id,currency,note,fee\nA,EUR,,150\n', dialect)).toEqual(['-1.50']));

  it.each(['fees', 'currency'])('is refused for %s, which is not an optional field', async (name) =>
    expect(feesOf('id,fee,note\n', { constants: { [name]: '' } })).rejects.toMatchObject({
      code: 'DIALECT_INVALID',
    }),
  );
});

describe('JSON', () => {
  it('may omit optional members', async () =>
    expect(await feesOf('{"id":"A","currency":"EUR"}')).toEqual([null]));

  it('must declare them if it has an unused member', async () => {
    const text = '{"id":"A","currency":"EUR","charge":9}';
    expect(await hintFor(text)).toContain('("charge")');
    expect(await feesOf(text, { constants: { fee: '', note: '' } })).toEqual([null]);
  });
});

it.each([
  ['a.jsonl', '{"id":"A","currency":"EUR","note":"x"}', {}, true],
  ['a.csv', 'id,currency,note,charge\n', { fee: '' }, true],
  ['a.csv', 'id,currency,note\n', { fee: '' }, false],
])(
  '%s with %j and the constants %j has a notice about its empty field: %s',
  async (name, text, constants, isNoted) => {
    const source = await openSource(folder.write(name, text), {
      schema,
      dialect: defineDialect({ constants }),
    });
    const { notices } = await readSource(schema, source);
    expect(notices.join().includes('no value, for fee')).toBe(isNoted);
  },
);
