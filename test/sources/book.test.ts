import { afterAll, describe, expect, it } from 'vitest';
import { parseSchema } from '../../src/data/definition/schema-json.js';
import { readyRules } from '../../src/data/matching-rules/ready-rules.js';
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

  it('takes an id from several columns, and a cancellation from a column that is no field', async () => {
    const schema = schemaWith({ ref: { type: 'string' }, leg: { type: 'integer' } }, { id: ['ref', 'leg'] });
    const text = 'ref,leg,amount,State\na,1,5,live\na,2,5,void\n';
    const { rows } = await readBook(schema, await open(text), { cancelledWhere: ['State = void'] });
    expect(rows.map(({ isCancelled }) => isCancelled)).toEqual([false, true]);
    await expect(readBook(schema, await open(`${text}a,1,6,live\n`))).rejects.toThrow('same "ref" and "leg"');
  });

  it('tells equal entries of a statement apart by their position', async () => {
    const { rows } = await readBook(
      parseSchema(readyRules('nostro')),
      await openSource('examples/statements/owner.sta'),
    );
    expect(new Set(rows.map(({ entry }) => entry)).size).toBe(5);
  });

  it('takes the given counterparty only if the source names none', async () => {
    const schema = schemaWith({ with: { type: 'string' } }, { counterparty: 'with' });
    const named = async (text: string, dialect = {}) =>
      (await readBook(schema, await open(text, dialect), { counterparty: 'south' })).rows[0]!.counterparty;
    expect(await named('amount\n1\n')).toBe('south');
    expect(await named('With,amount\neast,1\n')).toBe('east');
    expect(await named('amount\n1\n', { constants: { with: 'west' } })).toBe('west');
  });

  it('gives the last closing balance of a statement, unless rows are filtered', async () => {
    const day = (n: number, from: string, to: string) =>
      `:20:S${n}\n:25:ACC\n:28C:${n}/1\n:60F:C25090${n}EUR${from}\n:61:25090${n}C1,50NTRFR${n}\n:62F:C25090${n}EUR${to}\n-\n`;
    const text = day(1, '10,', '11,50') + day(2, '11,50', '13,');
    const balances = async (dialect: object) =>
      (await readBook(schemaWith({}), await open(text, dialect, 'a.sta'))).balances;
    expect(await balances({})).toMatchObject([{ account: 'ACC', currency: 'EUR', amount: 1300n }]);
    expect(await balances({ negate: ['amount'] })).toMatchObject([{ amount: -1300n }]);
    expect(await balances({ where: ['reference != R1'] })).toEqual([]);
  });
});

it('a schema for matching makes no dataset', async () => {
  expect(() => Dataset.fromObjects(PLAIN, [])).toThrow(/a schema for `match`/);
  await expect(readSource(PLAIN, await open('ref,amount\na,1\n'))).rejects.toThrow(/a schema for `match`/);
});
