import { inspect } from 'node:util';
import { asyncBufferFromFile, parquetReadObjects } from 'hyparquet';
import { readSheet } from 'read-excel-file/node';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Manifest } from '../../src/consortium/manifest/manifest.js';
import { defineSchema, parseSchema } from '../../src/data/definition/schema-json.js';
import { Dataset } from '../../src/data/records/dataset.js';
import { recordsRoot } from '../../src/data/records/records-root.js';
import { formatValue } from '../../src/data/schema/value.js';
import { readRecords } from '../../src/node/records/data-source.js';
import { readDataset } from '../../src/sources/datasets/read-dataset.js';
import { defineDialect, openSource, readSource } from '../../src/sources/index.js';
import { noticeText } from '../../src/sources/notice.js';
import { build, concordat, refusal } from '../cli/built.js';
import { Folder } from '../cli/folder.js';
import { CASES, code, IN_UTC, NO_VALUES, plainVerdict, storedType, verdicts } from './fidelity.js';
import { readSection, writeSection } from './fidelity-page.js';
import { creation, drained, inDuckdb, rowsOf, type TestTable, writeTable } from './forms.js';
import { POSTGRES_BIN, PASSWORD as password, startPostgres } from './postgres-server.js';

const folder = new Folder();
let server: Awaited<ReturnType<typeof startPostgres>>;
beforeAll(async () => {
  build();
  if (POSTGRES_BIN) server = await startPostgres();
});
afterAll(async () => {
  vi.unstubAllEnvs();
  await server?.stop();
  folder.remove();
});

const FORMS = ['csv', 'xlsx', 'parquet', 'duckdb', ...(POSTGRES_BIN ? ['postgres'] : [])];

async function written(form: string, name: string, sample: TestTable): Promise<string> {
  if (form !== 'postgres') return writeTable(folder.at(`${name}.${form}`), sample);
  await server.client.query(creation(name, sample));
  folder.write('password', `${password}\n`);
  return folder.write(`${name}.source.json`, {
    from: server.url,
    table: `public.${name}`,
    passwordFile: 'password',
  });
}

const TABLE_HEAD = [
  'A value is either *exact* or *refused* by Concordat. Beside each source is what a common package returns with its default settings, in bold if that is a different value.',
  'Most of those differences can be turned off; `pg` ran one hour east of UTC. In a record, −0.00 equals 0.00 and an empty text equals null. The workbook stores numbers as doubles.',
  '',
  '| stored as | value | CSV | XLSX | `read-excel-file` | Parquet | `hyparquet` | DuckDB | `@duckdb/node-api` | PostgreSQL | `pg` |',
  `|${'---|'.repeat(11)}`,
];

describe('sixty values', () => {
  const sample = {
    types: Object.fromEntries(CASES.map((each, i) => [`c${i}`, storedType(each)])),
    rows: [CASES.map(({ text }) => text)],
  };
  const PLAIN: Record<string, (path: string) => Promise<unknown[]>> = {
    xlsx: async (path) => (await readSheet(path))[1]!,
    parquet: async (path) =>
      Object.values((await parquetReadObjects({ file: await asyncBufferFromFile(path) }))[0]!),
    duckdb: (path) =>
      inDuckdb(path, async (db) => {
        const values = [];
        for (const column of Object.keys(sample.types))
          values.push(
            await db
              .runAndReadAll(`SELECT ${column} FROM book`)
              .then((result) => result.getRowsJS()[0]![0])
              .catch((error) => error),
          );
        return values;
      }),
    postgres: async () => {
      vi.stubEnv('TZ', 'Etc/GMT-1');
      return Object.values((await server.client.query('TABLE sixty').finally(vi.unstubAllEnvs)).rows[0]);
    },
  };

  it('come through each source exact or refused, as the documentation lists them', async () => {
    expect(CASES.length).toBe(60);
    const columns = [CASES.map(storedType), CASES.map(({ text }) => code(text))];
    for (const form of FORMS) {
      const name = await written(form, 'sixty', sample);
      const found = verdicts((await rowsOf(name))[0]!, form === 'xlsx' ? IN_UTC : undefined);
      const isBeyond = (type: string, text: string) =>
        NO_VALUES.includes(text) ||
        (form === 'xlsx' &&
          (text === '1900-02-28' || (/decimal|bigint/.test(type) && text.replace(/\D/g, '').length > 15)));
      expect(found, form).toEqual(
        CASES.map(({ type, text }) => (isBeyond(type, text ?? '') ? 'refused' : 'exact')),
      );
      const plain = await PLAIN[form]?.(name);
      columns.push(found, ...(plain ? [CASES.map((each, i) => plainVerdict(each, plain[i]))] : []));
    }
    const lines = CASES.map((_, i) => `| ${columns.map((column) => column[i]).join(' | ')} |`);
    const heading = 'Sixty values through every source';
    // Without PostgreSQL the last two columns are missing, so the table can be checked but not written.
    if (process.env.UPDATE_GOLDEN && POSTGRES_BIN)
      writeSection(heading, [...TABLE_HEAD, ...lines].join('\n'));
    const documented = readSection(heading);
    for (const line of [...TABLE_HEAD, ...lines]) expect(documented).toContain(line);
  });
});

const SCHEMA = {
  name: 'entries',
  version: 1,
  absence: 'abstain',
  key: ['reference'],
  fields: {
    reference: { type: 'string' },
    amount: { type: 'decimal', scale: 2 },
    due: { type: 'date', optional: true },
    booked: { type: 'timestamp' },
    settled: { type: 'boolean' },
  },
};
const schema = parseSchema(SCHEMA);
const sampleOf = (length: number): TestTable => ({
  types: {
    reference: 'text',
    amount: 'decimal(18,2)',
    due: 'date',
    booked: 'timestamptz',
    settled: 'boolean',
    unread: 'float8',
  },
  rows: Array.from({ length }, (_, i) => {
    const time = new Date((i - 500) * 987_654_321).toISOString();
    return [
      String(i).padStart(20, '0'),
      `${(i - 900) * 7919}.${10 + (i % 90)}`,
      i % 7 ? time.slice(0, 10) : null,
      time,
      String(i % 3 === 0),
      String(i / 7),
    ];
  }),
});
const rootOf = ({ store, rows }: Dataset) => recordsRoot(store, rows);

describe('one dataset', () => {
  const sample = sampleOf(2100);
  const objects = sample.rows.map((row) =>
    Object.fromEntries(Object.keys(SCHEMA.fields).map((name, i) => [name, row[i]!])),
  );
  const root = rootOf(Dataset.fromObjects(schema, objects));

  it.each(FORMS)('has the same root as %s', async (form) => {
    const source = await openSource(
      await written(form, 'whole', sample),
      form === 'xlsx' ? { dialect: IN_UTC } : {},
    );
    expect(rootOf((await readSource(schema, source)).dataset)).toEqual(root);
  });

  it('is reconciled without a break by banks that each store it in a different format', async () => {
    const names = await Promise.all(FORMS.map((form) => written(form, `bank_${form}`, sampleOf(5))));
    folder.write('bank_xlsx.dialect.json', { zone: 'Z' });
    const run = await concordat(
      folder.path,
      'reconcile',
      '--schema',
      folder.write('schema.json', SCHEMA),
      '--max-breaks',
      '0',

      ...names.with(1, 'bank_xlsx.xlsx#Book'),
    );
    expect(run.code, run.stderr).toBe(0);
    expect(folder.text('out/reconciled.csv').trim().split('\n').length).toBe(6);
    expect(folder.text('out/report.html') + run.stdout).not.toContain('hush');
  });

  it('does not vote twice under two names', async () => {
    const names = [
      await written('csv', 'once', sampleOf(1)),
      folder.write('twice.source.json', { from: 'once.csv' }),
    ];
    expect(
      refusal(
        await concordat(folder.path, 'check', '--schema', folder.write('schema.json', SCHEMA), ...names),
        2,
      ),
    ).toContain('are one file');
  });
});

describe('stored numbers', () => {
  const numbers = parseSchema({
    ...SCHEMA,
    key: ['id'],
    fields: { id: { type: 'string' }, count: { type: 'integer' }, amount: { type: 'decimal', scale: 2 } },
  });
  const read = async (name: string, dialect = {}) =>
    readSource(numbers, await openSource(name, { dialect: defineDialect(dialect) }), { skipBadRows: true });
  const valuesOf = ({ entries }: Dataset) => entries.map(({ values }) => values.join()).sort();

  it.each(FORMS.slice(1))('lose the scale of their decimal column in %s', async (form) => {
    const type = 'decimal(38,10)';
    const name = await written(form, 'scaled', {
      types: { id: type, count: type, amount: type },
      rows: [
        ['700', '-30', '5'],
        ['0.5', '0', '5'],
        ['8', '1.5', '5'],
      ],
    });
    const { dataset, badRows } = await read(name);
    expect(valuesOf(dataset)).toEqual(['0.5,0,500', '700,-30,500']);
    expect(badRows).toMatchObject([{ column: 'count' }]);
  });

  it('give a notice if a fraction loses zeros in a string field, also when the row is cached', async () => {
    const name = await written('parquet', 'zeros', {
      types: { id: 'decimal(9,2)', count: 'decimal(9,2)', amount: 'decimal(9,2)' },
      rows: ['1', '20', '3.25', '21.5'].map((id) => [id, '1', '1.5']),
    });
    expect(await readDataset(numbers, await openSource(name))).toMatchObject({
      notices: [expect.stringMatching(/stored number 21\.50 in line 4 is read as the text "21\.5"; if/)],
    });
  });

  it.each(FORMS)('are numbered if their rows are equal in %s', async (form) => {
    const name = await written(form, 'equal', {
      types: { id: 'decimal(9,2)', amount: 'decimal(9,2)' },
      rows: ['5', '4', '5'].map((amount) => ['7', amount]),
    });
    const fields = { id: { type: 'integer' }, n: { type: 'integer' }, amount: { type: 'decimal', scale: 2 } };
    const schema = parseSchema({ ...SCHEMA, key: ['id', 'amount', 'n'], occurrence: 'n', fields });
    const { dataset } = await readDataset(schema, await openSource(name, { schema }));
    expect(valuesOf(dataset)).toEqual(['7,1,400', '7,1,500', '7,2,500']);
  });

  it.each(FORMS)('are not confused with a text in %s', async (form) => {
    const types = { id: 'text', count: 'text', amount: 'text' };
    const { dataset } = await read(await written(form, 'texts', { types, rows: [['21.0', '1', '5']] }));
    expect(valuesOf(dataset)).toEqual(['21.0,1,500']);
  });

  it.each(FORMS.slice(1))('are rounded from doubles in %s only by consent', async (form) => {
    const name = await written(form, 'doubles', {
      types: { id: 'float8', count: 'float8', amount: 'float8' },
      rows: [
        ['1', '2.9999999999999996', String(0.1 + 0.2)],
        ['2', '0', '1.005'],
        ['3', '0', '1e16'],
      ],
    });
    const refused = await read(name).then(({ badRows }) => badRows[0]!.reason, String);
    expect(refused).toContain('"floats": "round"');
    const { dataset, badRows } = await read(name, { floats: 'round' });
    expect(valuesOf(dataset)).toEqual(['1,3,30']);
    expect(badRows.map(({ reason }) => reason).join()).toMatch(/too far.*too large/);
  });

  it.each(FORMS.slice(2))('are rounded from floats of 32 bits in %s while these hold cents', async (form) => {
    const name = await written(form, 'singles', {
      types: { id: 'float4', count: 'float4', amount: 'float4' },
      rows: [
        ['0.1', '3', '-81234.57'],
        ['2', '0', '1000000.01'],
      ],
    });
    const { dataset, badRows } = await read(name, { floats: 'round' });
    expect(valuesOf(dataset)).toEqual(['0.1,3,-8123457']);
    expect(badRows).toMatchObject([{ reason: expect.stringContaining('too large') }]);
  });
});

it.each([
  'postgres://bank:hush@db/x#t',
  'postgres://bank:1/hush#@db/x',
  'postgres://db/x?p%61ssword=hush',
  'mysql://bank:hush@db/x',
  'postgres://bank:hush',
])('the password in %s is refused and not repeated', async (url) => {
  expect(refusal(await concordat(folder.path, 'reconcile', '--schema', 'none', url), 2)).toMatch(
    /^(?!.*hush).*URL/,
  );
  const error = await openSource(folder.write('url.source.json', { from: url })).catch(inspect);
  expect(error).toMatch(/^(?!.*hush).*SOURCE_INVALID/s);
});

describe.skipIf(!POSTGRES_BIN)('PostgreSQL', () => {
  const open = (query: string, more = {}) => openSource(server.url, { query, password, ...more });

  it('gives the rows of the moment at which it was opened', async () => {
    await server.client.query('CREATE TABLE moving AS SELECT 1 AS n FROM generate_series(1, 9000)');
    const source = await open('TABLE moving;');
    await server.client.query('UPDATE moving SET n = 2; INSERT INTO moving VALUES (3)');
    expect((await drained(source)).map(({ cells }) => cells[0]).join('')).toBe('1'.repeat(9000));
  });

  it.each([
    ["timestamp '2026-01-15 09:00'", 'timestamp', '2026-01-15T08:00:00Z'],
    ["timestamp '2026-07-15 09:00'", 'timestamp', '2026-07-15T07:00:00Z'],
    ["timestamp '2026-03-29 02:30'", 'timestamp', 'does not exist'],
    ["timestamp '2026-10-25 02:30'", 'timestamp', 'occurs twice'],
    ["timestamptz '2026-10-25 02:30+01'", 'timestamp', '2026-10-25T01:30:00Z'],
    ["timestamp '2026-07-01 23:59:59.999999'", 'date', '2026-07-01'],
    ["timestamptz '2026-07-01 22:30:00.123456Z'", 'date', '2026-07-02'],
  ] as const)('reads %s as a %s in Berlin', async (literal, type, expected) => {
    const book = defineSchema({
      name: 'book',
      version: 1,
      absence: 'vote',
      key: ['at'],
      fields: { at: { type } },
    });
    const dialect = defineDialect({ zone: 'Europe/Berlin', dateFromTime: true });
    const source = await open(`SELECT ${literal} AS at`, { dialect });
    const { dataset, badRows } = await readSource(book, source, { skipBadRows: true });
    const [entry] = dataset.entries;
    expect(entry ? formatValue(book.fields[0]!, entry.values[0]!) : badRows[0]!.reason).toContain(expected);
  });

  it('says that a standby may be out of date, and how old its last transaction is', async () => {
    const standby = await startPostgres();
    onTestFinished(() => standby.stop());
    const noticesOf = async () => {
      const source = await openSource(standby.url, { query: 'TABLE t', password });
      await source.close();
      return source.notices.map(noticeText);
    };
    await standby.client.query('CREATE TABLE t (n int)');
    expect(await noticesOf()).toEqual([]);
    const { rows } = await standby.client.query('SHOW data_directory');
    await standby.client.query(`COPY t TO '${rows[0].data_directory}/standby.signal'`);
    await standby.restart();
    expect(await noticesOf()).toEqual([expect.stringMatching(/^it is a standby.* \d+ seconds old$/)]);
  });

  describe('during a reload', () => {
    const fill = (table: string) => `INSERT INTO ${table} VALUES (2), (3)`;
    const RELOAD = `TRUNCATE t; ${fill('t')}`;
    const SWAP = `${fill('spare')}; ALTER TABLE t RENAME TO old; ALTER TABLE spare RENAME TO t`;
    const valuesOf = async (query: string, user = 'bank') => {
      const source = await openSource(server.url.replace('bank@', `${user}@`), { query, password });
      return (await drained(source)).map(({ cells }) => cells[0]).join();
    };
    async function connectLoader() {
      const loader = await server.connect();
      onTestFinished(() => loader.end());
      await loader.query('SET search_path = r');
      return loader;
    }
    async function createTables() {
      const loader = await connectLoader();
      const body = 'RETURNS SETOF int LANGUAGE plpgsql AS $$BEGIN RETURN QUERY TABLE r.t; END$$';
      await loader.query(`DROP SCHEMA IF EXISTS r CASCADE; CREATE SCHEMA r;
        CREATE TABLE t AS SELECT 1 AS n; CREATE TABLE spare (n int); CREATE VIEW "A view" AS TABLE t;
        CREATE MATERIALIZED VIEW stored AS TABLE t; CREATE FUNCTION f() ${body};
        CREATE FUNCTION hidden() ${body} STABLE SECURITY DEFINER;
        CREATE TABLE parent (n int) PARTITION BY LIST (n); CREATE TABLE part PARTITION OF parent DEFAULT;
        INSERT INTO parent VALUES (1); GRANT USAGE ON SCHEMA r TO guest; GRANT SELECT ON "A view" TO guest;
        GRANT SELECT (n) ON t TO owner; CREATE VIEW own AS TABLE t; ALTER VIEW own OWNER TO owner;
        CREATE VIEW of_parent AS SELECT n FROM parent; GRANT SELECT ON own, of_parent TO guest`);
      return loader;
    }
    beforeAll(
      async () =>
        void (await server.client.query(`CREATE ROLE owner; CREATE USER guest PASSWORD '${password}'`)),
    );

    it('refuses grants on columns, which allow no lock', async () => {
      await (await createTables()).query('GRANT SELECT (n) ON parent TO guest');
      await expect(valuesOf('SELECT n FROM r.parent', 'guest')).rejects.toThrow('grant SELECT on a view');
    });

    it.each([
      ['a truncated table', 'TABLE r.t', RELOAD, 'bank'],
      ['a rewritten table', 'TABLE r.spare', `${fill('spare')}; ALTER TABLE spare ALTER n TYPE int8`, 'bank'],
      ['a renamed table', 'TABLE r.t', SWAP, 'bank'],
      [
        'a recreated table',
        'TABLE r.t',
        `DROP TABLE t CASCADE; CREATE TABLE t (n int); ${fill('t')}`,
        'bank',
      ],
      ['a view', 'TABLE r."A view"', RELOAD, 'guest'],
      ['a view that cannot be locked', 'TABLE r.own', RELOAD, 'guest'],
      [
        'a redefined view',
        'TABLE r."A view"',
        `${fill('spare')}; CREATE OR REPLACE VIEW "A view" AS TABLE spare`,
        'guest',
      ],
      ['a materialized view', 'TABLE r.stored', `${RELOAD}; REFRESH MATERIALIZED VIEW stored`, 'bank'],
      ['a truncated partition', 'TABLE r.parent', `TRUNCATE part; ${fill('part')}`, 'bank'],
      [
        'an exchanged partition',
        'TABLE r.parent',
        `${fill('spare')}; DROP TABLE part; ALTER TABLE parent ATTACH PARTITION spare DEFAULT`,
        'bank',
      ],
      [
        'an exchanged partition behind a view',
        'TABLE r.of_parent',
        `${fill('spare')}; ALTER TABLE parent DETACH PARTITION part; ALTER TABLE parent ATTACH PARTITION spare DEFAULT`,
        'guest',
      ],
      ['a function', 'SELECT r.f()', RELOAD, 'bank'],
      ['a truncated table that only a function may read', 'SELECT r.hidden()', RELOAD, 'guest'],
      ['a renamed table that only a function may read', 'SELECT r.hidden()', SWAP, 'guest'],
    ])('gives the new rows of %s', async (_, query, reload, user) => {
      const loader = await createTables();
      await loader.query(`BEGIN; ${reload}`);
      const reading = valuesOf(query, user);
      await server.blocked();
      await loader.query('COMMIT');
      expect(await reading).toBe('2,3');
    });

    it('is not starved by reloads that follow each other without a gap', async () => {
      const loaders = [await createTables(), await connectLoader()];
      let isRead = false;
      const loading = loaders.map(async (loader) => {
        while (!isRead) await loader.query(`${RELOAD}; SELECT pg_sleep(0.05)`);
      });
      await server.blocked();
      const values = await valuesOf('TABLE r.t').catch(String);
      isRead = true;
      await Promise.all(loading);
      expect(values).toBe('2,3');
    });

    const LATE = 'SELECT generate_series(1, 20000) UNION ALL SELECT r.f()';

    it('fails if a function reaches a truncated table only after the first batch', async () => {
      const loader = await createTables();
      const source = await open(LATE);
      await loader.query(RELOAD);
      await expect(drained(source)).rejects.toThrow(/changed while/);
    });

    it('gives a volatile function the snapshot of the query', async () => {
      const loader = await createTables();
      const source = await open(LATE);
      await loader.query('UPDATE t SET n = 2');
      expect((await drained(source)).at(-1)!.cells).toEqual(['1']);
    });
  });

  it('leaves out no rows that a policy hides, unless that is declared', async () => {
    await server.client.query(`CREATE TABLE fenced AS SELECT generate_series(1, 9) AS n; CREATE USER clerk PASSWORD '${password}';
      GRANT SELECT ON fenced TO clerk; ALTER TABLE fenced ENABLE ROW LEVEL SECURITY; CREATE POLICY few ON fenced USING (n < 3)`);
    const from = `${server.url.replace('bank@', 'clerk@')}#fenced`;
    await expect(rowsOf(from, { password })).rejects.toThrow(/"rowSecurity"/);
    expect(
      await rowsOf(folder.write('few.source.json', { from, rowSecurity: true }), { password }),
    ).toHaveLength(2);
  });

  it('fetches rows on demand, and reports a lost connection as an error', async () => {
    const source = await open('SELECT pg_backend_pid(), generate_series(1, 1e12)');
    const batches = source.batches()[Symbol.asyncIterator]();
    await server.client.query('SELECT pg_terminate_backend($1)', [(await batches.next()).value[0].cells[0]]);
    await expect(batches.next()).rejects.toMatchObject({ code: 'SOURCE_UNREADABLE' });
    await source.close();
  });

  it.each([
    ['SELECT 1.5::float8 AS amount', /"amount" is double precision/, {}],
    ['SELECT 1::money', /is money/, {}],
    ['SELECT 1; COMMIT; CREATE TABLE made ()', /multiple commands/, {}],
    ['SELECT 1 FROM pg_class FOR UPDATE', /read-only/, {}],
    ['SELECT 1 / (5000 - generate_series(1, 6000))', /division by zero/, {}],
    ['SELECT pg_sleep(100)', /timeout/, { timeoutSeconds: 0.3 }],
    ['SELECT 1', /authentication failed/, { password: 'hush, wrong' }],
    [`SELECT '${password}'::int`, /invalid input/, {}],
  ])('refuses %s, without the password', async (query, reason, more) => {
    const error = await open(query, more).then(drained).catch(inspect);
    expect(error).toMatch(reason);
    expect(error).toMatch(/^(?!.*hush).*SOURCE_/s);
  });

  it('asks for TLS of a host that is not known to be this machine', async () => {
    await expect(openSource(`${server.url.replace('127.0.0.1', '127.1')}#t`, { password })).rejects.toThrow(
      /SSL/,
    );
  });

  it('is read by a node, by a URL with the number of the epoch', async () => {
    await written('postgres', 'epoch_7', sampleOf(3));
    vi.stubEnv('PGPASSWORD', password);
    const data = { source: `${server.url}#epoch_{epoch}` };
    const read = (more = {}) =>
      readRecords(
        { bank: 'a', data: { ...data, ...more } },
        { schema, proofs: null } as unknown as Manifest,
        7,
      );
    expect((await read()).dataset.size).toBe(3);
    expect((await read({ maxAgeSeconds: 1 })).dataset.size).toBe(3);
  });
});
