import { afterAll, beforeAll, expect, it } from 'vitest';
import { recordsOf } from '../campaign/verdicts/dry-runs.js';
import { build, concordat } from '../cli/built.js';
import { Folder } from '../cli/folder.js';
import { creation, type TestTable, writeTable } from './forms.js';
import { PASSWORD, POSTGRES_BIN, startPostgres } from './postgres-server.js';

const folder = new Folder();
let server: Awaited<ReturnType<typeof startPostgres>>;
beforeAll(async () => {
  build();
  if (POSTGRES_BIN) server = await startPostgres();
});
afterAll(async () => {
  await server?.stop();
  folder.remove();
});

/** The SQL type and the three values of each column. */
type Columns = Record<string, [type: string, ...values: (string | null)[]]>;

const IN_EVERY_FORM: Columns = {
  id: ['text', 'A', 'B', 'C'],
  note: ['text', ' .50', '2026-03-01T10:00:00Z', null],
  reference: ['uuid', 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', null, null],
  active: ['boolean', 'true', 'false', null],
  small: ['smallint', '-7', '0', null],
  large: ['bigint', '100000000000000', '100', null],
  amount: ['decimal(12,2)', '21.50', '-1200.00', null],
  rate: ['decimal(4,4)', '0.0525', '-0.5000', '0.0000'],
  weight: ['real', '0.1', '5', null],
  price: ['double precision', '19.99', '0.0000001', '100000'],
  computed: ['double precision', String(100 / 3), String(-1 / 7), '2'],
  due: ['date', '2026-03-01', '1969-12-31', null],
  cutoff: ['time', '10:00:00', '23:59:59.5', '00:00:00'],
  booked: ['timestamp', '2026-03-01 10:00:00', '2026-03-01 10:00:10.5', '2026-03-02 00:00:00'],
};
const NOT_IN_WORKBOOKS: Columns = {
  settled: ['timestamptz', '2026-03-02 10:00:00+01', '2026-03-02 10:00:00.25+00', null],
  logged: ['timestamptz', '2026-03-02 10:00:00.00001+00', null, null],
  opens: ['timetz', '09:30:00.5+00', null, null],
  wide: ['decimal(38,10)', '12345678901234567890.0123456780', '0', null],
  unbounded: ['double precision', '-Infinity', 'NaN', String(10 / 3)],
};

async function write(form: string, name: string, columns: Columns): Promise<string> {
  const table: TestTable = {
    types: Object.fromEntries(Object.entries(columns).map(([column, [type]]) => [column, type])),
    rows: [1, 2, 3].map((row) => Object.values(columns).map((values) => values[row]!)),
  };
  if (form !== 'postgres') return writeTable(folder.at(`${name}.${form}`), table);
  await server.client.query(`DROP TABLE IF EXISTS ${name}; ${creation(name, table)}`);
  folder.write('password', PASSWORD);
  return folder.write(`${name}.source.json`, { from: server.url, table: name, passwordFile: 'password' });
}

async function breaksOf(...args: string[]): Promise<string[]> {
  expect(await concordat(folder.path, 'reconcile', ...args)).toMatchObject({ code: 0, stderr: '' });
  return recordsOf(folder.text('out/breaks.csv')).map((each) => `${each.key_text} ${each.field}`);
}

const FORMS = ['duckdb', 'parquet', 'xlsx', ...(POSTGRES_BIN ? ['postgres'] : [])];

it.each(FORMS.flatMap((form, i) => FORMS.slice(i + 1).map((other) => [form, other])))(
  'a table in %s and in %s has no break, and exactly one after a cell has changed',
  { tags: 'long' },
  async (one, other) => {
    const columns: Columns = { ...IN_EVERY_FORM, ...(![one, other].includes('xlsx') && NOT_IN_WORKBOOKS) };
    const files = [await write(one, `beside_${other}`, columns), await write(other, 'copy', columns)];
    const { questions, ...schema } = JSON.parse(
      (await concordat(folder.path, 'schema', 'infer', ...files)).stdout,
    );
    expect(Object.keys(schema.fields)).toEqual(Object.keys(columns));
    const modes = ['--key=id', `--schema=${folder.write('schema.json', schema)}`];
    for (const mode of modes) expect(await breaksOf(mode, ...files), mode).toEqual([]);

    const changed = structuredClone(columns);
    changed.booked![2] = '2026-03-01 10:00:10.501';
    await write(other, 'copy', changed);
    for (const mode of modes) expect(await breaksOf(mode, ...files), mode).toEqual(['B booked']);
  },
);
