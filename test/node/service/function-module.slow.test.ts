// The reconcile function of `concordat node`, which a module exports, among four real processes.

import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { loadSqlite } from '../../../src/host/storage/sqlite.js';
import { inspectNode } from '../../../src/node/jobs/inspect.js';
import { formatProblem } from '../../../src/node/service/config.js';
import { verifySeal } from '../../../src/verify.js';
import { build } from '../../cli/built.js';
import { expectMode } from '../../platform.js';
import { NodeProcesses } from './node-processes.js';
import { BANKS, founded, KEYS, until } from './world.js';

const schema = parseSchema({
  name: 'prices',
  version: 1,
  absence: 'vote',
  key: ['k'],
  fields: { k: { type: 'integer' }, price: { type: 'integer' } },
});
const COMPLETE = BANKS.map(() => 'complete');

let world: NodeProcesses;
beforeEach(async () => {
  await build();
  world = new NodeProcesses();
});
afterEach(async ({ task }) => {
  await world.kill();
  const logged = world.lines.map((line) => JSON.stringify(line)).join('\n');
  world.remove();
  if (task.result?.state === 'fail') console.log(logged);
  expect(logged).not.toMatch(/confidential|"evidence"|INTERNAL/);
});

/** Gives the banks a manifest with the function `model`, one row on which all agree, and one on which none do. */
async function configure(timeLimitMs: number, run: string): Promise<void> {
  await world.configure({ epochs: { gatherMs: 60_000 } });
  const manifest = founded(KEYS, schema, 1000, { name: 'model', version: 1, timeLimitMs });
  for (const [i, bank] of BANKS.entries()) {
    world.alter(`${bank}/node.json`, { replication: undefined });
    world.write(`${bank}/manifest.json`, manifestDocument(manifest));
    world.write(`${bank}/data.csv`, `k,price\n1,1000\n2,${10 * (i + 1)}\n`);
    writeModule(bank, run);
  }
}

function writeModule(bank: string, run: string, version = 1): void {
  const text = `import fs from 'node:fs';
    import { createRequire } from 'node:module';
    export default { name: 'model', version: ${version}, async run(input) {
      fs.appendFileSync(new URL('calls', import.meta.url), process.pid + '\\n');
      ${run}
    } };`;
  world.write(`${bank}/reconcile-function.mjs`, text);
}

const callsAt = (bank: string): number[] =>
  readdirSync(world.at(bank)).includes('calls')
    ? world.text(`${bank}/calls`).trim().split('\n').map(Number)
    : [];

/** A process that nobody has waited for stays in the table, so its state is read. */
function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return process.platform !== 'linux' || !/^State:\s+Z/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'));
  } catch {
    return false;
  }
}

const linesOf = (bank: string, msg: string) =>
  world.lines.filter((line) => line.bank === bank && line.msg === msg);
const MEDIAN =
  'return input.disputes.map(({ key, sorted }) => ({ row: { ...key, price: sorted.price[1] } }));';

it('certifies a function that takes 30 s and queries a database, although a node is killed during the call', {
  tags: 'long',
}, async () => {
  const sqlite = createRequire(import.meta.url).resolve('@photostructure/sqlite');
  await configure(
    120_000,
    `await new Promise((resolve) => setTimeout(resolve, 30_000));
    const { DatabaseSync } = createRequire(import.meta.url)(${JSON.stringify(sqlite)});
    const { factor } = new DatabaseSync(${JSON.stringify(world.at('rates.sqlite'))}, { readOnly: true }).prepare('select factor from rates').get();
    const [{ price: floor }] = input.agreed;
    return input.disputes.map(({ key, sorted }) => ({ row: { ...key, price: floor + BigInt(factor) * sorted.price[1] } }));`,
  );
  const database = new (loadSqlite().DatabaseSync)(world.at('rates.sqlite'), { readOnly: false });
  database.exec('create table rates (factor integer); insert into rates values (3)');
  database.close();

  await world.spawn(BANKS, '--log', 'new', '--until', '0');
  await until(() => BANKS.every((bank) => callsAt(bank).length === 1));
  await sleep(5000);
  await world.kill(['d']);
  await until(() => !isRunning(callsAt('d')[0]!));
  await world.spawn(['d'], '--until', '0');

  expect(await world.sealed(BANKS, 0)).toEqual(COMPLETE);
  for (const bank of BANKS) {
    expect(world.table(bank, 0)).toBe('k,price\n1,1000\n2,1060\n');
    expect(callsAt(bank)).toHaveLength(1);
  }
  const verified = await verifySeal(world.json('d/manifest.json'), world.json('d/results/000000/seal.json'));
  expect(verified).toMatchObject({
    resolution: { isCertified: true },
    totals: { disputed: 1, unresolved: 0 },
  });
  expect(linesOf('d', 'reconcile function failed')).toMatchObject([
    { reason: 'it was interrupted by a restart' },
  ]);
});

it('seals the next epoch whatever the function does in its process, and tells every operator why', async () => {
  await configure(8000, '');
  writeModule('a', `if (input.epoch === 0) for (;;); ${MEDIAN}`);
  writeModule('b', `if (input.epoch === 0) process.exit(3); ${MEDIAN}`);
  writeModule(
    'c',
    `if (input.epoch === 0) throw new Error('confidential ' + process.env.CONCORDAT_PASSWORD); ${MEDIAN}`,
  );
  writeModule('d', `if (input.epoch === 1) return [{ row: { k: 1, price: 0 } }]; ${MEDIAN}`);
  process.env.CONCORDAT_PASSWORD = 'of the keystore';
  await world
    .spawn(BANKS, '--log', 'new', '--until', '1')
    .finally(() => delete process.env.CONCORDAT_PASSWORD);

  expect(await world.sealed(BANKS, 0)).toEqual(COMPLETE);
  expect(await world.sealed(BANKS, 1)).toEqual(COMPLETE);
  for (const bank of BANKS) {
    expect(world.table(bank, 0)).toBe('k,price,#unresolved\n1,1000,\n2,,price\n');
    expect(world.table(bank, 1)).toBe('k,price\n1,1000\n2,20\n');
    expect(world.text(`${bank}/results/000001/changes.csv`)).toBe('#change,k,price\nchanged,2,20\n');
    expect(linesOf(bank, 'disputed keys unresolved')).toMatchObject([
      {
        epoch: 0,
        reason: expect.stringMatching(
          /at a it exceeded its time limit; at b, c it threw an error; at d it returned/,
        ),
      },
    ]);
  }
  expect(world.report('a', 0, 'report.html')).toContain('Find out why no output of the reconcile function');
  const certified = world.report('a', 1, 'report.html');
  expect(certified).toContain('model@1, whose output');
  expect(certified).toContain(
    `result root</td><td><code>${world.json('a/results/000001/seal.json').resultRoot}`,
  );
  expect(isRunning(callsAt('a')[0]!)).toBe(false);
  expect(world.text('b/state/function-errors.txt')).toContain('its process ended with 3');
  expect(world.text('c/state/function-errors.txt')).toContain('confidential undefined');
  expectMode(world.at('c/state/function-errors.txt'), 0, 0o077);
});

it('refuses to start without the function that the manifest names', async () => {
  await configure(8000, MEDIAN);
  const problemsOf = async (bank: string) =>
    (await inspectNode(world.at(`${bank}/node.json`), { log: 'init' })).problems.map(formatProblem).join();
  world.alter('a/node.json', { reconcileFunction: 'missing.mjs' });
  writeModule('b', MEDIAN, 2);
  world.write('c/reconcile-function.mjs', 'export default (');

  expect(await problemsOf('a')).toMatch(
    /reconcileFunction: .*missing.mjs.*the manifest names the function model@1/,
  );
  expect(await problemsOf('b')).toMatch(/has model@2, but the manifest names model@1/);
  expect(await problemsOf('c')).toMatch(/reconcile-function.mjs.*Unexpected end of input/);
  expect(await problemsOf('d')).toBe('');
});
