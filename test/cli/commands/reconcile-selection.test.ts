import { afterAll, describe, expect, it } from 'vitest';
import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { schemaCodec } from '../../../src/data/schema/schema.js';
import { readRecords } from '../../../src/node/records/data-source.js';
import { bankStatementSchema, defineDialect, readCsv } from '../../../src/sources/index.js';
import { TableLoader } from '../../../src/sources/table/table-loader.js';
import { concordat, ROOT, refusal } from '../built.js';
import { Folder } from '../folder.js';

const fields = {
  k: { type: 'integer' },
  day: { type: 'date', formats: ['d.M.yyyy'] },
  sum: { type: 'decimal', scale: 2, optional: true },
  who: { type: 'string', sensitive: true, columns: ['Name'] },
};
const json = { name: 'x', version: 1, absence: 'vote', key: ['k'], asOf: 'day', fields };
const schema = parseSchema(json);
const TABLE = 'k,day,sum,Name,State\n1,30.12.2025,9,a,open\n2,31.12.2025,10.0,b,done\n3,1.1.2026,,c,void\n';
const keys = (where: string[], more = '') =>
  readCsv(schema, Buffer.from(TABLE + more), { file: 'a', dialect: defineDialect({ where }) })
    .dataset.entries.map(({ values }) => values[0])
    .sort()
    .join('');
const folder = new Folder();
afterAll(() => folder.remove());

describe('rows are chosen', () => {
  it.each(
    Object.entries({
      'sum < 10': '1',
      'sum<=10': '12',
      'sum > 9': '2',
      'sum >= 9': '12',
      'sum = 10': '2',
      'sum =': '3',
      'sum != 9': '23',
      'state = open|void': '13',
      'State != open | void': '2',
      'day < 2026-01-01': '12',
    }),
  )('by %s', (condition, expected) => {
    expect(keys([condition])).toBe(expected);
  });

  it.each([
    'sum',
    'State <> x',
    'State == x',
    "State = 'open'",
    'sum < 1|2',
    'sum <',
    'sum = x',
    'stat = x',
    'State < x',
    'who = a',
    'name = a',
  ])('not by %s', (condition) => {
    expect(() => keys([condition])).toThrow(/condition/);
  });

  it('before keys are compared, and never by a cell that cannot be read', () => {
    expect(keys(['day = 2025-12-31'], '2,1.1.2026,5,b,\n4,1.1.2026,x,b,\n')).toBe('2');
    expect(() => keys(['day = 2025-12-31'], '4,32.1.2026,5,b,\n')).toThrow('a:5');
    expect(() => keys(['State = open'], '4,1.1.2026\n')).toThrow('a:5');
  });

  it.each([
    ['fee != 0', '234'],
    ['fee = 10.50|100', '24'],
    ['fee =', '3'],
    ['fee != NULL', '124'],
  ])('by %s, whatever the scale of a number or the spelling of null', (condition, expected) => {
    const head = { name: 'a', header: { line: 1, cells: ['fee', 'k', 'day', 'Name'] }, notices: [] };
    const table = new TableLoader(
      schema,
      head,
      defineDialect({ nulls: ['NULL'], where: [condition], constants: { sum: '' } }),
      false,
    );
    table.add(
      ['0.00', '10.5', 'NULL', '100.0'].map((fee, i) => ({
        line: i + 2,
        cells: [fee, `${i + 1}`, '2026-01-01', 'a'],
        typed: [fee !== 'NULL'],
      })),
    );
    expect(
      table
        .end()
        .dataset.entries.map(({ values }) => values[0])
        .sort()
        .join(''),
    ).toBe(expected);
  });

  it('by an asOf field that is part of the schema’s digest', () => {
    expect(decode(schemaCodec, encode(schemaCodec, schema))).toEqual(schema);
    expect(parseSchema({ ...json, asOf: undefined }).digest).not.toEqual(schema.digest);
    for (const asOf of ['sum', 'k', 'nothing']) expect(() => parseSchema({ ...json, asOf })).toThrow('asOf');
  });

  it('on the command line, which says how many are left out', async () => {
    const run = (of: object, ...args: string[]) =>
      concordat(
        folder.path,
        'reconcile',
        '--schema',
        folder.write('s.json', of),
        ...args,
        folder.write('a.csv', TABLE),
      );
    const { stdout } = await run(json, '--as-of', '2025-12-31', '--where', 'day = {asOf}');
    expect(stdout).toContain('"day <= 2025-12-31" leaves out 1 row');
    expect(folder.text('out/reconciled.csv')).toBe('k,day,sum,who\n2,2025-12-31,10.00,b\n');
    expect(refusal(await run(json, '--as-of', '2025-02-30'), 2)).toContain('not a valid date');
    expect(refusal(await run(json, '--where', 'day = {asOf}'), 2)).toContain('{asOf}');
    expect(refusal(await run({ ...json, asOf: undefined }, '--as-of', '2025-12-31'), 2)).toContain('"asOf"');
  });

  it('at a node by the scheduled day in its zone, also of a statement', async () => {
    const data = {
      source: `${ROOT}/examples/statements/servicer.xml`,
      asOf: 1,
      where: ['reversal = false'],
    };
    const manifest = { schema: parseSchema(bankStatementSchema('statement')) } as Manifest;
    const size = async (timezone: string) =>
      (
        await readRecords(
          { data, bank: 'a', epochs: { timezone }, due: Date.UTC(2026, 0, 2, 23) },
          manifest,
          0,
        )
      ).dataset.size;
    expect([await size('UTC'), await size('Asia/Kuwait')]).toEqual([1, 3]);
  });
});
