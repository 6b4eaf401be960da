import { copyFileSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { openBank } from '../../../src/node/index.js';
import { successorDialect } from '../../../src/node/service/node-dialect.js';
import { concordat, ROOT } from '../../cli/built.js';
import { Folder } from '../../cli/folder.js';
import { reservePort } from '../../ports.js';
import { ServedCluster } from '../bank/served-cluster.js';
import { TableCluster } from '../bank/table-cluster.js';

const SAMPLES = join(ROOT, 'examples/exports');
const sample = (name: string) => JSON.parse(readFileSync(join(SAMPLES, name), 'utf8'));
const INIT = 'node init terms.json --bank a --kdf-cost 10 --password-file password';

let folder: Folder;
beforeEach(async () => {
  folder = new Folder();
  const banks = { a: `127.0.0.1:${await reservePort()}` };
  folder.write('terms.json', {
    schema: 'schema.json',
    profile: 'shared',
    statistics: 'none',
    delta: 1000,
    banks,
  });
  writeFileSync(folder.at('password'), 'only for this test', { mode: 0o600 });
});
afterEach(() => folder.remove());

/** Runs a command, checks its exit code, and returns all that it prints, on one line. */
async function run(command: string, code = 0): Promise<string> {
  const result = await concordat(folder.path, ...command.split(' '));
  expect(result.code, result.stderr).toBe(code);
  return `${result.stdout} ${result.stderr}`.replace(/\s+/g, ' ');
}

async function sealedTable(node: string, epoch: number): Promise<string> {
  const bank = await openBank({ config: folder.at(`${node}/node.json`) });
  try {
    await bank.requestEpoch();
    for await (const result of bank.results()) if (result.epoch === epoch) break;
  } finally {
    await bank.close();
  }
  await run(`export --config ${node}/node.json --epoch ${epoch} --out sealed`);
  return folder.text('sealed/reconciled.csv');
}

it.each(readdirSync(SAMPLES).filter((name) => name.endsWith('.csv')))(
  '%s has the rows of its dry run on a node, and after a restore',
  async (name) => {
    const dialects = { 'day-0': sample(name.replace('.csv', '.dialect.json')) };
    folder.write('schema.json', { ...sample('schema.json'), dialects });
    for (const epoch of [0, 1]) copyFileSync(join(SAMPLES, name), folder.at(`day-${epoch}.csv`));
    await run('reconcile --schema schema.json --statistics none --fail-on none day-0.csv');
    const table = folder.text('out/reconciled.csv');
    expect(table).toContain('R-1001,2024-12-30,1234.50');
    await run(`${INIT} --data day-{epoch}.csv`);
    rmSync(folder.at('schema.json'));
    expect(await sealedTable('a', 0)).toBe(table);
    await run('node backup a.tgz --config a/node.json');
    await run('node restore a.tgz --out restored');
    // A single bank has no peers that could make up for its log.
    rmSync(folder.at('restored/state'), { recursive: true });
    renameSync(folder.at('a/state'), folder.at('restored/state'));
    expect(await sealedTable('restored', 1)).toBe(table);
  },
);

const CENTS = { impliedDecimals: { balance: 2 } };
const fields = {
  id: { type: 'string', sensitive: true },
  balance: { type: 'decimal', scale: 2 },
  fee: { type: 'integer', optional: true },
};
const SCHEMA = { name: 'accounts', version: 1, absence: 'vote', key: ['id'], fields };
const CHECK = 'node check --config a/node.json';

describe('a node whose export has cents', () => {
  beforeEach(() => {
    folder.write('schema.json', SCHEMA);
    folder.write('cents.json', CENTS);
    for (const epoch of [0, 1]) folder.write(`day-${epoch}.csv`, 'id,balance,fee,memo\nsecret,1250,,3\n');
  });

  it('shows its dialect, its notices and its first rows, without sensitive values', async () => {
    expect(await run(`${INIT} --data day-0.csv --dialect cents.json`)).toContain('from cents.json');
    const said = await run(CHECK);
    expect(said).toContain('{"id":"***","balance":"12.50","fee":""}');
    expect(said).toContain('ignored column "memo"');
  });

  it('cannot read an export that has renamed the column of an optional field', async () => {
    await run(`${INIT} --data day-0.csv --dialect cents.json`);
    folder.write('day-0.csv', 'id,balance,charge\nsecret,1250,3\n');
    expect(await run(CHECK, 2)).toMatch(/unused columns \("charge"\).*"constants": \{ "fee": "" \}/);
  });

  it('is told by its check that one day needs a schedule, and that the schedule never selects Friday', async () => {
    folder.write('schema.json', {
      ...SCHEMA,
      asOf: 'booked',
      fields: { ...fields, booked: { type: 'date' } },
    });
    folder.write('day-0.csv', 'id,balance,fee,booked\nsecret,1250,,2030-01-04\n');
    await run(`${INIT} --data day-0.csv`);
    const data = { source: folder.at('day-0.csv'), asOf: 1, where: ['booked = {asOf}'] };
    folder.alter('a/node.json', { data });
    expect(await run(CHECK, 2)).toMatch(/epochs\.cron.*missed day from a weekend/);
    for (const other of [{ asOf: '2030-01-04' }, { where: ['booked <= {asOf}'] }]) {
      folder.alter('a/node.json', { data: { ...data, ...other } });
      await run(CHECK);
    }
    folder.alter('a/node.json', { data, epochs: { cron: '30 18 * * 1-5' } });
    expect(await run(CHECK)).toContain('never selects the rows of Friday');
    folder.alter('a/node.json', { epochs: { cron: '30 18 * * 2-6' } });
    expect(await run(CHECK)).not.toContain('never selects');
  });

  it('takes the dialect of the latest numbered export', async () => {
    folder.write('day-9.dialect.json', {});
    folder.write('day-57.dialect.json', CENTS);
    expect(await run(`${INIT} --data day-{epoch}.csv`)).toContain('from day-57.dialect.json');
  });

  it('is not set up while its dialect is in doubt', async () => {
    expect(await run(`${INIT} --dialect cents.json`, 2)).toContain('--dialect needs --data');
    folder.alter('schema.json', { dialects: { b: CENTS } });
    expect(await run(`${INIT} --data day-0.csv`, 2)).toContain('has no entry for a');
    folder.write('day-0.dialect.json', {});
    expect(await run(`${INIT} --data day-0.csv --dialect cents.json`, 2)).toContain('--dialect differs');
  });

  it.each(['0', '{epoch}'])('neither reads nor backs up if day-%s.dialect.json differs', async (name) => {
    await run(`${INIT} --data day-{epoch}.csv --dialect cents.json`);
    folder.write(`day-${name}.dialect.json`, { delimiter: ',', ...CENTS });
    await run(CHECK);
    folder.write(`day-${name}.dialect.json`, {});
    for (const command of [CHECK, 'node backup a.tgz --config a/node.json'])
      expect(await run(command, 2)).toContain('it differs from the dialect in node.json');
  });

  it('names the step for a stored dialect that ignores all details', async () => {
    await run(`${INIT} --data day-{epoch}.csv --dialect cents.json`);
    const source = folder.at('day-{epoch}.csv');
    folder.alter('a/node.json', { data: { source, dialect: { ...CENTS, ignoreDetails: ['*'] } } });
    expect(await run(CHECK, 2)).toMatch(/data\.dialect.*ignoreDetails.*Remove "\*"/);
  });

  it('uses a dialect file without the setting, misses it in a later epoch, and backs it up', async () => {
    await run(`${INIT} --data day-{epoch}.csv`);
    folder.alter('a/node.json', { data: { source: folder.at('day-{epoch}.csv') } });
    folder.write('day-0.dialect.json', CENTS);
    expect(await run(CHECK)).toContain('move its contents into node.json');
    expect(await sealedTable('a', 0)).toContain('12.50');
    expect(await run(CHECK, 2)).toContain('that of epoch 1 has none');
    await run('node backup a.tgz --config a/node.json');
    await run('node restore a.tgz --out restored');
    expect(folder.json('restored/node.json').data).toMatchObject({ dialect: CENTS });
  });
});

it('a dialect that comes with a successor applies although the schema stays, and outlasts the next change', async () => {
  const cluster = new TableCluster({ banks: 'ab' });
  const recordsOfNextEpoch = async () =>
    cluster.about('a', await cluster.sealRows(['1,x\n2,x', '1,x\n2,x'])).records;
  expect(await recordsOfNextEpoch()).toBe(2);

  const next = cluster.prepareSuccessor({});
  for (const node of cluster.nodes.values()) {
    node.write(successorDialect('successors', next.manifest.consortiumId), { where: ['k != 2'] });
    node.consentTo(next);
  }
  await cluster.switched('ab', 1);
  expect(await recordsOfNextEpoch()).toBe(1);

  await cluster.change('ab', {});
  expect(await recordsOfNextEpoch()).toBe(1);
});

it('a node logs and shows a notice when it is new, without the cell', async () => {
  const cluster = new ServedCluster({ banks: 'a', config: { minRows: 0 } });
  await cluster.start('a');
  // These rows let the node compare an export with the previous one, instead of reading it whole.
  const unchanged = Array.from({ length: 200 }, (_, i) => `${i + 2},x\n`).join('');
  const exports = [
    ...['', '1,NULL\n', '0,x\n1,NULL\n'].map((rows) => `k,v\n${rows}${unchanged}`),
    'k,v,w\n0,x,\n1,NULL,\n',
  ];
  const counts: number[] = [];
  for (const [epoch, text] of exports.entries()) {
    cluster.node('a').write('data.csv', text);
    await cluster.node('a').handle!.requestEpoch();
    await cluster.until('a', () => cluster.about('a', epoch));
    counts.push(cluster.events.filter((event) => event === 'export notice').length);
    if (epoch === 1)
      expect(cluster.lastLine('a', 'export notice')!.reason).toMatch(/^column "v": "\*\*\*" in line 2/);
  }
  expect(counts).toEqual([0, 1, 1, 2]);
  expect(await cluster.page('a')).toContain('export notice: ignored column');
});
