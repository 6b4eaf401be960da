// The PostgreSQL feed on a real server. The expected table is always that of a whole read by the ordinary reader.
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import pg from 'pg';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { PROTOCOL_VERSION, protocolRules } from '../../../src/consortium/manifest/protocol-version.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { memoryBases } from '../../../src/data/base/base-store.js';
import { changesAgainstBase } from '../../../src/data/base/claims.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import type { Dataset } from '../../../src/data/records/dataset.js';
import type { Schema } from '../../../src/data/schema/schema.js';
import { inspectNode } from '../../../src/node/jobs/inspect.js';
import { type ExportSettings, locateExport, readRecords } from '../../../src/node/records/data-source.js';
import { FedTable } from '../../../src/node/records/fed-table.js';
import type { FeedChange } from '../../../src/node/records/feed.js';
import { PostgresFeed } from '../../../src/node/records/postgres/postgres-feed.js';
import { openSource } from '../../../src/sources/open.js';
import { readSource } from '../../../src/sources/source.js';
import { Folder } from '../../cli/folder.js';
import { PASSWORD, POSTGRES_BIN, POSTGRES18_BIN, startPostgres } from '../../sources/postgres-server.js';
import { EmbeddedWorld } from '../bank/embedded-world.js';
import { BANKS, founded, KEYS } from '../service/world.js';
import { schema as accounts, definition, recordsOf, tableOf } from './tables.js';

const ACCOUNTS = 'CREATE TABLE t (k int PRIMARY KEY, v text)';
const FULL = 'ALTER TABLE t REPLICA IDENTITY FULL';
const PUBLISH = 'CREATE PUBLICATION "Bank\'s" FOR TABLE t';
const FILL = "INSERT INTO t VALUES (1, 'a'), (2, 'b')";
const READY = `${ACCOUNTS}; ${FULL}; ${PUBLISH}; ${FILL}`;
const PARTITIONED = `${ACCOUNTS} PARTITION BY RANGE (k); ${FULL};
  CREATE TABLE low PARTITION OF t FOR VALUES FROM (0) TO (10)`;
const VIA_ROOT = `${PUBLISH} WITH (publish_via_partition_root)`;
const READY_PARTITIONED = `${PARTITIONED}; ALTER TABLE low REPLICA IDENTITY FULL; ${VIA_ROOT}; ${FILL};
  CREATE TABLE high (LIKE t); ALTER TABLE high REPLICA IDENTITY FULL; INSERT INTO high VALUES (11, 'c')`;

interface Setup {
  readonly schema?: Schema;
  readonly source?: object;
  readonly dialect?: object;
  readonly data?: object;
  readonly aroundRead?: (read: () => Promise<Dataset>) => Promise<Dataset>;
  readonly checkEveryMs?: number;
}

const until = <T>(check: () => T) => vi.waitFor(check, { timeout: 30_000, interval: 20 });

let server: Awaited<ReturnType<typeof startPostgres>>;
let folder: Folder;
let withoutLogicalLog: unknown;
const sql = (text: string) => server.client.query(text);
const slots = async () => (await sql('SELECT * FROM pg_replication_slots')).rows;

/** Gives the enclosing suite a server, and each of its tests an empty schema. */
function useServer(bin: string): void {
  beforeAll(async () => {
    server = await startPostgres(bin);
    folder = new Folder();
    withoutLogicalLog = await new PostgresFeed(settingsOf({}), accounts).check().catch((error) => error);
    folder.remove();
    await sql('ALTER SYSTEM SET wal_level = logical');
    await sql('ALTER SYSTEM SET max_prepared_transactions = 1');
    await server.restart();
  }, 120_000);
  afterAll(() => server.stop());
  beforeEach(async () => {
    folder = new Folder();
    await sql(
      `DROP PUBLICATION IF EXISTS "Bank's", theirs; DROP SCHEMA public CASCADE; CREATE SCHEMA public`,
    );
  });
  afterEach(() => {
    vi.useRealTimers();
    folder.remove();
  });
}

function settingsOf({ source, dialect, data }: Setup): ExportSettings {
  folder.write('password', PASSWORD);
  if (dialect) folder.write('a.dialect.json', JSON.stringify(dialect));
  const description = { from: server.url, table: 't', passwordFile: 'password', ...source };
  const file = folder.write('a.source.json', JSON.stringify(description));
  return { bank: 'a', data: { source: file, publication: "Bank's", ...data } };
}

/** Keeps a table as a node does, and counts its whole reads. */
async function follow(setup: Setup = {}) {
  const { schema = accounts, checkEveryMs = 3_600_000 } = setup;
  const settings = settingsOf(setup);
  const base = memoryBases({ schema, oprf: null }).empty;
  const readWhole = async () => {
    const { file, dialect } = locateExport(settings, schema, 0).table;
    return (await readSource(schema, await openSource(file, { dialect }))).dataset;
  };
  const seen = { reads: 0, errors: [] as Error[] };
  const table = new FedTable(new PostgresFeed(settings, schema), {
    schema,
    lateAfterMs: 3_600_000,
    checkEveryMs,
    readWhole: async () => {
      seen.reads++;
      return { claims: changesAgainstBase(base, await (setup.aroundRead?.(readWhole) ?? readWhole())) };
    },
    report: (error) => seen.errors.push(error as Error),
  });
  onTestFinished(() => table.close());
  const claims = async (run = 1) => (await table.read(run, base, new AbortController().signal)).claims;
  const read = async (run = 1) => tableOf(await claims(run));
  const expectSource = async () =>
    expect(recordsOf(await claims())).toEqual(
      (await readWhole()).entries.map(({ bytes }) => toHex(bytes)).sort(),
    );
  await expectSource();
  return Object.assign(seen, { table, read, expectSource });
}

const check = () => new PostgresFeed(settingsOf({}), accounts).check();
const UPDATE = 'UPDATE t SET k = k + 2';
const STORED = 'ALTER TABLE t ADD g int GENERATED ALWAYS AS (k) STORED';
const THEIRS = 'CREATE PUBLICATION theirs FOR';

/** Runs the statements that the check prints, after which the table must take writes and the feed must follow them. */
async function expectWorkingStatements(): Promise<void> {
  const message = await check().catch((error) => error.message);
  expect(message).toContain('Run: ');
  expect(message.includes('other subscribers')).toBe(message.includes('ALTER PUBLICATION'));
  await sql(message.split('Run: ')[1]);
  await check();
  const bank = await follow();
  await sql(`${UPDATE}; DELETE FROM t WHERE k = 3`);
  await bank.expectSource();
  expect(bank).toMatchObject({ reads: 1, errors: [] });
}

/** Expects a refusal without statements, both before and after a setup that does block writes. */
async function expectNoSetup(setup: string): Promise<void> {
  const refusal = /blocks every UPDATE(?!.*Run:)/;
  await expect(check()).rejects.toThrow(refusal);
  await sql(UPDATE);
  await sql(setup);
  await expect(sql(UPDATE)).rejects.toThrow('cannot update table');
  await expect(check()).rejects.toThrow(refusal);
}

/** Declares the tests of the setup, whose rules depend on the server's version. */
function testSetup(): void {
  it.each([
    ['a plain table', ACCOUNTS],
    ['a stored column', `${ACCOUNTS}; ${STORED}`],
    ['partitions with a stored column', `${PARTITIONED}; ${STORED}`],
    ['an empty publication', `${PARTITIONED}; ${STORED}; CREATE PUBLICATION "Bank's"`],
    ['a row filter', `${ACCOUNTS}; ${PUBLISH} WHERE (k > 5)`],
    ['a list of columns for insertions', `${ACCOUNTS}; ${THEIRS} TABLE t (k) WITH (publish = 'insert')`],
  ])('prints working statements for %s', async (_, setup) => {
    await sql(`${setup}; ${FILL}`);
    await expectWorkingStatements();
  });

  it.each([
    ['a list of the needed columns', `${ACCOUNTS}; ALTER TABLE t ADD note text; ${FULL}; ${PUBLISH} (k, v)`],
    ['a list of all columns', `${ACCOUNTS}; ${FULL}; ${PUBLISH} (k, v)`],
    ['a missing identity', `${ACCOUNTS.replace('PRIMARY KEY', 'UNIQUE')}; ${PUBLISH}`],
  ])('repairs a setup that blocks writes by %s', async (_, setup) => {
    await sql(`${setup}; ${FILL}`);
    await expect(sql(UPDATE)).rejects.toThrow('cannot update table');
    await expectWorkingStatements();
  });

  it.each([
    ['t', ACCOUNTS],
    ['low', PARTITIONED],
  ])('prints no statements if another publication lists columns of %s', async (table, setup) => {
    await sql(`${setup}; ${FILL}; ${THEIRS} TABLE ${table} (k)`);
    await expectNoSetup(`ALTER TABLE ${table} REPLICA IDENTITY FULL`);
  });

  it('refuses a publication that blocks writes to another table', async () => {
    await sql(`${READY.replace('FOR TABLE t', 'FOR ALL TABLES')}; CREATE TABLE other (k int)`);
    await expect(sql('DELETE FROM other')).rejects.toThrow('cannot delete');
    await expect(check()).rejects.toThrow('DELETE of other');
    await sql('ALTER TABLE other ADD PRIMARY KEY (k)');
    await check();
  });
}

/** Changes `synchronous_standby_names` until the test ends. No standby exists, so commits wait until it is reset. */
async function setStandbys(names: string): Promise<void> {
  const set = async (value: string) => {
    await sql(`ALTER SYSTEM SET synchronous_standby_names = '${value}'`);
    await sql('SELECT pg_reload_conf()');
    const show = 'SHOW synchronous_standby_names';
    await until(async () => expect((await sql(show)).rows[0].synchronous_standby_names).toBe(value));
  };
  if (names) onTestFinished(() => set(''));
  await set(names);
}

/** Commits statements in a session of their own, and returns once the commit waits for a standby. */
async function commitWithoutStandby(statements: string) {
  const teller = await server.connect();
  onTestFinished(() => teller.end());
  const waiters = async () =>
    (await sql("SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep'")).rowCount;
  // Commits wait only once the checkpointer has read the setting, which it does before a checkpoint.
  await sql('CHECKPOINT');
  const confirmed = teller.query(statements);
  confirmed.catch(() => {});
  await until(async () => expect(await waiters()).toBe(1));
  return { confirmed, waiters };
}

/** Waits until the stream has brought everything that is in the log, and the feed has had time to answer. */
async function twoWatermarks(table: FedTable): Promise<void> {
  for (let i = 0; i < 2; i++) {
    const now = Date.now();
    await until(() => expect(table.status.watermark).toBeGreaterThan(now));
  }
}

/** Declares the tests beside synchronous standbys, whose handling depends on the server's version. */
function testStandbys(): void {
  it('refuses exactly the settings under which the server takes it for a standby', async () => {
    await sql(READY);
    const priority = "SELECT sync_priority FROM pg_stat_replication WHERE state = 'streaming'";
    const settings = {
      '*': true,
      'ANY 1 (a, *)': true,
      'first 2(a,"*")': true,
      'a, CONCORDAT': true,
      '1 ("Concordat")': true,
      'concordat2, "a*", "b, concordat", "c""*"': false,
      'ANY 1 (walreceiver)': false,
    };
    for (const [setting, isStandby] of Object.entries(settings)) {
      await setStandbys(setting);
      const refusal = await check().catch((error) => error.message);
      expect(/synchronous_standby_names/.test(refusal), setting).toBe(isStandby);

      // The server itself is the oracle: it gives a priority to a client of this name if it counts it.
      const config = { host: '127.0.0.1', port: server.port, user: 'bank', password: PASSWORD };
      const standby = new pg.Client({
        ...config,
        application_name: 'concordat',
        replication: 'true',
      } as never);
      await standby.on('error', () => {}).connect();
      const [{ xlogpos }] = (await standby.query('IDENTIFY_SYSTEM')).rows;
      standby.query(`START_REPLICATION ${xlogpos}`).catch(() => {});
      await until(async () => expect((await sql(priority)).rowCount).toBe(1));
      const update = Buffer.alloc(34);
      update.write('r');
      update.writeBigUInt64BE(1n, 9);
      (standby.connection as never as { sendCopyFromChunk(chunk: Buffer): void }).sendCopyFromChunk(update);
      await until(async () => expect((await sql(`${priority} AND flush_lsn > '0/0'`)).rowCount).toBe(1));
      expect((await sql(priority)).rows[0].sync_priority > 0, setting).toBe(isStandby);
      await standby.end();
      await until(async () => expect((await sql(priority)).rowCount).toBe(0));
    }
  });

  it('confirms no waiting commit if the setting changes later, fails, and recovers with the remedy', async () => {
    await sql(READY);
    const bank = await follow();
    await setStandbys('away');
    const { confirmed, waiters } = await commitWithoutStandby("INSERT INTO t VALUES (3, 'c')");
    const [{ position }] = (await sql('SELECT pg_current_wal_lsn() AS position')).rows;
    await twoWatermarks(bank.table);
    const passed = `SELECT FROM pg_replication_slots WHERE confirmed_flush_lsn >= '${position}'`;
    expect((await sql(passed)).rowCount).toBe(0);

    await setStandbys('*');
    await until(() => expect(bank.errors[0]?.message).toMatch(/"\*" in synchronous_standby_names/));
    await until(async () => expect(await slots()).toEqual([]));
    expect(await waiters()).toBe(1);

    await setStandbys('');
    await confirmed;
    await setStandbys('away');
    expect(await bank.read()).toEqual({ 1: 'a', 2: 'b', 3: 'c' });
  });

  it('reads the table for a dropped transaction only once that is visible', async () => {
    await sql(READY);
    const bank = await follow();
    await setStandbys('away');
    // The feed drops a transaction with a byte order mark as it drops a large one.
    const { confirmed } = await commitWithoutStandby("UPDATE t SET v = 'x\ufeff' WHERE k = 1");
    const during = bank.read();
    await twoWatermarks(bank.table);
    expect(bank.reads).toBe(1);

    await setStandbys('');
    await confirmed;
    expect(await during).toEqual({ 1: 'x\ufeff', 2: 'b' });
    expect(bank).toMatchObject({ reads: 2, errors: [] });
  });
}

describe.skipIf(!POSTGRES18_BIN)('a feed from PostgreSQL 18', { timeout: 60_000 }, () => {
  useServer(POSTGRES18_BIN!);
  testSetup();
  testStandbys();

  it('repairs a setup that blocks writes by a stored column, and follows that column', async () => {
    await sql(`${READY}; ALTER TABLE t DROP v, ADD v text GENERATED ALWAYS AS (k::text) STORED`);
    await expect(sql(UPDATE)).rejects.toThrow('cannot update table');
    await expectWorkingStatements();
  });

  it.each([
    ['a virtual column', STORED.replace('STORED', 'VIRTUAL')],
    ['a stored column that a publication of all tables omits', `${STORED}; ${THEIRS} ALL TABLES`],
    [
      'a stored column that a publication of the schema omits',
      `${STORED}; ${THEIRS} TABLES IN SCHEMA public`,
    ],
  ])('prints no statements for %s', async (_, setup) => {
    await sql(`${ACCOUNTS}; ${FILL}; ${setup}`);
    await expectNoSetup(`${FULL}; ${PUBLISH} WITH (publish_generated_columns = stored)`);
  });
});

describe.skipIf(!POSTGRES_BIN)('a feed from PostgreSQL', { timeout: 60_000 }, () => {
  useServer(POSTGRES_BIN!);
  testSetup();
  testStandbys();

  it('does not take a commit that waits for its standby for a drift, and names it after the time limit', async () => {
    await sql(READY);
    const bank = await follow({ source: { timeoutSeconds: 4 } });
    await setStandbys('away');
    const { confirmed } = await commitWithoutStandby("UPDATE t SET v = 'c' WHERE k = 1");
    await bank.read();
    bank.table.requestCheck();
    await until(() => expect(bank.errors[0]?.message).toContain('Check the synchronous standbys'));

    await setStandbys('');
    await confirmed;
    expect(await bank.read()).toEqual({ 1: 'c', 2: 'b' });
    expect(bank.table.status.drifts).toBe(0);
  });

  it('begins only after a transaction that was open when its slot became ready', async () => {
    await sql(READY);
    const late = await server.connect();
    onTestFinished(() => late.end());
    const { query } = pg.Client.prototype;
    const spy = vi.spyOn(pg.Client.prototype, 'query').mockImplementation(function (
      this: pg.Client,
      ...args
    ) {
      const result: unknown = Reflect.apply(query, this, args);
      if (!String(args[0]).startsWith('CREATE_REPLICATION_SLOT')) return result;
      return (result as Promise<unknown>).then(() => late.query("BEGIN; INSERT INTO t VALUES (3, 'c')"));
    });
    onTestFinished(() => spy.mockRestore());
    const bank = await follow();
    expect(bank.table.status).toMatchObject({ isBypassed: true, watermark: null });

    await late.query('COMMIT');
    await until(() => expect(bank.table.status.isBypassed).toBe(false));
    expect(await bank.read()).toEqual({ 1: 'a', 2: 'b', 3: 'c' });
  });

  it.each(['client backend', 'walsender'])(
    'gives the reason for which the server ends its %s',
    async (type) => {
      await sql(READY);
      const bank = await follow();
      await sql(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity
      WHERE application_name = 'concordat' AND backend_type = '${type}'`);
      await until(() => expect(bank.errors[0]?.message).toContain('due to administrator command'));
    },
  );

  it('gives a request everything that was committed before it, without reading the table again', async () => {
    await sql(`${READY}; CREATE TABLE other (LIKE t); ALTER PUBLICATION "Bank's" ADD TABLE other`);
    const bank = await follow();
    await sql("INSERT INTO t VALUES (3, 'c'); UPDATE t SET k = 4 WHERE k = 1; DELETE FROM t WHERE k = 2");
    await sql("BEGIN; INSERT INTO t VALUES (5, 'undone'); ROLLBACK");
    await sql("INSERT INTO other VALUES (6, 'other'); TRUNCATE other");
    expect(await bank.read()).toEqual({ 3: 'c', 4: 'a' });
    for (let i = 0; i < 20; i++) {
      await sql(`SET LOCAL synchronous_commit = off; UPDATE t SET v = 'v${i}' WHERE k = 3`);
      expect(await bank.read()).toEqual({ 3: `v${i}`, 4: 'a' });
    }
    expect(bank).toMatchObject({ reads: 1, errors: [] });
  });

  it('delivers interleaved transactions whole, in the order and with the time of their commits', async () => {
    await sql(READY);
    const pushes: { changes: FeedChange[]; before: number }[] = [];
    let watermark = 0;
    const push = (changes: Iterable<FeedChange>, time: number) => {
      const all = [...changes];
      if (all.length > 0) pushes.push({ changes: all, before: watermark });
      watermark = time;
    };
    const stop = new AbortController();
    const following = new PostgresFeed(settingsOf({}), accounts).follow(
      { push, reset() {}, bypass() {} },
      stop.signal,
    );
    await until(() => expect(watermark).toBeGreaterThan(0));
    const slow = await server.connect();
    await slow.query("BEGIN; INSERT INTO t VALUES (3, 'begun first')");
    await sql("INSERT INTO t VALUES (4, 'committed first')");
    const cutOff = Date.now();
    await until(() => expect(watermark).toBeGreaterThan(cutOff));
    await slow.query("INSERT INTO t VALUES (5, 'after the cut-off'); COMMIT");
    await slow.end();
    await until(() => expect(pushes).toHaveLength(2));
    stop.abort();
    await following;
    expect(pushes.map(({ changes }) => changes.map(({ values }) => values[0]))).toEqual([[4n], [3n, 5n]]);
    const [first, second] = pushes[1]!.changes;
    expect(first!.at).toBe(second!.at);
    expect(first!.at).toBeGreaterThan(pushes[1]!.before);
    expect(first!.at).toBeLessThanOrEqual(Date.now() + 1);
  });

  it('follows keys that are swapped under a deferrable constraint', async () => {
    await sql(READY.replace('PRIMARY KEY', 'PRIMARY KEY DEFERRABLE'));
    const bank = await follow();
    await sql('UPDATE t SET k = 3 - k');
    expect(await bank.read()).toEqual({ 1: 'b', 2: 'a' });
    expect(bank.reads).toBe(1);
  });

  it('keeps a long text that an update does not touch', async () => {
    await sql(
      `${READY}; ALTER TABLE t ALTER v SET STORAGE EXTERNAL; UPDATE t SET v = repeat('x', 3000) WHERE k = 1`,
    );
    const schema = defineSchema({
      ...definition,
      fields: { ...definition.fields, v: { type: 'string', maxLength: 4000 } },
    });
    const bank = await follow({ schema });
    await sql('UPDATE t SET k = 7 WHERE k = 1');
    await bank.expectSource();
    expect(bank.reads).toBe(1);
  });

  it('parses cells as a whole read does, whatever the server uses for days and zones', async () => {
    await sql(`CREATE DOMAIN flag AS boolean;
      CREATE TABLE t (k int8 PRIMARY KEY, amount numeric(30, 4), day date, at timestamptz, open flag, rate float8,
        list numeric[], span interval, written text, note text, ignored bytea); ${FULL}; ${PUBLISH}`);
    const text = { type: 'string', optional: true } as const;
    const amount = { type: 'decimal', scale: 2 } as const;
    const schema = defineSchema({
      ...definition,
      fields: {
        k: { type: 'integer' },
        amount,
        day: { type: 'date' },
        at: { type: 'timestamp' },
        open: text,
        rate: amount,
        list: text,
        span: text,
        written: amount,
        note: text,
        absent: text,
      },
    });
    const bank = await follow({
      schema,
      dialect: { floats: 'round', decimal: ',', thousands: '.', constants: { absent: '' } },
    });
    await sql(`INSERT INTO t VALUES
      (9007199254740993, 9007199254740993.01, '2024-03-01', '2024-03-01 23:30:00.123+02', true, 0.1::float8 + 0.2,
        '{0.10,9007199254740993}', '1 day 2 hours', '1.234,50', 'Müller 銀行', 'x'),
      (2, -0.5, '1969-12-31', '1969-12-31 23:59:59+00', false, 1e3, NULL, NULL, '-1', '', NULL)`);
    await bank.expectSource();
    expect(bank.reads).toBe(1);
  });

  it('follows rows into and out of a selection, in which alone their keys are unique', async () => {
    await sql(`CREATE TABLE t (k int, v text, state text); ${FULL}; ${PUBLISH};
      INSERT INTO t VALUES (1, 'new', 'draft'), (1, 'old', 'booked'), (2, 'b', 'booked')`);
    const bank = await follow({ data: { where: ['state = booked'] } });
    await sql("UPDATE t SET state = CASE state WHEN 'draft' THEN 'booked' ELSE 'void' END");
    await sql("DELETE FROM t WHERE v = 'old'");
    expect(await bank.read()).toEqual({ 1: 'new' });
    expect(bank.reads).toBe(1);
  });

  it('follows a fixed asOf, and refuses one that moves with the day', async () => {
    await sql(`CREATE TABLE t (k int PRIMARY KEY, v date); ${FULL}; ${PUBLISH};
      INSERT INTO t VALUES (1, '2020-01-01'), (2, '2020-01-02')`);
    const schema = defineSchema({
      ...definition,
      asOf: 'v',
      fields: { ...definition.fields, v: { type: 'date' } },
    });
    await (await follow({ schema, data: { asOf: '2020-01-01' } })).expectSource();
    const moving = new PostgresFeed(settingsOf({ data: { asOf: 0 } }), schema);
    await expect(moving.check()).rejects.toThrow('"asOf" that moves');
  });

  it('leaves no setting in its ordinary session, which a pool may pass on', async () => {
    await sql(READY);
    const connect = vi.spyOn(pg.Client.prototype, 'connect');
    onTestFinished(() => connect.mockRestore());
    await (await follow()).expectSource();
    const session = connect.mock.contexts[0] as pg.Client;
    const changed = "SELECT name FROM pg_settings WHERE source = 'session' AND name NOT LIKE 'transaction%'";
    await until(async () => expect((await session.query(changed)).rows).toEqual([]));
  });

  it.each([
    ['a truncation', READY, "TRUNCATE t; INSERT INTO t VALUES (3, 'c')", { 3: 'c' }],
    ['a byte order mark', READY, 'UPDATE t SET v = chr(65279) || v WHERE k = 1', { 1: '\ufeffa', 2: 'b' }],
    [
      'a pause in the publication',
      READY,
      `ALTER PUBLICATION "Bank's" DROP TABLE t; DELETE FROM t; ALTER PUBLICATION "Bank's" ADD TABLE t`,
      {},
    ],
    ['a rewritten column', READY, 'ALTER TABLE t ALTER v TYPE text USING upper(v)', { 1: 'A', 2: 'B' }],
    ['a replaced column', READY, "ALTER TABLE t DROP v, ADD v text DEFAULT 'x'", { 1: 'x', 2: 'x' }],
    [
      'a replaced table',
      READY,
      `DROP TABLE t; ${ACCOUNTS}; ${FULL}; INSERT INTO t VALUES (3, 'c'); ALTER PUBLICATION "Bank's" ADD TABLE t`,
      { 3: 'c' },
    ],
    [
      'an update without its old row',
      READY,
      `ALTER TABLE t REPLICA IDENTITY DEFAULT; UPDATE t SET k = 3 WHERE k = 1; ${FULL}`,
      { 2: 'b', 3: 'a' },
    ],
    [
      'an attached partition',
      READY_PARTITIONED,
      'ALTER TABLE t ATTACH PARTITION high FOR VALUES FROM (10) TO (20)',
      { 1: 'a', 2: 'b', 11: 'c' },
    ],
    ['a detached partition', READY_PARTITIONED, 'ALTER TABLE t DETACH PARTITION low', {}],
    [
      'a partition that is detached, corrected and attached in one transaction',
      READY_PARTITIONED,
      `BEGIN; ALTER TABLE t DETACH PARTITION low; UPDATE low SET v = 'x' WHERE k = 1;
       ALTER TABLE t ATTACH PARTITION low FOR VALUES FROM (0) TO (10); COMMIT`,
      { 1: 'x', 2: 'b' },
    ],
    [
      'a pause in the publication of its schema',
      `${READY}; ALTER PUBLICATION "Bank's" SET TABLES IN SCHEMA public`,
      `ALTER PUBLICATION "Bank's" DROP TABLES IN SCHEMA public; DELETE FROM t;
       ALTER PUBLICATION "Bank's" ADD TABLES IN SCHEMA public`,
      {},
    ],
    [
      'a move out of its published schema and back',
      `${READY}; ALTER PUBLICATION "Bank's" SET TABLES IN SCHEMA public`,
      `CREATE SCHEMA aside; ALTER TABLE t SET SCHEMA aside; DELETE FROM aside.t;
       ALTER TABLE aside.t SET SCHEMA public; DROP SCHEMA aside`,
      {},
    ],
    [
      'a partition that takes a row, and is retired in the same transaction',
      `${READY_PARTITIONED}; CREATE TABLE others PARTITION OF t DEFAULT; ALTER TABLE others REPLICA IDENTITY FULL;
       INSERT INTO t VALUES (25, 'old')`,
      `BEGIN; DELETE FROM others; CREATE TABLE early PARTITION OF t FOR VALUES FROM (20) TO (30);
       INSERT INTO t VALUES (25, 'old'); ALTER TABLE t DETACH PARTITION early; COMMIT`,
      { 1: 'a', 2: 'b' },
    ],
    [
      'a partition that is filled and dropped in the same transaction',
      READY_PARTITIONED,
      `BEGIN; CREATE TABLE early PARTITION OF t FOR VALUES FROM (20) TO (30);
       INSERT INTO t VALUES (3, 'c'), (25, 'old'); DROP TABLE early; COMMIT`,
      { 1: 'a', 2: 'b', 3: 'c' },
    ],
    [
      'a passing partition of a table that has a type of its own',
      `CREATE DOMAIN word AS text; ${READY_PARTITIONED.replace('v text', 'v word')}`,
      `BEGIN; CREATE TABLE early PARTITION OF t FOR VALUES FROM (20) TO (30);
       INSERT INTO t VALUES (25, 'old'); ALTER TABLE t DETACH PARTITION early; COMMIT`,
      { 1: 'a', 2: 'b' },
    ],
    ['a truncated partition', READY_PARTITIONED, 'TRUNCATE low', {}],
  ])('reads the table again after %s, before the next vote', async (_, setup, change, expected) => {
    await sql(setup);
    const bank = await follow();
    await sql(change);
    expect(await bank.read()).toEqual(expected);
    expect(bank).toMatchObject({ reads: 2, errors: [] });
  });

  it('does not read the table again after routine maintenance', async () => {
    await sql(READY_PARTITIONED);
    const bank = await follow();
    await sql('VACUUM (FREEZE, ANALYZE) t, pg_class');
    expect(await bank.read()).toEqual({ 1: 'a', 2: 'b' });
    expect(bank.reads).toBe(1);
  });

  it('does not take another table of the publication for a new partition', async () => {
    await sql(`${READY}; CREATE TABLE u (k int PRIMARY KEY); ALTER PUBLICATION "Bank's" ADD TABLE u`);
    const bank = await follow();
    await sql("BEGIN; INSERT INTO t VALUES (3, 'c'); INSERT INTO u VALUES (1); COMMIT");
    expect(await bank.read()).toEqual({ 1: 'a', 2: 'b', 3: 'c' });
    expect(bank.reads).toBe(1);
  });

  it('follows a row from one partition to another', async () => {
    await sql(`${READY_PARTITIONED}; ALTER TABLE t ATTACH PARTITION high FOR VALUES FROM (10) TO (20)`);
    const bank = await follow();
    await sql('UPDATE t SET k = 12 WHERE k = 1');
    expect(await bank.read()).toEqual({ 2: 'b', 11: 'c', 12: 'a' });
    expect(bank.reads).toBe(1);
  });

  it('does not hold a large transaction in memory, but reads the table again', async () => {
    await sql(READY);
    const bank = await follow();
    await sql(
      `INSERT INTO t SELECT k, repeat('x', 1000000) FROM generate_series(3, 40) k; DELETE FROM t WHERE k > 1`,
    );
    expect(await bank.read()).toEqual({ 1: 'a' });
    expect(bank).toMatchObject({ reads: 2, errors: [] });
  });

  it.each([
    ['is invalid', '(3, NULL)'],
    ['repeats a key', "(3, 'c'), (3, 'd')"],
  ])('gives no records while a row %s', async (_, rows) => {
    await sql(READY.replace('PRIMARY KEY', ''));
    const bank = await follow({ data: { where: ['k > 0'] } });
    await sql(`INSERT INTO t VALUES ${rows}`);
    await expect(bank.read()).rejects.toMatchObject({ code: 'CSV_ROW_INVALID' });
    await sql('DELETE FROM t WHERE k = 3');
    expect(await bank.read()).toEqual({ 1: 'a', 2: 'b' });
  });

  it('offers a placeholder for a row with an invalid value, and follows that row without a whole read', async () => {
    await sql(`${READY}; INSERT INTO t VALUES (3, NULL)`);
    const rules = protocolRules(PROTOCOL_VERSION);
    const terms = {
      schema: accounts,
      proofs: null,
      banks: [{ id: 'a' }],
      parameters: { maxUnreadableRows: 2 },
      rules,
    };
    const settings = settingsOf({});
    const base = memoryBases({ schema: accounts, oprf: null }).empty;
    const readSourceWhole = async () => {
      const { dataset } = await readRecords(settings, terms as unknown as Manifest, 0);
      return { claims: changesAgainstBase(base, dataset), unreadable: dataset.omissions?.unreadable ?? [] };
    };
    const readWhole = vi.fn(readSourceWhole);
    const report = vi.fn();
    const table = new FedTable(new PostgresFeed(settings, accounts), {
      schema: accounts,
      lateAfterMs: 3_600_000,
      checkEveryMs: 3_600_000,
      placeholders: { limit: 2, bank: 0 },
      readWhole,
      report,
    });
    onTestFinished(() => table.close());
    async function unreadableAfter(change: string) {
      await sql(change);
      const { claims, unreadable } = await table.read(1, base, new AbortController().signal);
      expect(recordsOf(claims)).toEqual(recordsOf((await readSourceWhole()).claims));
      return unreadable!.map(({ values, column }) => `${values[0]} ${column}`);
    }

    expect(await unreadableAfter('SELECT 1')).toEqual(['3 v']);
    expect(await unreadableAfter('UPDATE t SET v = NULL WHERE k = 1')).toEqual(['3 v', '1 v']);
    expect(await unreadableAfter('UPDATE t SET k = 4 WHERE k = 3')).toEqual(['1 v', '4 v']);
    expect(await unreadableAfter("UPDATE t SET v = 'a' WHERE k = 1; DELETE FROM t WHERE k = 4")).toEqual([]);
    expect(readWhole).toHaveBeenCalledTimes(1);
    await expect(unreadableAfter('INSERT INTO t VALUES (5), (6), (7)')).rejects.toThrow('v: is empty');
    expect(report).not.toHaveBeenCalled();
  });

  const RENAME = "ALTER TYPE letter RENAME VALUE 'a' TO 'z'";
  it.each([
    ['letter', 'a', 'z', RENAME],
    ['initial', 'a', 'z', RENAME],
    ['initial[]', '{a}', '{z}', RENAME],
    ['pair', '(a,1)', '(z,1)', RENAME],
    ['span_multirange', '{[a,b)}', '{[z,b)}', RENAME],
    ['pair', '(a,1)', '(a,1,)', 'ALTER TYPE pair ADD ATTRIBUTE extra int'],
    ['pair', '(a,1)', '(a)', 'ALTER TYPE pair DROP ATTRIBUTE n'],
    ['letter', 'b', 'a', `${RENAME}; UPDATE t SET v = 'z'; ALTER TYPE letter RENAME VALUE 'z' TO 'a'`],
  ])('follows a change of the type %s that turns %s into %s', async (type, before, after, change) => {
    await sql(`CREATE TYPE letter AS ENUM ('a', 'b'); CREATE DOMAIN initial AS letter;
      CREATE TYPE pair AS (i initial, n int); CREATE TYPE span AS RANGE (subtype = letter);
      ${ACCOUNTS.replace('text', type)}; ${FULL}; ${PUBLISH}; INSERT INTO t VALUES (1, '${before}')`);
    const bank = await follow();
    await sql(change);
    expect(await bank.read()).toEqual({ 1: after });
    expect(bank).toMatchObject({ reads: 2, errors: [] });
  });

  /** Connects to a new database of the same server. */
  async function otherDatabase() {
    await sql('CREATE DATABASE other');
    const other = await server.connect('other');
    onTestFinished(async () => {
      await other.end();
      await sql('DROP DATABASE other WITH (FORCE)');
    });
    return other;
  }

  it.each([
    ['t', READY],
    ['low', READY_PARTITIONED],
  ])('gives no watermark once %s is a logical replica', async (table, setup) => {
    await sql(setup);
    const publisher = await otherDatabase();
    await publisher.query(`CREATE TABLE ${table} (k int PRIMARY KEY, v text); ${THEIRS} ALL TABLES`);
    const bank = await follow();
    await sql(`CREATE SUBSCRIPTION replica
      CONNECTION $$host=127.0.0.1 port=${server.port} dbname=other user=bank password='${PASSWORD}'$$
      PUBLICATION theirs WITH (enabled = false, create_slot = false, slot_name = NONE, copy_data = false)`);
    onTestFinished(async () => void (await sql('DROP SUBSCRIPTION replica')));
    await until(() => expect(bank.errors[0]?.message).toMatch(/logical replica/));
    expect(bank.table.status.watermark).toBeNull();
    await expect(check()).rejects.toThrow('follow the publisher');
  });

  it('does not date a replayed transaction before a watermark that it has given', async () => {
    await sql(`${READY}; SELECT pg_replication_origin_create('tool')`);
    const bank = await follow();
    const cutOff = Math.floor(bank.table.status.watermark! / 60_000) * 60_000;
    const tool = await server.connect();
    await tool.query(`SELECT pg_replication_origin_session_setup('tool');
      SELECT pg_replication_origin_xact_setup('0/1', '2020-01-01'); DELETE FROM t WHERE k = 1`);
    await tool.end();
    await until(() => expect(bank.table.status.pending).toBe(1));
    expect(await bank.read(cutOff)).toEqual({ 1: 'a', 2: 'b' });
    expect(await bank.read()).toEqual({ 2: 'b' });
  });

  it.each([
    ['an open transaction in another database', 'template1', '', 'ROLLBACK'],
    ['an open transaction in its own database', 'postgres', '', 'ROLLBACK'],
    ['a prepared transaction', 'template1', "PREPARE TRANSACTION 'p'", "ROLLBACK PREPARED 'p'"],
  ])('votes from whole reads while %s keeps it from restarting', async (_, database, prepare, end) => {
    await sql(READY);
    const bank = await follow();
    const other = await server.connect(database);
    onTestFinished(() => other.end());
    await other.query(`BEGIN; SELECT pg_current_xact_id(); ${prepare}`);
    await sql("TRUNCATE t; INSERT INTO t VALUES (3, 'c')");
    expect(await bank.read()).toEqual({ 3: 'c' });
    await sql("UPDATE t SET v = 'd'");
    expect(await bank.read()).toEqual({ 3: 'd' });
    expect(bank.table.status).toMatchObject({ isBypassed: true, problem: 'its feed cannot begin yet' });
    await sql("UPDATE t SET v = 'e'");
    await other.query(end);
    await until(() => expect(bank.table.status.problem).toBeNull());
    expect(await bank.read()).toEqual({ 3: 'e' });
    await sql(UPDATE);
    expect(await bank.read()).toEqual({ 5: 'e' });
    expect(bank).toMatchObject({ reads: 4, errors: [] });
  });

  it.each([
    ['the first copy', 1],
    ['a check', 2],
  ])('%s sees the rows of a reload for which it has waited', async (_, number) => {
    await sql(READY);
    const loader = await server.connect();
    onTestFinished(() => loader.end());
    const sizes: number[] = [];
    let reads = 0;
    const bank = await follow({
      checkEveryMs: 50,
      async aroundRead(read) {
        if (++reads !== number) return read();
        await loader.query(`BEGIN; TRUNCATE t; ${FILL}`);
        const [dataset] = await Promise.all([read(), server.blocked().then(() => loader.query('COMMIT'))]);
        sizes.push(dataset.size);
        return dataset;
      },
    });
    await until(() => expect(sizes).toEqual([2]));
    expect(await bank.read()).toEqual({ 1: 'a', 2: 'b' });
    expect(bank.errors).toEqual([]);
  });

  it('a change that neither the stream nor the catalog shows is found by the periodic read', async () => {
    await sql(`CREATE TABLE a (); CREATE TABLE b (); ${READY.replace('v text', 'v regclass')}`);
    const bank = await follow({ checkEveryMs: 50 });
    await sql('ALTER TABLE a RENAME TO z');
    await until(() => expect(bank.errors).toMatchObject([{ code: 'FEED_DRIFTED' }]));
    expect(await bank.read()).toEqual({ 1: 'z', 2: 'b' });
  });

  it('fails when the table leaves its publication, and when the server restarts, and then recovers', async () => {
    await sql(READY);
    const bank = await follow();
    await sql(`ALTER PUBLICATION "Bank's" DROP TABLE t; DELETE FROM t WHERE k = 1`);
    const reading = bank.read();
    await until(() => expect(bank.errors[0]?.message).toMatch(/must include the table/));
    await sql(`ALTER PUBLICATION "Bank's" ADD TABLE t`);
    expect(await reading).toEqual({ 2: 'b' });
    bank.errors.length = 0;
    await server.restart();
    await sql("INSERT INTO t VALUES (3, 'c')");
    expect(await bank.read()).toEqual({ 2: 'b', 3: 'c' });
    expect(bank.errors[0]).toMatchObject({ code: 'FEED_FAILED' });
  });

  it('lets the server recycle its log, and leaves no slot behind', async () => {
    await sql(READY);
    const bank = await follow();
    await sql("CREATE TABLE other AS SELECT 'unpublished' AS v");
    const [{ position }] = (await sql('SELECT pg_current_wal_lsn() AS position')).rows;
    const passed = `SELECT FROM pg_replication_slots WHERE confirmed_flush_lsn >= '${position}'`;
    await until(async () => expect((await sql(passed)).rowCount).toBe(1));
    await bank.table.close();
    await until(async () => expect(await slots()).toEqual([]));
  });

  it('on a link that goes silent, the watermark stops, the feed fails, and the server drops the slot', async () => {
    await sql(READY);
    const sockets: Socket[] = [];
    let isCut = false;
    const proxy = createServer((near) => {
      const far = connect(server.port, '127.0.0.1');
      sockets.push(near, far);
      near.on('error', () => {}).on('data', (data) => isCut || far.write(data));
      far.on('error', () => {}).on('data', (data) => isCut || near.write(data));
    });
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => {
      for (const socket of sockets) socket.destroy();
      proxy.close();
    });
    const from = `postgres://bank@127.0.0.1:${(proxy.address() as AddressInfo).port}/postgres`;
    const bank = await follow({ source: { from, timeoutSeconds: 4 } });
    bank.errors.length = 0;
    isCut = true;
    const cutAt = Date.now();
    await until(() => {
      if ((bank.table.status.watermark ?? 0) > cutAt) bank.errors.unshift(new Error('the watermark moved'));
      expect(bank.table.status.problem).toMatch(/failed/);
    });
    expect(bank.errors[0]).toMatchObject({ code: 'FEED_FAILED' });
    await until(async () => expect(await slots()).toEqual([]));
  });

  it('says so if an open transaction keeps it from starting, and leaves no slot waiting', async () => {
    await sql(READY);
    const open = await server.connect();
    onTestFinished(() => open.end());
    await open.query("BEGIN; INSERT INTO t VALUES (3, 'c')");
    const feed = new PostgresFeed(settingsOf({ source: { timeoutSeconds: 4 } }), accounts);
    await expect(
      feed.follow({ push() {}, reset() {}, bypass() {} }, new AbortController().signal),
    ).rejects.toThrow(/older transactions/);
    await until(async () => expect(await slots()).toEqual([]));
  });

  it('nodes seal what their feeds bring, and one whose publication is wrong says why it sits out', async () => {
    await sql(READY);
    const world = new EmbeddedWorld();
    onTestFinished(() => world.closeAll().then(() => world.remove()));
    const { data } = settingsOf({});
    await world.configure({ data, epochs: { gatherMs: 3000 } });
    world.alter('d/node.json', { data: { ...data, publication: 'missing' } });
    for (const bank of BANKS) world.write(`${bank}/manifest.json`, manifestDocument(founded(KEYS, accounts)));
    const { problems } = await inspectNode(world.at('d/node.json'), { thorough: true });
    expect(problems).toContainEqual(expect.objectContaining({ member: 'data.publication' }));
    await world.open(BANKS, { records: undefined });
    await world.seal(0, 'abc');
    await sql("UPDATE t SET v = 'new' WHERE k = 1; DELETE FROM t WHERE k = 2");
    const [result] = await world.seal(1, 'abc');
    expect(result).toMatchObject({ rows: [{ k: 1n, v: 'new' }] });
    expect(await slots()).toHaveLength(3);
    expect(world.bank('d').status().problems).toEqual([expect.stringContaining('its feed has failed')]);
    const reason = expect.stringContaining('the publication missing does not exist');
    expect(world.lines).toContainEqual(expect.objectContaining({ bank: 'd', msg: 'feed problem', reason }));
  }, 120_000);

  it('refuses a server without a logical log', () => {
    expect(String(withoutLogicalLog)).toMatch(/wal_level = logical/);
  });

  const numbered = defineSchema({
    ...definition,
    key: ['k', 'n'],
    occurrence: 'n',
    fields: { ...definition.fields, n: { type: 'integer' } },
  });
  const amounts = defineSchema({ ...definition, fields: { k: { type: 'integer' }, v: { type: 'integer' } } });
  const reader = `DROP ROLE IF EXISTS reader; CREATE ROLE reader LOGIN PASSWORD '${PASSWORD}';
    GRANT USAGE ON SCHEMA public TO reader; GRANT SELECT ON t TO reader`;
  it.each<[string, string, Setup?]>([
    ['does not exist', `${ACCOUNTS}; ${FULL}`],
    ['ALTER TABLE public.t REPLICA IDENTITY FULL', `${ACCOUNTS}; ${PUBLISH}`],
    ['ALTER TABLE public.low REPLICA IDENTITY FULL', `${PARTITIONED}; ${VIA_ROOT}`],
    ['publish_via_partition_root', `${PARTITIONED}; ALTER TABLE low REPLICA IDENTITY FULL; ${PUBLISH}`],
    ['low is unlogged', `${PARTITIONED.replace('TABLE low', 'UNLOGGED TABLE low')}; ${VIA_ROOT}`],
    ['must publish insert', `${ACCOUNTS}; ${FULL}; ${PUBLISH} WITH (publish = 'insert, update, delete')`],
    ['has a row filter', `${ACCOUNTS}; ${FULL}; ${PUBLISH} WHERE (k > 0)`],
    ['has a column list', `${ACCOUNTS}; ${FULL}; ${PUBLISH} (k)`],
    ['"v" is generated', `${READY}; ALTER TABLE t DROP v, ADD v int GENERATED ALWAYS AS (k) STORED`],
    ['"v" is money', `${READY}; ALTER TABLE t DROP v, ADD v money`],
    ['inherit from', `${READY}; CREATE TABLE heir () INHERITS (t)`],
    ['not a view', "CREATE VIEW t AS SELECT 1 AS k, 'a' AS v"],
    ['unique index on (k)', `CREATE TABLE t (k int, v text, UNIQUE (k, v)); ${FULL}; ${PUBLISH}`],
    ['not a file or a query', READY, { source: { table: undefined, query: 'SELECT * FROM t' } }],
    ['"rowSecurity" does not apply', READY, { source: { rowSecurity: true } }],
    ['"memoryMiB" does not apply', READY, { source: { memoryMiB: 512 } }],
    ['cannot number', READY, { schema: numbered }],
    [
      'declare "minus"',
      `${READY}; ALTER TABLE t ADD d int`,
      { schema: amounts, dialect: { debits: { v: 'd' } } },
    ],
  ])('refuses a setup with the message "%s"', async (message, statements, setup = {}) => {
    await sql(statements);
    await expect(new PostgresFeed(settingsOf(setup), setup.schema ?? accounts).check()).rejects.toThrow(
      message,
    );
  });

  it('needs only the rights to replicate and to read, and refuses to bypass row-level security', async () => {
    await sql(`${READY}; ${reader}`);
    const source = { from: server.url.replace('bank@', 'reader@') };
    const feed = new PostgresFeed(settingsOf({ source }), accounts);
    await expect(feed.check()).rejects.toThrow(/replication role|WAL sender/);
    await sql(`DROP PUBLICATION "Bank's"`);
    await sql(await feed.check().catch((error) => error.message.split('Run: ')[1]));
    await feed.check();
    await (await follow({ source })).table.close();
    await sql('ALTER TABLE t ENABLE ROW LEVEL SECURITY');
    await expect(feed.check()).rejects.toThrow(/would bypass it/);
  });
});
