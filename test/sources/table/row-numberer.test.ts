import fc from 'fast-check';
import { afterAll, describe, expect, it, vi } from 'vitest';
import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { type Schema, schemaCodec } from '../../../src/data/schema/schema.js';
import { readRecords } from '../../../src/node/records/data-source.js';
import { readDataset } from '../../../src/sources/datasets/read-dataset.js';
import { defineDialect, openSource, readCsv } from '../../../src/sources/index.js';
import { MAX_NUMBERED_ROWS, RowNumberer } from '../../../src/sources/table/row-numberer.js';
import { Folder } from '../../cli/folder.js';

const folder = new Folder();
afterAll(() => folder.remove());

const json = {
  name: 'payments',
  version: 1,
  absence: 'vote',
  key: ['ref', 'n'],
  occurrence: 'n',
  fields: {
    ref: { type: 'string' },
    n: { type: 'integer' },
    note: { type: 'string', optional: true },
    amount: { type: 'decimal', scale: 2 },
  },
};
const numbered = parseSchema(json);
const plain = parseSchema({ ...json, occurrence: undefined });

/** Reads a text in memory and on disk, and checks that both give the same. */
async function read(text: string, settings = {}, schema: Schema = numbered) {
  const dialect = defineDialect({ constants: { note: '' }, ...settings });
  const file = folder.write('bank.csv', text);
  const tables = [
    readCsv(schema, new TextEncoder().encode(text), { file, dialect, skipBadRows: true }),
    await readDataset(schema, await openSource(file, { dialect }), { skipBadRows: true }),
  ];
  const [inMemory, onDisk] = tables.map(({ dataset, badRows, notices, repeats }) => ({
    rows: dataset
      .toObjects()
      .map((row) => Object.values(row).join('|'))
      .sort(),
    bad: badRows.map(({ line }) => line),
    notices,
    repeats,
  }));
  expect(onDisk).toEqual(inMemory);
  return inMemory!;
}

describe('an occurrence field', () => {
  it('numbers rows that are equal in value, however they are written', async () => {
    expect(await read('ref,amount,note\nA,2.5,\nB,1,\nA,2.50,\n')).toEqual({
      rows: ['A|1||2.50', 'A|2||2.50', 'B|1||1.00'],
      bad: [],
      notices: [],
      repeats: [],
    });
  });

  it('numbers none of the rows of a key that differ in a required field', async () => {
    expect((await read('ref,amount,note\nA,10,a\nA,9,z\nB,1,a\n')).rows).toEqual(['B|1|a|1.00']);
  });

  it('keeps every row, and does not depend on their order', () => {
    const row = fc.tuple(fc.constantFrom('A,1', 'B,-1'), fc.constantFrom('', 'x'));
    const records = (rows: unknown[]) =>
      readCsv(numbered, new TextEncoder().encode(['ref,amount,note', ...rows].join('\n')), {
        file: 'a',
      }).dataset.toObjects();
    fc.assert(
      fc.property(fc.array(row), (rows) => {
        expect(records(rows)).toHaveLength(rows.length);
        expect(records(rows.toReversed())).toEqual(records(rows));
      }),
    );
  });

  it('is read from a column if there is one', async () => {
    expect((await read('ref,n,amount\nA,7,1\n')).rows).toEqual(['A|7||1.00']);
  });

  it('refuses more rows than may be held in memory, even if bad rows are skipped', async () => {
    const size = vi.spyOn(RowNumberer.prototype, 'size', 'get');
    size.mockReturnValueOnce(MAX_NUMBERED_ROWS - 1).mockReturnValueOnce(MAX_NUMBERED_ROWS);
    await expect(read('ref,amount\nA,1\nA,1\n').finally(() => size.mockRestore())).rejects.toMatchObject({
      detail: { code: 'CSV_TOO_MANY_TO_NUMBER', line: 3, field: 'n' },
    });
  });

  it('counts only selected rows', async () => {
    const { rows } = await read('ref,amount,state\nA,1,void\nA,2,ok\n', { where: ['state = ok'] });
    expect(rows).toEqual(['A|1||2.00']);
  });

  it('leaves out the rows whose numbers depend on a bad row', async () => {
    expect(await read('ref,amount\nA,1\nA,x\nB,1\n')).toMatchObject({ rows: ['B|1||1.00'], bad: [2, 3] });
  });

  it('gives each row to exactly one partition', async () => {
    const rows = [];
    for (const index of [0, 1]) {
      const schema = parseSchema({ ...json, partition: { index, count: 2 } });
      rows.push(...(await read(`ref,amount\n${'A,1\n'.repeat(8)}`, {}, schema)).rows);
    }
    expect(rows.sort()).toEqual([1, 2, 3, 4, 5, 6, 7, 8].map((n) => `A|${n}||1.00`));
  });

  it('is signed with the schema, and must be an integer in the key', () => {
    expect(decode(schemaCodec, encode(schemaCodec, numbered))).toEqual(numbered);
    expect(numbered.digest).not.toEqual(plain.digest);
    for (const change of [{ occurrence: 'ref' }, { occurrence: 'other' }, { key: ['ref'] }])
      expect(() => parseSchema({ ...json, ...change })).toThrow('schema at occurrence');
  });
});

describe('a repeated row that is not numbered', () => {
  const text = 'ref,n,amount\nA,1,1\nB,1,1\nA,1,1.0\nA,1,1\n';

  it('is listed once under "vote", and not under "abstain"', async () => {
    expect((await read(text, {}, plain)).repeats).toEqual([{ key: 'A / 1', line: 4 }]);
    expect((await read(text, {}, parseSchema({ ...json, absence: 'abstain' }))).repeats).toEqual([]);
  });

  it('keeps a node from voting as if it had the row once', async () => {
    const onNode = (content: string, schema: Schema) => {
      const data = {
        source: folder.write('export.csv', content),
        dialect: { constants: { note: '' } },
        skipBadRows: true,
        where: [],
      };
      return readRecords({ data, bank: 'a' }, { schema } as Manifest, 0);
    };
    expect((await onNode('ref,n,amount\nA,1,1\n', plain)).dataset.size).toBe(1);
    await expect(onNode(text, plain)).rejects.toThrow(/export\.csv:4: the row repeats.*"occurrence"/);
    expect((await onNode(text, parseSchema({ ...json, absence: 'abstain' }))).dataset.size).toBe(2);
    expect((await onNode('ref,amount\nA,1\nA,1\n', numbered)).dataset.size).toBe(2);
  });
});

describe('constants', () => {
  it('fill required and optional fields, in plain notation whatever the dialect', async () => {
    const constants = { n: 3, amount: '1.5', note: 'x' };
    expect(await read('ref\nA\n', { constants, decimal: ',', thousands: '.' }, plain)).toMatchObject({
      rows: ['A|3|x|1.50'],
      notices: [],
    });
    expect((await read('ref,n,amount\nA,1,1\n', { constants: { note: 'x' } }, plain)).rows).toEqual([
      'A|1|x|1.00',
    ]);
  });

  it('are seen by conditions', async () => {
    const where = (ref: string) =>
      read('amount\n1\n', { constants: { ref: 'A', note: '' }, where: [`ref = ${ref}`] });
    expect((await where('A')).rows).toHaveLength(1);
    expect((await where('B')).rows).toHaveLength(0);
  });

  it.each([
    [{ ref: 'A' }, 'has both the column "ref" and a value in "constants"'],
    [{ other: 'A' }, 'names "other", which is not a field'],
    [{ amount: 'x' }, 'has an invalid value for "amount"'],
    [{ amount: 0.1 }, 'write a decimal in quotes'],
  ])('refuse %j', async (constants, message) => {
    await expect(read('ref\nB\n', { constants })).rejects.toThrow(message);
  });
});
