// Reports that name a group only once, for all the rows below it, and ordinary tables that look like them.
import { existsSync, readdirSync } from 'node:fs';
import { beforeAll, describe, expect, it } from 'vitest';
import { build, concordat } from '../built.js';
import { compare } from './own-files.js';

beforeAll(() => build());

const NOTICE = 'rows were paired by key, not by their order, so a move under another heading would not show';
const BY_SCHEMA = ['--schema', 'schema.json'];

/** Returns the files of the banks a, b and so on, from tables that separate their lines by slashes. */
const filesOf = (...tables: string[]) =>
  Object.fromEntries(tables.map((lines, i) => [`${'abcdef'[i]}.csv`, `${lines.replaceAll('/', '\n')}\n`]));

const schemaWith = (fields: object, members: object = {}) => ({
  name: 'payments',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'string' }, ...fields },
  ...members,
});
const AMOUNT = { amount: { type: 'decimal', scale: 2 } };
const ACCOUNT = { account: { type: 'string', optional: true } };

const LABELS = 'account,id/1001,P1/,P9/2002,P4';
/** The same rows as {@link LABELS}, but P9 belongs to the other account. */
const MOVED = 'account,id/1001,P1/2002,P4/,P9';

describe('a row that moves in a layout that does not look like a report', () => {
  it.each([
    ['the first row has no label', 'account,id/,P0/1001,P1', '2002,P4', ',P9', []],
    ['there is only one heading', 'id,amount/P1,10', 'Pending,/P4,30', 'P9,5000', []],
    ['the labels are in the second column', 'id,account/P1,1001', 'P4,2002', 'P9,', []],
    [
      'a condition selects by the label',
      'account,id/1001,P1',
      '2002,P4',
      'NA,P9',
      ['--where=account = 1001'],
    ],
    [
      'it crosses a heading that is left out',
      'id,amount/P1,10',
      'Pending,',
      'P9,5000',
      ['--where=amount != '],
    ],
  ])('gets a notice if %s, and equal files get none', async (_, first, second, row, where) => {
    const [above, below] = [`${first}/${row}/${second}`, `${first}/${second}/${row}`];
    const moved = await compare(filesOf(above, below), ['--key', 'id', ...where]);
    expect([moved.code, moved.said]).toEqual([0, expect.stringContaining(NOTICE)]);

    const equal = await compare(filesOf(above, above), ['--key', 'id', ...where]);
    expect([equal.code, equal.said]).toEqual([0, expect.not.stringContaining(NOTICE)]);
  });
});

describe('the notice about the order', () => {
  const SORTED = 'id,amount/P1,10/P2,20';
  const REVERSED = 'id,amount/P2,20/P1,10';

  it.each([2, 3, 6])('is given once for %i files, and in the JSON for each', async (banks) => {
    const files = filesOf(...Array(banks - 1).fill(SORTED), REVERSED);
    const { said, folder } = await compare(files);
    expect(said.split(NOTICE)).toHaveLength(2);
    expect(folder.text('out/report.html')).toContain(NOTICE);

    const { notices } = JSON.parse((await compare(files, ['--key', 'id', '--json'])).stdout);
    expect(notices.slice(-banks).map(({ text }: { text: string }) => text)).toEqual(
      Array(banks).fill(NOTICE),
    );
  });

  it('comes after every other notice', async () => {
    const files = filesOf(`${SORTED}/P3,0`, `${REVERSED}/,`);
    const { said } = await compare(files, ['--key', 'id', '--where', 'amount != 0']);
    expect(said).toMatch(new RegExp(`compared as text.*leaves out 1 row.*passed over.*${NOTICE} Written`));
  });

  it.each([
    ['a dialect declares flat rows', { ...filesOf(SORTED, REVERSED), 'a.dialect.json': { flatRows: true } }],
    ['a break says that a row is missing', filesOf(SORTED, SORTED, SORTED, 'id,amount/P2,20')],
    ['there is no tick', filesOf(SORTED, 'id,amount/P2,21/P1,10')],
    ['only a value differs', filesOf(SORTED, SORTED, SORTED, 'id,amount/P1,10/P2,21')],
    ['only filler rows differ', filesOf(SORTED, 'id,amount/---,---/P1,10//,/P2,20')],
  ])('is not given if %s', async (_, files) => {
    const { said } = await compare(files);
    expect(said).toContain('agreed');
    expect(said).not.toContain(NOTICE);
  });

  it.each([
    ['their keys', schemaWith(AMOUNT)],
    [
      'numbered keys',
      schemaWith({ ...AMOUNT, n: { type: 'integer' } }, { key: ['id', 'n'], occurrence: 'n' }),
    ],
  ])('depends on the order of %s, and not on the notation', async (_, schema) => {
    const said = async (other: string) => {
      const dialect = { delimiter: ';', decimal: ',' };
      const files = { ...filesOf(SORTED, other), 'b.dialect.json': dialect, 'schema.json': schema };
      const run = await compare(files, BY_SCHEMA);
      expect(run.code, run.said).toBe(0);
      return run.said;
    };
    expect(await said('amount;id/10,00;P1/20,00;P2')).not.toContain(NOTICE);
    expect(await said('amount;id/20,00;P2/10,00;P1')).toContain(NOTICE);
  });
});

describe('files that look like reports', () => {
  it.each([
    ['labels', LABELS, MOVED, ['--key', 'id']],
    ['labels in the second file', MOVED, LABELS, ['--key', 'id']],
    ['labels in the key', LABELS, MOVED, ['--key', 'account,id']],
    ['labels under a schema', LABELS, MOVED, BY_SCHEMA],
    [
      'headings',
      'id,x/Booked,/P1,1/P9,9/Pending,/P2,2',
      'id,x/Booked,/P1,1/Pending,/P2,2/P9,9',
      ['--key', 'id'],
    ],
  ])('are refused with %s in another order, until the advice is followed', async (_, a, b, options) => {
    const files = { ...filesOf(a, b), 'schema.json': schemaWith(ACCOUNT) };
    const { code, said, folder } = await compare(files, options);
    expect([code, said]).toEqual([2, expect.stringContaining('differ in the order of their rows')]);
    expect(existsSync(folder.at('out'))).toBe(false);

    const [, setting, dialectFile] = /declare (.*) in the dialect, the file (\S+)/.exec(said)!;
    expect((await compare({ ...files, [dialectFile!]: `{${setting}}` }, options)).code).toBe(0);
  });

  it('leave the files of an earlier run as they were if they are refused', async () => {
    const { folder } = await compare(filesOf(LABELS, LABELS));
    const written = () => readdirSync(folder.at('out')).map((name) => folder.text(`out/${name}`));
    const before = written();
    folder.write('b.csv', filesOf(MOVED)['a.csv']!);
    expect((await concordat(folder.path, 'reconcile', '--key', 'id', 'a.csv', 'b.csv')).code).toBe(2);
    expect(written()).toEqual(before);
  });

  it('get a notice in equal order if a label has moved, and an empty label abstains', async () => {
    const schema = schemaWith({ account: { ...ACCOUNT.account, empty: 'abstain' } });
    const run = (other: string) => compare({ ...filesOf(LABELS, other), 'schema.json': schema }, BY_SCHEMA);
    const moved = await run('account,id/1001,P1/2002,P9/,P4');
    expect([moved.code, moved.said]).toEqual([0, expect.stringContaining('seems to name a group')]);

    const equal = await run(LABELS);
    expect([equal.code, equal.said]).toEqual([0, expect.not.stringContaining('group')]);
  });

  it('get both notices, and are not refused, under "abstain"', async () => {
    const files = { ...filesOf(LABELS, MOVED), 'schema.json': schemaWith(ACCOUNT, { absence: 'abstain' }) };
    const { code, said } = await compare(files, BY_SCHEMA);
    expect(code).toBe(0);
    expect(said).toMatch(new RegExp(`seems to name a group.*${NOTICE}`));
  });

  it.each([
    ['cheque numbers', 'cheque,id,amount/1017,P1,10/,P2,20/1018,P3,30/,P4,40'],
    ['debits', 'debit,id,amount/10,P1,10/,P2,20/30,P3,30/,P4,40'],
    ['bare keys', 'id,amount/Suspense account,/P1,10/Transit account,/P3,30/P4,40'],
  ])(
    'with %s agree without a word about groups if they are equal, and else have breaks',
    async (_, table) => {
      const equal = await compare(filesOf(table, table));
      expect([equal.code, equal.said]).toEqual([0, expect.not.stringMatching(/group|heading/)]);
      expect((await compare(filesOf(table, table.replace('P3,30', 'P3,31')))).breaks()).toEqual([
        'P3 amount',
      ]);
      expect((await compare(filesOf(table, table.replace(/\/,?P4,40/, '')))).breaks()).toHaveLength(1);
    },
  );

  it.each([[['--key', 'id']], [BY_SCHEMA]])('are named beside their bad totals, with %j', async (options) => {
    const files = { ...filesOf(`${LABELS}/Total,`, `${MOVED}/Total,`), 'schema.json': schemaWith(ACCOUNT) };
    const { code, said } = await compare(files, options);
    expect(code).toBe(2);
    expect(said).toMatch(/a\.csv:5.* a\.csv looks like a report with groups/);
  });

  it('are named beside their bad totals, although the other file is a plain table', async () => {
    const { code, said } = await compare(filesOf(`${LABELS}/Total,`, 'account,id/1001,P1/1001,P9/2002,P4'));
    expect([code, said]).toEqual([2, expect.stringMatching(/a\.csv:5.* a\.csv looks like a report/)]);
  });

  it('are not blamed for the bad row of another table', async () => {
    const { code, said } = await compare(filesOf(LABELS, LABELS, 'account,id/1001,P1/1001,P9/Total,'));
    expect([code, said]).toEqual([2, expect.not.stringContaining('report')]);
  });
});
