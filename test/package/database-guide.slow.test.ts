// Follows docs/guides/database.md with the real psql and duckdb, on the files of a dry run and of a node.
import { execFileSync } from 'node:child_process';
import { chmodSync } from 'node:fs';
import { delimiter, dirname } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { partition } from '../../src/data/schema/partition.js';
import { defineSchema } from '../../src/index.js';
import { concordat } from '../cli/built.js';
import { Folder } from '../cli/folder.js';
import { BANKS, TableCluster } from '../node/bank/table-cluster.js';
import { PASSWORD, POSTGRES_BIN, startPostgres } from '../sources/postgres-server.js';
import { blocksOf, textOf } from './documents.js';

const block = (title: string): string =>
  blocksOf(textOf('docs/guides/database.md')).find((each) => each.title === title)!.code;
const example = (file: string): string => textOf(`examples/mirror/${file}`);

const SCHEMA = {
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['account'],
  fields: {
    account: { type: 'string' },
    owner: { type: 'string', optional: true },
    balance: { type: 'decimal', scale: 2 },
  },
} as const;

/** Rows that a loader would alter if it guessed types, comments, nulls or line ends. */
const STEADY = ['#1,NULL,0.10', '007,"Zoë ""Z"", \\N\r\nLtd",123456789012345678.91'];
const STEADY_LOADED = ['#1|NULL|0.10|-|false', '007|Zoë "Z", \\N\r\nLtd|123456789012345678.91|-|false'];

/** For each epoch: the further rows of the banks a and b, those of c and d if they differ, and those that the mirror must have. */
const EPOCHS = [
  {
    rows: ['A,,1', 'B,b,2', 'C,c,3', 'D,d,4'],
    mirror: ['A|-|1.00|-|false', 'B|b|2.00|-|false', 'C|c|3.00|-|false', 'D|d|4.00|-|false'],
  },
  {
    rows: ['A,,5', 'B,b,2', 'C,c,3'],
    others: ['A,,6'],
    mirror: ['A|-|-|balance|false', 'B|b|2.00|-|true', 'C|c|3.00|-|true'],
  },
  {
    rows: ['A,,5', 'B,b,2', 'C,c,3'],
    others: ['A,,6'],
    mirror: ['A|-|-|balance|false', 'B|b|2.00|-|true', 'C|c|3.00|-|true'],
  },
  { rows: ['A,,6', 'B,b,2'], mirror: ['A|-|6.00|-|false', 'B|b|2.00|-|false'] },
];

function exportOf(bank: string, epoch: number): string {
  const { rows, others = rows } = EPOCHS[epoch]!;
  return ['account,owner,balance', ...STEADY, ...(bank < 'c' ? rows : others), ''].join('\n');
}

async function sealEpoch(cluster: TableCluster, epoch: number): Promise<void> {
  for (const bank of BANKS) cluster.node(bank).write('data.csv', exportOf(bank, epoch));
  await cluster.until(BANKS, (bank) => cluster.node(bank).handle!.status().epoch === epoch);
  for (const bank of BANKS) await cluster.node(bank).handle!.requestEpoch();
  await cluster.until(BANKS, (bank) => cluster.about(bank, epoch));
}

const { DUCKDB_BIN } = process.env;

describe.each([
  { name: 'postgres', programs: POSTGRES_BIN, client: 'psql -qAt -v ON_ERROR_STOP=1', copy: '\\copy' },
  {
    name: 'duckdb',
    programs: DUCKDB_BIN && dirname(DUCKDB_BIN),
    client: 'duckdb -bail -list -noheader results.duckdb',
    copy: 'COPY',
  },
])('the mirror in $name', ({ name, programs, client, copy }) => {
  async function createMirror() {
    const folder = new Folder();
    onTestFinished(() => folder.remove());
    const server = name === 'postgres' ? await startPostgres() : null;
    onTestFinished(() => server?.stop());
    const env = {
      ...process.env,
      PATH: programs + delimiter + process.env.PATH,
      PGHOST: '127.0.0.1',
      PGPORT: String(server?.port),
      PGDATABASE: 'postgres',
      PGUSER: 'bank',
      PGPASSWORD: PASSWORD,
      FOLDER: '.',
    };
    const shell = (script: string, input = '') =>
      execFileSync('sh', ['-c', script], { cwd: folder.path, env, input, encoding: 'utf8', stdio: 'pipe' });
    const sql = (text: string) => shell(client, text);
    folder.write('apply.sql', example('apply.sql'));
    folder.write('load.sh', example(`${name}.sh`));
    sql(example('create.sql'));
    const columns = ['account', 'owner', 'balance', 'unresolved', 'is_undecided'].map(
      (column) => `coalesce(${column}::text, '-')`,
    );
    const expectRows = (rows: string[]) =>
      expect(sql(`SELECT ${columns} FROM accounts ORDER BY account;`)).toBe(
        [...STEADY_LOADED, ...rows, ''].join('\n'),
      );
    return { folder, shell, sql, expectRows };
  }

  it.runIf(programs)(
    'follows a node through unresolved fields and undecided keys, and refuses files out of order',
    async () => {
      const { folder, shell, expectRows } = await createMirror();
      const cluster = new TableCluster({ schema: defineSchema(SCHEMA) });
      await cluster.start();
      for (const epoch of EPOCHS.keys()) await sealEpoch(cluster, epoch);
      function apply(epoch: number): void {
        for (const file of ['changes.csv', 'epoch.json'])
          folder.write(file, cluster.node('d').read(`results/00000${epoch}/${file}`)!);
        shell(block('changes'));
      }
      for (const [epoch, { mirror }] of EPOCHS.entries()) {
        apply(epoch);
        if (epoch === 1) for (const wrong of [0, 1, 3]) expect(() => apply(wrong)).toThrow(/not.null/i);
        expectRows(mirror);
      }
    },
  );

  it.runIf(programs)('loads whole tables without deleting a row, and their breaks', async () => {
    const { folder, shell, sql, expectRows } = await createMirror();
    folder.write('schema.json', SCHEMA);
    for (const epoch of [0, 1]) {
      const files = [...BANKS].map((bank) => folder.write(`${bank}.csv`, exportOf(bank, epoch)));
      await concordat(folder.path, 'reconcile', '--schema', 'schema.json', ...files);
      shell(block('whole'));
      shell(block('breaks'));
      sql(folder.text('breaks.sql') + block('copy-breaks').replace('COPY', copy));
    }
    expectRows([...EPOCHS[1]!.mirror, 'D|d|4.00|-|true']);
    expect(sql(block('agreed'))).toBe(STEADY_LOADED.map((row) => row.replace('|-|false', '\n')).join(''));
    expect(sql('SELECT key_text, state FROM breaks ORDER BY 1;')).toBe(
      'A|unresolved\nB|unresolved\nC|unresolved\n',
    );
  });

  it.runIf(programs)('keeps the epochs and rows of two partitions apart', async () => {
    const { folder, shell, sql, expectRows } = await createMirror();
    const clusters = partition(defineSchema(SCHEMA), 2, ['B']).map((schema) => new TableCluster({ schema }));
    for (const cluster of clusters) await cluster.start();
    for (const [epoch, { mirror }] of EPOCHS.entries()) {
      for (const cluster of clusters) {
        await sealEpoch(cluster, epoch);
        expect(sql(block('complete'))).not.toBe(`${epoch}|2\n`);
        for (const file of ['changes.csv', 'epoch.json'])
          folder.write(file, cluster.node('d').read(`results/00000${epoch}/${file}`)!);
        shell(block('changes'));
      }
      expect(sql(block('complete'))).toBe(`${epoch}|2\n`);
      expectRows(mirror);
    }
  });

  if (name !== 'postgres') return;

  it.runIf(programs)('loads a text with the line \\. from a file on the server', async () => {
    const { folder, shell, expectRows } = await createMirror();
    const file = folder.write(
      'table.csv',
      ['account,owner,balance', ...STEADY, 'A,"a\n\\.\nb",1\n'].join('\n'),
    );
    // The server may run as another user.
    for (const path of [folder.path, file]) chmodSync(path, 0o755);
    folder.write('load.sh', example(`${name}.sh`).replace('\\copy', 'COPY').replace('pstdin', `'${file}'`));
    shell('sh load.sh table.csv 0 null 0');
    expectRows(['A|a\n\\.\nb|1.00|-|false']);
  });

  it.runIf(programs)('exports JSON that keeps its backslashes, as the guide advises', async () => {
    const { folder, shell, sql } = await createMirror();
    sql(`CREATE TABLE t AS SELECT 'A' AS account, 'a\\b\n"c"' AS owner, 1 AS balance;`);
    folder.write('schema.json', SCHEMA);
    folder.write('a.jsonl', shell(/`(psql -At .*?)`/.exec(textOf('docs/guides/data-sources.md'))![1]!));
    await concordat(folder.path, 'reconcile', '--schema', 'schema.json', 'a.jsonl');
    expect(folder.text('out/reconciled.csv')).toContain('A,"a\\b\n""c""",1.00');
  });
});
