import { afterAll, describe, expect, it } from 'vitest';
import { parseSchema } from '../../../src/index.js';
import { readerOfSimilarFiles } from '../../../src/sources/changes/similar-exports.js';
import { collectTables } from '../../../src/sources/datasets/input-tables.js';
import { checkRowOrders, likelyReports } from '../../../src/sources/datasets/row-orders.js';
import { readTableFiles } from '../../../src/sources/datasets/tables.js';
import { defineDialect } from '../../../src/sources/dialects/define-dialect.js';
import { inferSchema } from '../../../src/sources/inference/infer.js';
import { readSample } from '../../../src/sources/inference/read-sample.js';
import { textSchemaOf } from '../../../src/sources/inference/text-schema.js';
import { readCsv } from '../../../src/sources/readers/csv/read-csv.js';
import { Folder } from '../../cli/folder.js';
import { writeTable } from '../forms.js';

const folder = new Folder();
afterAll(() => folder.remove());

/** The tables below separate their lines by slashes. */
const textOf = (lines: string): string => `${lines.replaceAll('/', '\n')}\n`;
const LABELS = 'account,id/1001,P1/,P9/2002,P4';
/** The same rows as {@link LABELS}, but P9 belongs to the other account. */
const MOVED = 'account,id/1001,P1/2002,P4/,P9';
const HEADINGS = 'id,amount/Account 1001,/P1,10/Account 2002,/P2,20';

/** Reads a table with the key `id`, and an optional text for each of the other named columns. */
function read(lines: string, others: readonly string[], dialect = {}, optional = true) {
  const fields = Object.fromEntries(others.map((name) => [name, { type: 'string', optional }]));
  const schema = parseSchema({
    name: 'payments',
    version: 1,
    absence: 'vote',
    key: ['id'],
    fields: { id: { type: 'string' }, ...fields },
  });
  const options = { file: 'a.csv', dialect: defineDialect(dialect), skipBadRows: true };
  const table = readCsv(schema, new TextEncoder().encode(textOf(lines)), options);
  return { ...table, signs: table.notices.filter((notice) => notice.includes('"flatRows": true')) };
}

let tablesWritten = 0;
const writeAll = (tables: readonly string[]): string[] =>
  tables.map((lines) => folder.write(`bank${tablesWritten++}.csv`, textOf(lines)));

/** Reads files as `reconcile --key` does, and counts the whole reads. The shortcut for large files applies to all. */
async function readByKey(paths: readonly string[], ignored: string[] = []) {
  const { schema, files } = await textSchemaOf(paths, ['north', 'south', 'east'], ['id'], ignored);
  const shortcut = readerOfSimilarFiles(files, 0);
  let wholeReads = 0;
  const results = await readTableFiles(
    schema,
    files,
    () => {},
    {},
    (file, readWhole) =>
      shortcut(
        file,
        () => {
          wholeReads++;
          return readWhole();
        },
        schema,
      ),
  );
  return {
    notices: collectTables(schema, results, { isTooMany: () => false }, null).notices,
    reports: likelyReports(results),
    checkOrders: () => checkRowOrders(schema, results),
    wholeReads,
  };
}

async function infer(paths: readonly string[], key: string[] = []) {
  const samples = await Promise.all(paths.map((path, i) => readSample(`bank${i}`, path, 2)));
  return inferSchema('payments', samples, key);
}

describe('under a declared schema', () => {
  it.each([
    ['labels', LABELS, ['account'], 'column "account"'],
    ['labels after an empty column', ',account,id/,1001,P1/,,P2/,2002,P3', ['account'], 'column "account"'],
    ['inner labels', 'ccy,account,id/EUR,1001,P1/,,P2/,2002,P3', ['ccy', 'account'], 'column "account"'],
    ['outer labels that are not read', 'ccy,to,id/EUR,1001,P1/,,P2/USD,2002,P3', ['to'], 'column "to"'],
    ['headings', HEADINGS, ['amount'], 'line 4'],
    ['an empty first section', 'id,amount/Booked,/Pending,/P1,10', ['amount'], 'line 3'],
    ['a title above a repeated header', 'id,amount/P1,10/Pending,/id,amount/P2,20', ['amount'], 'line 3'],
    ['a title that looks like a key', 'id,amount/P1,10//Q2,/id,amount/P2,20', ['amount'], 'line 4'],
    ['a second table', 'id,debit/P1,10//id,credit/P2,20', ['debit'], 'line 4'],
    ['a second table without a gap', 'id,day,debit/P1,1,10/id,day,credit/P2,2,20', ['debit'], 'line 3'],
  ])('a report with %s gets a notice, unless the dialect has flatRows', (_, lines, others, place) => {
    const table = read(lines, others);
    expect(table.signs).toEqual([expect.stringContaining(`a.csv: ${place}`)]);
    expect(table.badRows).toEqual([]);
    expect(table.hasIndependentRows).toBe(!lines.includes('/id,amount'));

    const flat = read(lines, others, { flatRows: true });
    expect(flat.signs).toEqual([]);
    expect(flat.dataset.toObjects()).toEqual(table.dataset.toObjects());
  });

  it('labels by which rows are selected get a notice', () => {
    expect(read(LABELS, [], { where: ['account = 1001'] }).signs).toHaveLength(1);
  });

  it('a required field refuses the empty label instead', () => {
    const { signs, badRows } = read(LABELS, ['account'], {}, false);
    expect(signs).toEqual([]);
    expect(badRows).toMatchObject([{ line: 3, column: 'account' }]);
  });

  it.each([
    ['labels that no field reads', LABELS, []],
    ['a first column that repeats its values', 'branch,id/A,P1/,P2/B,P3/B,P4', ['branch']],
    ['a first column that begins empty', 'cheque,id/,P1/17,P2/,P3/18,P4', ['cheque']],
    ['an empty column after labels that are not read', 'ccy,memo,id/EUR,,P1/,,P2/USD,,P3', ['memo']],
    ['a later column with gaps', 'id,memo/P1,rent/P2,/P3,fee', ['memo']],
    ['records that have only a key', 'id,memo/P1,/P2,rent/P3,/P4,fee', ['memo']],
    ['a row without its key', 'id,amount/P1,10/,20/P3,30', ['amount']],
    ['one heading and a last remark', 'id,amount/Account 1001,/P1,10/End of report,', ['amount']],
    ['a repeated header', 'id,amount/P1,10//id,amount/P2,20', ['amount']],
    ['a bare key above a repeated header', 'id,amount/P1,10/P2,/id,amount/P3,20', ['amount']],
    ['a key that equals its header', 'id,name/fr,"French/Français"/id,Indonesian', ['name']],
    ['one column', 'id/Account 1001/P1/Account 2002/P2', []],
  ])('a table with %s gets no notice of groups', (_, lines, others) => {
    expect(read(lines, others).signs).toEqual([]);
  });
});

describe('without a declared schema', () => {
  it('inference reads a report, because only a comparison can show that a row has moved', async () => {
    for (const tables of [[LABELS, MOVED], [HEADINGS]])
      expect((await infer(writeAll(tables), ['id'])).key).toEqual(['id']);
  });

  it('a sheet with labels looks like a report', async () => {
    const rows = [
      ['1001', 'P1'],
      [null, 'P3'],
      ['3003', 'P4'],
    ];
    const types = { account: 'text', id: 'text' } as const;
    const north = await writeTable(folder.at('north.xlsx'), { types, rows });
    const south = await writeTable(folder.at('south.xlsx'), { types, rows: [rows[0]!, rows[2]!, rows[1]!] });
    expect((await readByKey([north, south])).checkOrders).toThrow(/north\.xlsx: .* column "account"/);

    const [copy] = writeAll(['account,id/1001,P1/,P3/3003,P4']);
    expect((await readByKey([north, copy!])).checkOrders()).toEqual([]);
  });

  it('labels that --ignore leaves out are no sign of a report', async () => {
    expect((await readByKey(writeAll([LABELS, MOVED]), ['account'])).reports).toEqual([]);
  });

  it('a first cell that only one bank leaves empty is read, so that it becomes a break', async () => {
    const paths = writeAll(['name,id/Ann,P1/,P2/Cy,P3', 'name,id/Ann,P1/Bo,P2/Cy,P3']);
    expect((await readByKey(paths)).reports).toEqual([]);
    expect((await infer(paths, ['id'])).fields.name).toMatchObject({ optional: true });
  });

  it.each([
    ['one bank lacks the row above', 'cheque,id/17,P1/18,P2/19,P3/,P4', 'cheque,id/17,P1/18,P2/,P4'],
    ['the banks sort differently', 'cheque,id/17,P1/18,P2/,Total', 'cheque,id/18,P2/17,P1/,Total'],
  ])('first cells that are empty only in the last rows are read, even if %s', async (_, ...tables) => {
    const paths = writeAll(tables);
    expect(await readByKey(paths)).toMatchObject({ notices: [], reports: [] });
    expect((await infer(paths, ['id'])).fields.cheque).toMatchObject({ optional: true });
  });

  it('inference asks about a key that some rows lack', async () => {
    const paths = writeAll(Array(2).fill('id,amount/P1,1.5/,2.5/P3,3.5'));
    await expect(infer(paths)).resolves.toHaveProperty('questions');
    await expect(infer(paths, ['id'])).resolves.toHaveProperty('questions');
  });
});

describe('the shortcut for similar files', () => {
  const rows = (label: (i: number) => string) =>
    Array.from({ length: 200 }, (_, i) => `${label(i)},Q${i}`).join('/');

  it.each([
    ['repeats its values', (i: number) => (i % 3 === 2 ? '' : 'A'), 0],
    ['begins empty', (i: number) => (i % 3 === 0 ? '' : `C${i}`), 0],
    ['looks like labels', (i: number) => (i % 3 === 2 ? '' : `C${i}`), 2],
  ])('applies if the first column has gaps, and %s', async (_, label, noticeCount) => {
    const table = `cheque,id/${rows(label)}`;
    const { notices, wholeReads } = await readByKey(writeAll([table, `${table}/X,P1/,P2/Y,P3`]));
    expect(wholeReads).toBe(1);
    expect(notices.map(({ notice }) => notice.kind)).toEqual(Array(noticeCount).fill('group-labels'));
  });

  it('does not take a file for a report because the first one lacks a value', async () => {
    const named = rows((i) => `C${i}`);
    const paths = writeAll([`name,id/Ann,P1/,P2/${named}`, `name,id/Ann,P1/Bo,P2/${named}`]);
    expect((await readByKey(paths)).reports).toEqual([]);
  });

  it('does not pass over a report that has the rows of the first file in another order', async () => {
    const rest = `2002,P4/${rows(() => '')}`;
    const paths = writeAll([`account,id/1001,P1/${rest}/,P9`, `account,id/1001,P1/,P9/${rest}`]);
    expect((await readByKey(paths)).checkOrders).toThrow('flatRows');
  });
});
