// Runs examples/corrections with the real psql, on the files that `concordat reconcile --for` writes.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, statSync } from 'node:fs';
import { delimiter } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { concordat } from '../cli/built.js';
import { Folder } from '../cli/folder.js';
import { PASSWORD, POSTGRES_BIN, startPostgres } from '../sources/postgres-server.js';
import { textOf } from './documents.js';

const SCHEMA = {
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['account'],
  fields: {
    account: { type: 'string' },
    owner: { type: 'string', optional: true, sensitive: true },
    balance: { type: 'decimal', scale: 2 },
  },
};
const row = (account: string, owner: string | null, balance = '1.00') => ({ account, owner, balance });
type Account = ReturnType<typeof row>;
const SHARED = [row('A', 'Ann'), row('H', 'Hal')];
const AGREED = [
  ...SHARED,
  row('B', '=1+1'),
  row('C', 'a,"b"\n\\.\n'),
  row('D', null, '123456789012345678901234567890.12'),
  row('E', 'Eve'),
  row('F', 'Fay'),
];
const OWN = [
  ...SHARED,
  row('B', null),
  row('D', 'Dan'),
  row('E', 'Eve', '2.00'),
  row('F', 'Fay', '2.00'),
  row('X', null),
];
const sorted = (rows: Account[]) => rows.toSorted((a, b) => a.account.localeCompare(b.account));
const negated = (rows: Account[]) => rows.map((each) => ({ ...each, balance: `-${each.balance}` }));

let folder: Folder;
beforeAll(() => {
  folder = new Folder();
  folder.write('schema.json', SCHEMA);
  for (const bank of ['north', 'south', 'east']) folder.write(`${bank}.json`, AGREED);
});
afterAll(() => folder.remove());

function reconcile(own: Account[], dialect: object, options: string) {
  folder.write('west.json', own);
  folder.write('west.dialect.json', dialect);
  const line = `reconcile north.json south.json east.json west.json --schema schema.json --profile guarded ${options}`;
  return concordat(folder.path, ...line.split(' '));
}

describe('reconcile --corrections', () => {
  it('says how many there are, keeps them from other users, and leaves none of an earlier run', async () => {
    const { code, stdout } = await reconcile(OWN, {}, '--for west --corrections');
    expect([code, stdout]).toEqual([0, expect.stringContaining('6 corrections for west')]);
    if (process.platform !== 'win32')
      expect(statSync(folder.at('out/corrections.jsonl')).mode & 0o137).toBe(0);

    const unknown = await reconcile([row('Y', null)], {}, '--for west --corrections --fail-on none');
    expect(unknown).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('unknown, because it shares few'),
    });
    expect(existsSync(folder.at('out/corrections.jsonl'))).toBe(false);
  });

  it('counts a repeated row as a break without a correction', async () => {
    const { stdout } = await reconcile([...AGREED, SHARED[0]!], {}, '--for west --corrections');
    expect(stdout).toContain('0 corrections for west; none for 1 of its breaks: 1 undecided');
  });

  it('needs a bank', async () => {
    expect(await reconcile(OWN, {}, '--corrections')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('--for'),
    });
  });
});

describe.runIf(POSTGRES_BIN)('the example for PostgreSQL', () => {
  let server: Awaited<ReturnType<typeof startPostgres>>;
  let client: Awaited<ReturnType<typeof server.connect>>;
  const statement = textOf('examples/corrections/correct.sql');

  beforeAll(async () => {
    server = await startPostgres();
    client = await server.connect();
    await client.query(
      `CREATE TABLE accounts (account text PRIMARY KEY, owner text, balance numeric(38, 2) NOT NULL, branch text DEFAULT 'new')`,
    );
    folder.write('postgres.sh', textOf('examples/corrections/postgres.sh'));
    expect((await reconcile(OWN, {}, '--for west --corrections --out plain')).code).toBe(0);
  }, 60_000);
  beforeEach(async () => {
    folder.write('correct.sql', statement);
    await book(OWN);
  });
  afterAll(async () => {
    await client.end();
    await server.stop();
  });

  async function book(rows: Account[]): Promise<void> {
    await client.query('TRUNCATE accounts');
    await client.query(
      `INSERT INTO accounts SELECT account, owner, balance, 'old' FROM json_populate_recordset(NULL::accounts, $1)`,
      [JSON.stringify(rows)],
    );
  }

  const books = async () =>
    (await client.query('SELECT account, owner, balance FROM accounts ORDER BY 1')).rows;

  /** Runs the script, and returns the keys that it lists as no longer fitting. */
  async function correct(file: string) {
    const env = {
      ...process.env,
      PATH: POSTGRES_BIN + delimiter + process.env.PATH,
      PGHOST: '127.0.0.1',
      PGPORT: String(server.port),
      PGDATABASE: 'postgres',
      PGUSER: 'bank',
      PGPASSWORD: PASSWORD,
    };
    const child = spawn('sh', ['postgres.sh', file], { cwd: folder.path, env });
    const [stdout, stderr, [code]] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, 'close'),
    ]);
    const unfit = stdout
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line).key.account);
    return { code, stderr, unfit: unfit.sort() };
  }

  it('gives the bank the agreed table, keeps its own columns, and changes nothing a second time', async () => {
    expect(await correct('plain/corrections.jsonl')).toEqual({ code: 0, stderr: '', unfit: [] });
    expect(await books()).toEqual(sorted(AGREED));
    expect((await client.query(`SELECT account FROM accounts WHERE branch = 'new'`)).rows).toEqual([
      { account: 'C' },
    ]);

    expect((await correct('plain/corrections.jsonl')).unfit).toEqual([...'BCDEFX']);
    expect(await books()).toEqual(sorted(AGREED));
  });

  it('keeps later and concurrent bookings, and lists them', async () => {
    await client.query(`UPDATE accounts SET balance = 5 WHERE account = 'E'`);
    const teller = await server.connect();
    onTestFinished(() => teller.end());
    await teller.query(`BEGIN; UPDATE accounts SET balance = 6 WHERE account IN ('F', 'X');
      INSERT INTO accounts VALUES ('C', 'Cy', 7)`);
    const correcting = correct('plain/corrections.jsonl');
    const waiting = async () => (await client.query('SELECT FROM pg_locks WHERE NOT granted')).rowCount;
    await vi.waitUntil(waiting, { timeout: 30_000 });
    await teller.query('COMMIT');

    expect(await correcting).toMatchObject({ code: 0, unfit: [...'CEFX'] });
    const booked = [
      row('C', 'Cy', '7.00'),
      row('E', 'Eve', '5.00'),
      row('F', 'Fay', '6.00'),
      row('X', null, '6.00'),
    ];
    expect(await books()).toEqual(sorted([...SHARED, AGREED[2]!, AGREED[4]!, ...booked]));
  });

  it('refuses the corrections of a dialect with negate, until the statement undoes it', async () => {
    await book(negated(OWN));
    await reconcile(negated(OWN), { negate: ['balance'] }, '--for west --corrections --out negated');
    const refused = await correct('negated/corrections.jsonl');
    expect(refused).toMatchObject({ code: 3, stderr: expect.stringContaining('{"negate": ["balance"]}') });
    expect(await books()).toEqual(sorted(negated(OWN)));

    const inverted = `jsonb_strip_nulls(jsonb_build_object('balance', -(fields ->> 'balance')::numeric))`;
    folder.write(
      'correct.sql',
      statement
        .replace(`jsonb := '{}'`, `jsonb := '{"negate": ["balance"]}'`)
        .replace(`SELECT nullif(fields, 'null')`, `$& || ${inverted}`),
    );
    expect(await correct('negated/corrections.jsonl')).toMatchObject({ code: 0, unfit: [] });
    expect(await books()).toEqual(sorted(negated(AGREED)));
  });

  it('deletes no row that a filter may have hidden at the other banks', async () => {
    await reconcile(OWN, {}, '--for west --corrections --out filtered --where balance>0');
    const refused = await correct('filtered/corrections.jsonl');
    expect(refused).toMatchObject({ code: 3, stderr: expect.stringContaining('{"where": ["balance"]}') });
    expect(await books()).toEqual(sorted(OWN));
  });

  const insert = (agreed: { account: string }) =>
    JSON.stringify({ type: 'insert', key: { account: agreed.account }, offered: null, agreed });

  it.each([
    ['is cut short', insert(row('Z', null)).slice(0, -9), 'invalid input syntax'],
    ['has a value that the table refuses', insert(row('Z', null, '9'.repeat(40))), 'overflow'],
    ['has a field without a column', insert({ ...row('Z', null), rate: '1' } as Account), '"rate"'],
  ])('changes nothing if the file %s', async (_, last, cause) => {
    folder.write('broken.jsonl', `${insert(row('Y', null))}\n${last}\n`);
    const { code, stderr } = await correct('broken.jsonl');
    expect(code).not.toBe(0);
    expect(stderr).toContain(cause);
    expect(await books()).toEqual(sorted(OWN));
  });
});
