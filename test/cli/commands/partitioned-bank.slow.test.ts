// Runs each command that takes a node.json on a table of two partitions, and follows the guides' sections on partitions.
import { execFileSync } from 'node:child_process';
import { chmodSync, copyFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { freeAddresses, World } from '../../node/service/world.js';
import { blocksOf, textOf } from '../../package/documents.js';
import { concurrently } from '../../runner/bundled-cli.js';
import { build, concordat, ROOT, refusal } from '../built.js';
import { addFingerprints } from '../fingerprints.js';

const BANKS = ['north', 'south'];
const SECOND = { index: 1, count: 2, bounds: ['2'] };
const NOTE = 'This covers only partition 1. The table has partitions 0 to 1.';

let world: World;
let lastOutputs: string[];
const run = (line: string) => concordat(world.path, ...line.split(' '));
const configOf = (bank: string, partition: number) => `${bank}/partitions/${partition}/node.json`;
const atSecond = (line: string) => run(`${line} --config ${configOf('north', 1)}`);

/** Runs the shell block of a guide that has this title. */
function follow(guide: string, title: string, cwd = world.path): string {
  const { code } = blocksOf(textOf(guide)).find((each) => each.title === title)!;
  const script = code.replaceAll(
    /npx (--no )?concordat/g,
    `"${process.execPath}" "${join(ROOT, 'dist/cli/main.js')}"`,
  );
  const env = { ...process.env, BANK: 'north', EPOCH: '0' };
  return execFileSync('sh', ['-c', script], { cwd, env, encoding: 'utf8' });
}

beforeAll(async () => {
  build();
  world = new World();
  const fields = { id: { type: 'integer' }, amount: { type: 'integer' } };
  world.write('schema.json', { name: 'payments', version: 1, absence: 'vote', key: ['id'], fields });
  world.write('consortium.json', {
    schema: 'schema.json',
    profile: 'shared',
    banks: { north: 'north:7400', south: 'south:7400' },
    partitions: SECOND.bounds,
    epochs: { gatherMs: 120_000 },
  });
  world.write('north.csv', 'id,amount\n1,5\n2,9000\n');
  world.write('south.csv', 'id,amount\n1,5\n2,7\n');
  chmodSync(world.write('password', 'correct horse battery'), 0o600);
  const start = (line: string) => concurrently(world.path, ...line.split(' '));
  await addFingerprints(world.at('consortium.json'), 'correct horse battery');
  const init = 'node init consortium.json --password-file password --kdf-cost 10';
  await Promise.all(BANKS.map((bank) => start(`${init} --bank ${bank} --data ${bank}.csv`)));
  for (const partition of [0, 1]) {
    const [north, south] = await freeAddresses(2);
    const peers: Record<string, string | undefined> = { north, south };
    for (const bank of BANKS) world.alter(configOf(bank, partition), { listen: peers[bank], peers });
    const nodes = BANKS.map((bank) => start(`node --until 0 --json --config ${configOf(bank, partition)}`));
    lastOutputs = (await Promise.all(nodes)).map(({ stdout }) => stdout);
  }
}, 240_000);
afterAll(() => world.remove());

it('each command on one partition says which, as text and as JSON', async () => {
  expect(JSON.parse(lastOutputs[0]!)).toMatchObject({ done: true, partition: SECOND });
  const key = (await run('breaks person nora.pem')).stdout.trim();
  world.write('people.json', [{ name: 'nora', key, may: [] }]);
  const [{ id }] = JSON.parse((await atSecond('breaks list --json')).stdout).breaks;
  for (const line of [
    'breaks policy people.json',
    'breaks list',
    `breaks show ${id}`,
    `breaks assign ${id} --to nora --key nora.pem`,
    'breaks export all.csv',
    'breaks verify',
    'export',
    'node check',
    'node recover',
  ]) {
    expect((await atSecond(line)).stdout.replace(/\s+/g, ' '), line).toContain(NOTE);
    expect(JSON.parse((await atSecond(`${line} --json`)).stdout).partition, line).toEqual(SECOND);
  }
  expect(world.text('all.csv')).toMatch(/,partition\r?\n.*,1\r?\n$/);
  expect(world.text('out/report.html')).toContain('<h1>payments, partition 1</h1>');
  expect((await run(`breaks show ${id} --config ${configOf('north', 0)}`)).stderr).toContain(
    'in partition 0: use the partition that lists it',
  );
});

it('the status page of a partition says which it shows', async () => {
  await world.start(['north/partitions/1']);
  expect(await world.pageOf('north/partitions/1').finally(() => world.halt())).toContain(NOTE);
});

it.each(['breaks list', 'node check'])(
  '%s in the folder of a partitioned bank names the files to give',
  async (line) => {
    const refused = await concordat(world.at('north'), ...line.split(' '));
    expect(refusal(refused, 2)).toContain(`Give --config ${join('partitions', 'N', 'node.json')}`);
  },
);

it('the guide to breaks lists those of every partition', () => {
  expect(follow('docs/guides/breaks.md', 'partitions')).toMatch(
    / 0 listed.*partition 0\..* 1 listed.*partition 1\./s,
  );
});

it('the guide to a missed epoch finds a wrong amount in the table of another bank', async () => {
  await run(`export --epoch 0 --config ${configOf('south', 0)} --out sent`);
  const home = 'north/partitions/0';
  for (const file of ['sent/seal.json', 'sent/tree.bin', 'sent/reconciled.csv', 'schema.json'])
    copyFileSync(world.at(file), world.at(`${home}/${basename(file)}`));
  world.write(`${home}/export.csv`, 'id,amount\n1,9000\n');
  expect(follow('docs/guides/breaks.md', 'missed', world.at(home))).toMatch(
    /is the sealed result.*amount +9000 +5/s,
  );
});

it('the guide to loading results gives the loader the rows, the epoch and the index of every partition', () => {
  const whole = blocksOf(textOf('docs/guides/database.md')).find(({ title }) => title === 'whole')!;
  world.write('whole.sh', whole.code);
  world.write('load.sh', 'echo "loaded $(tail -n +2 "$1") $2 $3 $4"');
  expect(follow('docs/guides/database.md', 'partitions').match(/^loaded.*/gm)).toEqual([
    'loaded 1,5 0 null 0',
    'loaded 2,,amount 0 null 1',
  ]);
});
