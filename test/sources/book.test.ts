import { afterAll, describe, expect, it } from 'vitest';
import { parseSchema } from '../../src/data/definition/schema-json.js';
import { Dataset } from '../../src/data/records/dataset.js';
import { readBook } from '../../src/sources/book.js';
import { defineDialect } from '../../src/sources/dialects/dialect.js';
import { openSource } from '../../src/sources/open.js';
import { readSource } from '../../src/sources/source.js';
import { Folder } from '../cli/folder.js';

const folder = new Folder();
afterAll(() => folder.remove());

const schemaWith = (fields: object, roles: object = {}) =>
  parseSchema({
    name: 'nostro',
    version: 1,
    fields: { ...fields, amount: { type: 'decimal', scale: 2 } },
    matching: { amount: 'amount', mirror: { amount: 'negate' }, passes: [], ...roles },
  });
const PLAIN = schemaWith({ ref: { type: 'string' } });
const open = (text: string, dialect: object = {}, name = 'a.csv') =>
  openSource(folder.write(name, text), { dialect: defineDialect(dialect) });

describe('readBook', () => {
  it('keeps equal rows, in file order and with their lines', async () => {
    const { rows, notices } = await readBook(PLAIN, await open('ref,amount\nb,2\n,\na,1\nb,2\n'));
    expect(rows.map(({ values }) => values)).toEqual([
      ['b', 200n],
      ['a', 100n],
      ['b', 200n],
    ]);
    expect(rows.map(({ line }) => line)).toEqual([2, 4, 5]);
    expect(notices).toEqual([expect.stringContaining('1 row without a record is passed over')]);
  });

  it('applies the dialect and its conditions', async () => {
    const dialect = { delimiter: ';', decimal: ',', negate: ['amount'], where: ['ref != x'] };
    const { rows } = await readBook(PLAIN, await open('ref;amount\na;1,5\nx;2\n', dialect));
    expect(rows.map(({ values }) => values)).toEqual([['a', -150n]]);
  });

  it('refuses a bad cell with its place, and suggests footerRows for a total', async () => {
    const text = 'ref,amount\na,1\nTotal,one\n';
    await expect(readBook(PLAIN, await open(text))).rejects.toThrow(/a\.csv:3: column "amount"/);
    const { rows, badRows } = await readBook(PLAIN, await open(text), { skipBadRows: true });
    expect(rows).toHaveLength(1);
    expect(badRows[0]!.reason).toContain('"footerRows": 1');
  });

  it('refuses a second row with the same id, even an equal one', async () => {
    const schema = schemaWith({ ref: { type: 'string' } }, { id: 'ref' });
    await expect(readBook(schema, await open('ref,amount\na,1\na,1\n'))).rejects.toThrow(
      /a\.csv:3: line 2 has the same "ref"/,
    );
  });

  it('takes an id from several columns, and a cancellation from a column that is not a field', async () => {
    const schema = schemaWith({ ref: { type: 'string' }, leg: { type: 'integer' } }, { id: ['ref', 'leg'] });
    const text = 'ref,leg,amount,State\na,1,5,live\na,2,5,void\n';
    const { rows } = await readBook(schema, await open(text), { cancelledWhere: ['State = void'] });
    expect(rows.map(({ isCancelled }) => isCancelled)).toEqual([false, true]);
    await expect(readBook(schema, await open(`${text}a,1,6,live\n`))).rejects.toThrow('same "ref" and "leg"');
  });

  it('takes the given counterparty only if the source names none', async () => {
    const schema = schemaWith({ with: { type: 'string' } }, { counterparty: 'with' });
    const named = async (text: string, dialect = {}) =>
      (await readBook(schema, await open(text, dialect), { counterparty: 'south' })).rows[0]!.counterparty;
    expect(await named('amount\n1\n')).toBe('south');
    expect(await named('With,amount\neast,1\n')).toBe('east');
    expect(await named('amount\n1\n', { constants: { with: 'west' } })).toBe('west');
  });

  it('gives the balances of a statement in the unit and with the sign of the rows', async () => {
    const text =
      ':20:S\n:25:ACC\n:28C:1\n:60F:C250901EUR10,\n:61:250901C1,50NTRFR\n:62F:C250901EUR11,50\n-\n';
    const read = async (file: string, dialect = {}) =>
      readBook(schemaWith({}), await open(file, dialect, 'a.sta'));
    expect((await read(text)).statements).toMatchObject([{ account: 'ACC', opening: 1000n, closing: 1150n }]);
    expect((await read(text, { negate: ['amount'] })).statements).toMatchObject([{ closing: -1150n }]);
    await expect(read(text.replace('10,', '10,001').replace('11,50', '11,501'))).rejects.toThrow(
      'raise its scale',
    );
  });
});

it('a schema for matching makes no dataset', async () => {
  expect(() => Dataset.fromObjects(PLAIN, [])).toThrow(/a schema for `match`/);
  await expect(readSource(PLAIN, await open('ref,amount\na,1\n'))).rejects.toThrow(/a schema for `match`/);
});
