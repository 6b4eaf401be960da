import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { readerOfSimilarFiles } from '../../../src/sources/changes/similar-exports.js';
import { readTableFiles, type TableReadResult } from '../../../src/sources/datasets/tables.js';
import { defineDialect } from '../../../src/sources/dialects/define-dialect.js';
import { RowLoader } from '../../../src/sources/table/row-loader.js';
import { Thread } from '../../../src/system/thread.js';
import { build, concordat, refusal } from '../../cli/built.js';
import { Folder } from '../../cli/folder.js';

const SCHEMA = {
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['k'],
  fields: { k: { type: 'integer' }, v: { type: 'string' }, amount: { type: 'decimal', scale: 2 } },
};
const schema = parseSchema(SCHEMA);
const HEADER = 'k,v,amount,ignored';
const ROWS = Array.from({ length: 200 }, (_, k) => `${k},"v, ${k}",1.50,x`);

const folder = new Folder();
const parsing = vi.spyOn(RowLoader.prototype, 'add');
const comparisons = vi.spyOn(Thread.prototype, 'receive');
beforeAll(() => build());
afterAll(() => {
  vi.restoreAllMocks();
  folder.remove();
});

const csv = (rows: readonly string[], header = HEADER): string => `${header}\n${rows.join('\n')}\n`;

const summaryOf = ({ table, failure }: TableReadResult) => ({
  failure,
  records: table?.dataset.entries.map((entry) => [entry.keyDigest, entry.digest, entry.bytes].map(toHex)),
  notices: table?.notices,
  badRows: table?.badRows,
  omissions: table?.dataset.omissions,
  repeats: table?.repeats,
  columns: table?.columns.map(({ column, surplus }) => ({ column, surplus })),
});

const haveFirstOrder = (results: readonly TableReadResult[]): boolean[] =>
  results.map(({ table }) => table?.order === results[0]!.table?.order);

const filesOf = (texts: readonly string[], dialects: readonly object[] = []) =>
  texts.map((text, i) => ({
    bank: `b${i}`,
    file: folder.write(`b${i}.csv`, text),
    dialect: defineDialect(dialects[i] ?? {}),
    declaredIn: null,
  }));

/** Reads files in parallel, checks the results against whole reads, and returns the number of rows parsed. */
async function parsedOf(texts: readonly string[], dialects?: readonly object[]): Promise<number> {
  const files = filesOf(texts, dialects);
  const whole = await readTableFiles(schema, files, () => {});
  parsing.mockClear();
  const read = await readTableFiles(schema, files, () => {}, {}, readerOfSimilarFiles(files, 0));
  expect(read.map(summaryOf)).toEqual(whole.map(summaryOf));
  expect(haveFirstOrder(read)).toEqual(haveFirstOrder(whole));
  return parsing.mock.calls.length;
}

describe('reading similar files', () => {
  it('parses the first file, and of the others only the rows that differ, in any order', async () => {
    const changed = ROWS.with(5, '5,other,2.00,x').with(90, '90,"v, 90",1.50,y');
    const moved = [...ROWS.slice(2), '500,new,1.00,x', '501,new,1.00,x', '502,new,1.00,x'];
    const texts = [ROWS, changed.toReversed(), ROWS.toReversed(), moved].map((rows) => csv(rows));
    expect(await parsedOf(texts)).toBe(200 + 4 + 0 + 5);
  });

  it('counts the rows that a condition leaves out in each file', async () => {
    const dialect = { where: ['v!=closed'], nulls: { v: ['none'] } };
    const texts = [csv(ROWS), csv([...ROWS, '200,closed,1.00,x', '201,open,1.00,x'])];
    expect(await parsedOf(texts, [dialect, dialect])).toBe(201);
  });

  it('tells whether the rows are in the order of the first file, as whole reads do', async () => {
    const dialect = { where: ['v!=closed'] };
    const [closed, other] = ['200,closed,1.00,x', '201,closed,1.00,x'];
    const [fifth, sixth] = ['5,other,2.00,x', '6,other,2.00,x'];
    const rows = [...ROWS, closed];
    const copies = [
      rows,
      rows.with(5, fifth).with(6, sixth),
      rows.with(5, sixth).with(6, fifth),
      rows.with(5, ROWS[6]!).with(6, ROWS[5]!),
      rows.with(200, other),
      [closed, ...ROWS],
      [...rows, closed],
    ];
    // Equal rows have no position of their own.
    for (const first of [rows, [...rows, closed]]) {
      const texts = [first, ...copies].map((each) => csv(each));
      await parsedOf(texts, Array(texts.length).fill(dialect));
    }
  });

  it('parses of the other files only the unreadable rows, wherever each has them', async () => {
    const dirty = ROWS.with(7, '7,v,bad,x');
    const texts = [dirty, dirty.toReversed(), ROWS, dirty.with(90, '90,v,worse,x')].map((rows) => csv(rows));
    expect(await parsedOf(texts)).toBe(200 + 2 + 2 + 4);
  });

  it('reports bad, repeated and doubtful rows as whole reads do', async () => {
    const odd = [
      '250,NULL,1.00,x',
      '250,v,1.500,x',
      ',,,',
      '250,v,bad,x',
      ROWS[3]!,
      '3,other,1.50,x',
      '250,"open',
    ];
    await parsedOf([csv(ROWS), ...odd.map((row) => csv([...ROWS, row])), '', csv([])]);
    for (const row of odd.slice(0, 5)) await parsedOf([csv([...ROWS, row]), csv([row, ...ROWS])]);
  });

  it('reads a file whole if too many of its rows differ', async () => {
    const rows = ROWS.map((row, k) => (k < 20 ? row.replace('1.50', '1.75') : row));
    expect(await parsedOf([csv(ROWS), csv(rows)])).toBe(400);
  });

  it('starts no thread for files with another header or dialect', async () => {
    comparisons.mockClear();
    const texts = [csv(ROWS), csv(ROWS, 'k,v,ignored,amount'), csv(ROWS)];
    await parsedOf(texts, [{}, {}, { negate: ['amount'] }]);
    expect(comparisons).not.toHaveBeenCalled();
  });

  it('does not use a comparison with a first file that has changed since it was read', async () => {
    const files = filesOf([csv(ROWS), csv(ROWS.slice(1))]);
    const [first] = await readTableFiles(schema, files, () => {});
    const shortcut = readerOfSimilarFiles(files, 0);
    await shortcut(
      files[0]!,
      async () => {
        folder.write('b0.csv', csv(ROWS.slice(1)));
        return first!.table!;
      },
      schema,
    );
    const readWhole = vi.fn();
    await shortcut(files[1]!, readWhole, schema);
    expect(readWhole).toHaveBeenCalled();
  });
});

describe('`concordat reconcile` of files that are large enough for a second thread', () => {
  const wide = ROWS.map((row) => row + 'x'.repeat(22_000));
  const copies = [0, 1, 2, 3].map((bank) => wide.with(bank, `${bank},wrong,9.00,x`).toSpliced(50 + bank, 1));

  function reconcile(tables: readonly (readonly string[])[], headerOf = (_bank: number) => HEADER) {
    folder.write('schema.json', SCHEMA);
    const names = filesOf(tables.map((rows, i) => csv(rows, headerOf(i)))).map(({ bank }) => `${bank}.csv`);
    comparisons.mockClear();
    return concordat(folder.path, 'reconcile', '--schema', 'schema.json', '--seed', '1', ...names);
  }

  it('writes under one seed the bytes of a run that reads one file after the other', async () => {
    const names = ['reconciled.csv', 'breaks.csv', 'explain.jsonl', 'seal.json', 'tree.bin'];
    const written = () => names.map((name) => readFileSync(folder.at(`out/${name}`), 'latin1'));
    // Files with different headers are read whole.
    expect((await reconcile(copies, (bank) => `${HEADER}${bank}`)).code).toBe(0);
    expect(comparisons).not.toHaveBeenCalled();
    const expected = written();
    for (let run = 0; run < 2; run++) {
      expect((await reconcile(copies)).code).toBe(0);
      expect(comparisons).toHaveBeenCalledOnce();
      expect(written()).toEqual(expected);
    }
    const verified = await concordat(
      folder.path,
      'verify',
      '--manifest',
      'out/manifest.json',
      '--result',
      'out/reconciled.csv',
      'out/seal.json',
    );
    expect(verified.code, verified.stderr).toBe(0);
  });

  it('reports the error of the first file that has one, although a later file has it in an earlier line', async () => {
    const early = wide.with(0, '0,v,bad,x');
    const late = [...wide, '200,v,bad,x'];
    expect(refusal(await reconcile([late, early, wide, wide]), 2)).toMatch(/^b0\.csv.*202.*1 more fault/);
    expect(refusal(await reconcile([wide, wide, late, early]), 2)).toMatch(/^b2\.csv.*202.*1 more fault/);
    expect(comparisons).toHaveBeenCalledOnce();
  });
});
