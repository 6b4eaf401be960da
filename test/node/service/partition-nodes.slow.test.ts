// Checks that no row falls between the partitions of one bank.
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { PartitionedConsortium } from '../../cli/commands/partitioned-consortium.js';
import { blocksOf, textOf } from '../../package/documents.js';
import { concurrently } from '../../runner/bundled-cli.js';
import { PASSWORD, POSTGRES_BIN, startPostgres } from '../../sources/postgres-server.js';

const schemaOf = (type: string) => ({
  absence: 'abstain',
  key: ['id'],
  fields: { id: { type }, balance: { type: 'integer' } },
});

/** Sets up a consortium of one bank, which is named after the table of the guide. */
async function bankOf(keyType: string, bounds: readonly string[], suffix: string) {
  const bank = new PartitionedConsortium(['accounts'], { profile: 'shared', partitions: bounds, delta: 100 });
  onTestFinished(() => bank.remove());
  await bank.setUp(schemaOf(keyType), suffix);
  /** Returns the complaint of `node check` about a partition, or null. */
  async function problemOf(partition: number): Promise<string | null> {
    const { code, stdout, stderr } = await bank.run(
      `node check --config ${bank.configOf('accounts', partition)}`,
    );
    return code === 0 ? null : (stdout + stderr).replace(/\s+/g, ' ');
  }
  return { bank, problemOf };
}

describe('the rows of a partitioned bank', { timeout: 120_000 }, () => {
  it('get no remark on UTF-8 if the key is a number', async () => {
    const { bank, problemOf } = await bankOf('integer', ['100'], '-{partition}.csv');
    bank.write('accounts-0.csv', 'id,balance\n100,1\n');
    const problem = await problemOf(0);
    expect(problem).toMatch(/line 2 belongs to partition 1.* by the bounds/);
    expect(problem).not.toContain('UTF-8');
  });

  it('are refused if the dialects that a change of schema has stored differ', async () => {
    const { bank, problemOf } = await bankOf('string', ['M'], '.csv');
    bank.write('accounts.csv', 'id,balance\na1,1\nB1,2\nX1,3\n');
    await bank.sealAll(0);
    bank.alter('schema.json', { version: 2 });
    const change = `node change --schema schema.json --config ${bank.configOf('accounts', 0)}`;
    const changing = concurrently(bank.path, ...change.split(' '));
    const successors = (partition: number) => `accounts/partitions/${partition}/successors`;
    await vi.waitUntil(() => existsSync(bank.at(`${successors(0)}/after-0.manifest.json`)), 120_000);
    await bank.takeCut();
    await bank.seal(0, 1);
    // Only one partition has switched, which is no difference.
    expect([await problemOf(0), await problemOf(1)]).toEqual([null, null]);
    await bank.seal(1, 1);
    await changing;

    function store(partition: number, dialect: object): void {
      const name = readdirSync(bank.at(successors(partition))).find((each) => each.endsWith('.dialect.json'));
      bank.write(`${successors(partition)}/${name}`, dialect);
    }
    // Partition 1 now leaves A1 to partition 0, which leaves a1 to partition 1.
    const upper = { normalise: { id: ['upper'] } };
    store(1, upper);
    for (const partition of [0, 1]) expect(await problemOf(partition)).toContain('the same dialect');

    // The stored dialects have replaced those in node.json, which may therefore differ.
    store(0, upper);
    bank.alter(bank.configOf('accounts', 1), { data: { source: bank.at('accounts.csv'), dialect: upper } });
    expect([await problemOf(0), await problemOf(1)]).toEqual([null, null]);
  });

  it.runIf(POSTGRES_BIN)(
    'are each exported once, to the right partition, by the SQL of the guide',
    async () => {
      const blocks = blocksOf(textOf('docs/guides/partitions.md'));
      const bounds: string[] = JSON.parse(
        blocks.find(({ language }) => language === 'json')!.code,
      ).partitions;
      const { bank, problemOf } = await bankOf('string', bounds, '-{epoch}-{partition}.csv');
      const server = await startPostgres();
      onTestFinished(() => server.stop());
      /** Runs the script, and returns the keys of all its files. */
      function exportKeys(): string[] {
        execFileSync(join(POSTGRES_BIN!, 'psql'), ['-v', 'ON_ERROR_STOP=1', server.url], {
          cwd: bank.path,
          env: { ...process.env, PGPASSWORD: PASSWORD },
          input: blocks.find(({ title }) => title === 'ranges')!.code,
        });
        const rows = bank.indexes.flatMap((i) => bank.text(`accounts-0-${i}.csv`).split('\n').slice(1, -1));
        return rows.map((row) => row.split(',')[0]!).sort();
      }

      // This collation puts a before G, whereas bytes put it after P.
      await server.client.query('CREATE TABLE accounts (id text COLLATE "und-x-icu", balance integer)');
      const atBounds = bounds.flatMap((bound) => [bound, `${bound}a`, bound.toLowerCase()]);
      const keys = [...atBounds, '1', 'a', 'Fz', 'h', 'Oz', 'Z', 'É'];
      await server.client.query('INSERT INTO accounts SELECT unnest($1::text[]), 1', [keys]);
      expect(exportKeys()).toEqual(keys.toSorted());
      for (const partition of bank.indexes) expect(await problemOf(partition)).toBeNull();

      await server.client.query('INSERT INTO accounts VALUES (NULL, 1)');
      expect(exportKeys()).toEqual(['', ...keys.toSorted()]);
      expect(await problemOf(0)).toMatch(/accounts-0-0\.csv.*\bid\b/);
    },
  );
});
