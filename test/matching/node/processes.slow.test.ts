import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, renameSync, utimesSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { pino } from 'pino';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import * as logger from '../../../src/cli/node-logger.js';
import { run } from '../../../src/cli/program.js';
import { parseCsv } from '../../../src/sources/dialects/csv-parser.js';
import { freeAddresses, PASSWORD, until } from '../../node/service/world.js';
import { blocksOf, textOf } from '../../package/documents.js';
import { BUNDLED_CLI } from '../../runner/bundled-cli.js';
import { MatchingWorld } from './world.js';

const GUIDE = textOf('docs/guides/run-matching.md');
const BANKS = ['north', 'south', 'east', 'west'];
const home = process.cwd();
const children = new Map<string, ChildProcess>();
let world: MatchingWorld;
let umask: number;

beforeEach(() => {
  world = new MatchingWorld();
  umask = process.umask(0o022);
  process.chdir(world.path);
  vi.stubEnv('CONCORDAT_PASSWORD', PASSWORD);
  for (const stream of [process.stdout, process.stderr])
    vi.spyOn(stream, 'write').mockImplementation((text) => world.lines.push({ text }) > 0);
  vi.spyOn(logger, 'openLogger').mockReturnValue(pino({}, process.stdout));
});

afterEach(async () => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  for (const bank of children.keys()) await kill(bank);
  process.chdir(home);
  process.umask(umask);
  world.remove();
});

/** Runs command lines at the same time, and returns their exit codes. */
const type = (lines: readonly string[], ...extra: string[]) =>
  Promise.all(lines.map((line) => run([...line.replace(/^npx concordat /, '').split(' '), ...extra])));

async function start(banks: readonly string[]): Promise<void> {
  const from = world.lines.length;
  for (const bank of banks) {
    const command = [BUNDLED_CLI, 'node', '--config', `${bank}/node.json`];
    const child = spawn(process.execPath, command, { stdio: ['ignore', 'pipe', 'inherit'] });
    createInterface(child.stdout).on('line', (line) => world.lines.push(JSON.parse(line)));
    children.set(bank, child);
  }
  await world.said(banks, 'in service', from);
}

async function kill(bank: string): Promise<void> {
  const child = children.get(bank)!;
  if (child.kill('SIGKILL')) await once(child, 'close');
}

/** Returns the bank's own ids in a table of a period, sorted. */
function idsIn(bank: string, period: number, file: string): string[] {
  const [head, ...rows] = [...parseCsv(world.text(`${bank}/results/00000${period}/${file}`))];
  return rows.flatMap(({ cells }) => cells[head!.cells.indexOf('our_id')] || []).sort();
}

it('the guide leads two banks to a period whose result verifies', async () => {
  const addresses = await freeAddresses(3);
  const blocks = blocksOf(GUIDE.replaceAll(/127\.0\.0\.1:740(\d)/g, (_, i) => addresses[i]!));
  for (const { title, code } of blocks) if (title) world.write(title, code);
  const [init, nodes, verify] = blocks
    .filter(({ language }) => language === 'sh')
    .map(({ code }) => code.trim().split('\n'));
  expect(await type(init!, '--kdf-cost', '10')).toEqual([0, 0]);
  expect(await type(['node check --config north/node.json'])).toEqual([0]);
  expect(await type(nodes!)).toEqual([0, 0]);
  expect(await type(verify!)).toEqual([0, 0]);
  expect([idsIn('north', 1, 'matched.csv'), idsIn('north', 1, 'breaks.csv')]).toEqual([['n1'], ['n2']]);

  // A single run fails on an export that is cut short, and the next takes it in once it is confirmed.
  world.write('north.csv', 'id,bank,ref,amount\n');
  world.alter('north/node.json', { epochs: {} });
  expect(await type(nodes!.slice(0, 1))).toEqual([1]);
  process.exitCode = 0;
  const [confirm] = /node confirm \w+/.exec(JSON.stringify(world.lines))!;
  expect(await type([`${confirm} --config north/node.json`])).toEqual([0]);
  expect(await type(nodes!)).toEqual([0, 0]);
  expect(idsIn('south', 2, 'breaks.csv')).toEqual(['s1']);
});

it('four nodes match each row once over three periods, although one is killed in mid-period', async () => {
  const addresses = await freeAddresses(8);
  const http = (bank: string) => addresses[4 + BANKS.indexOf(bank)]!;
  const call = (bank: string, path: string, method = 'GET') =>
    fetch(`http://${http(bank)}${path}`, {
      method,
      headers: { authorization: `Bearer ${world.text(`${bank}/token`).trim()}` },
    });
  const request = async (): Promise<void> => {
    for (const bank of BANKS) expect((await call(bank, '/epochs', 'POST')).status).toBe(202);
  };
  const others = (bank: string) => BANKS.filter((other) => other !== bank);
  // Each pair has one payment a period. West books its side of each a period late, and exports only new rows.
  const deliver = (bank: string, period: number): void => {
    const [from, to] = bank === 'west' ? [Math.max(1, period - 1), period - 1] : [1, period];
    const rows = [1, 2, 3]
      .filter((day) => day >= from && day <= to)
      .flatMap((day) =>
        others(bank).map((other) => `${other}-${day},${other},ref-${day},${bank < other ? -day : day}\n`),
      );
    renameSync(world.write('next.csv', `id,bank,ref,amount\n${rows.join('')}`), `${bank}.csv`);
  };
  world.write('schema.json', blocksOf(GUIDE).find(({ title }) => title === 'schema.json')!.code);
  const banks = Object.fromEntries(BANKS.map((bank, i) => [bank, addresses[i]]));
  world.write('consortium.json', { schema: 'schema.json', banks, epochs: { gatherMs: 120_000 } });
  for (const bank of BANKS) deliver(bank, 1);
  const init = BANKS.map(
    (bank) =>
      `node init consortium.json --bank ${bank} --data ${bank}.csv --export ${bank === 'west' ? 'additions' : 'full'} --http ${http(bank)}`,
  );
  expect(await type(init, '--kdf-cost', '10')).toEqual([0, 0, 0, 0]);
  world.alter('east/node.json', { data: { source: '../east.csv', export: 'full', maxAgeSeconds: 3600 } });
  const ended = (period: number) => Promise.all(BANKS.map((bank) => world.summary(bank, period)));

  await start(BANKS);
  await request();
  await ended(1);

  // East's export is stale, which holds period 2 open while west signs with the two other banks.
  for (const bank of others('east')) deliver(bank, 2);
  utimesSync('east.csv', 0, 0);
  await request();
  await until(
    async () =>
      (await (await call('west', '/metrics')).text()).match(/^concordat_pair_period\S+ 2$/gm)?.length === 2,
  );
  await kill('west');
  // The rows that west has offered are in its store, so it does not read this export in period 2.
  deliver('west', 3);
  await start(['west']);
  deliver('east', 2);
  await ended(2);

  for (const bank of BANKS) deliver(bank, 3);
  await request();
  await ended(3);

  for (const period of [1, 2, 3]) {
    for (const { bank, confirmed, unconfirmed } of await ended(period)) {
      expect([confirmed.toSorted(), unconfirmed]).toEqual([others(bank).sort(), []]);
      const isLate = (other: string) => bank === 'west' || other === 'west';
      const matched = others(bank).flatMap((other) =>
        isLate(other) && period === 1 ? [] : `${other}-${period - Number(isLate(other))}`,
      );
      expect(idsIn(bank, period, 'matched.csv')).toEqual(matched.sort());
      expect(idsIn(bank, period, 'breaks.csv')).toEqual(bank === 'west' ? [] : [`west-${period}`]);
    }
    const results = [
      `north/results/00000${period}/pair-west-${period}.json`,
      `west/results/00000${period}/pair-north-${period}.json`,
    ];
    expect(world.text(results[0]!)).toBe(world.text(results[1]!));
    expect(await type([`verify --manifest north/manifest.json ${results[1]}`])).toEqual([0]);
  }
  expect(readdirSync('west/results')).toEqual(['000001', '000002', '000003']);
  expect(world.lines.filter(({ bank, msg }) => bank === 'west' && msg === 'export read')).toHaveLength(3);

  const metrics = await (await call('north', '/metrics')).text();
  expect(metrics).toContain('concordat_last_period_pairs{state="confirmed"} 3\n');
  expect(metrics).toContain('concordat_open_rows 1\n');
  const { markup } = (await (await call('north', '/view')).json()) as { markup: string };
  expect(markup).toContain('value="/epochs/3/matched.csv"');
  expect(markup).not.toContain('unreadable');
  expect(await (await call('north', '/epochs/3/matched.csv')).text()).toBe(
    world.text('north/results/000003/matched.csv'),
  );
  expect((await call('north', '/epochs/3/rows.jsonl')).status).toBe(404);
  expect(JSON.stringify(world.lines)).not.toContain('ref-');
});
