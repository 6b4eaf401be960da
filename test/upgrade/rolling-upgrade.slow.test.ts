// Follows docs/guides/upgrade.md with four real nodes. The tests are the steps of one story, and run in order.

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, readdirSync, readFileSync, renameSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { fromHex } from '../../src/crypto/encoding/bytes.js';
import { epochFolder } from '../../src/node/ledger/files.js';
import { decodeBarrierStatus } from '../../src/protocol/barrier/status.js';
import { Folder } from '../cli/folder.js';
import { Api, COUNTING_MACHINE } from '../node/service/ledger-api.js';
import { Submitters } from '../node/service/node-processes.js';
import { freeAddresses, PASSWORD } from '../node/service/world.js';
import { blocksOf, textOf } from '../package/documents.js';
import { PACKAGE } from '../package/installed.js';
import { BUNDLED_CLI as RELEASED } from '../runner/bundled-cli.js';
import { buildTrialRelease, TRIAL_VERSION } from './trial-release.js';

const BANKS = ['north', 'south', 'east', 'west'];
const TOKEN = 'a-token-of-more-than-32-characters';
const HOUR_MS = 3_600_000;
const LATER = { LATER_RELEASE: '1' };
const PATIENCE_MS = 120_000;
const SCHEMA = {
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['account'],
  fields: { account: { type: 'integer' }, balance: { type: 'integer' } },
};
/** Shifts a process's wall clock by the number in a file. Epochs are hourly, so each is due exactly when the test says. */
const CLOCK = `
const { readFileSync } = require('node:fs');
const { now } = Date;
const read = () => Number(readFileSync(__dirname + '/offset', 'utf8'));
let offset = read();
setInterval(() => (offset = read()), 20).unref();
Date.now = () => now() + offset;`;

const [versionLine, startLine, raiseLine, checkLine] = blocksOf(
  // The guide raises the version to this release's, and the test to the trial release's.
  textOf('docs/guides/upgrade.md').replace('--protocol 9', '--protocol 10'),
).flatMap(({ code }) => code.trim().replaceAll('npx concordat ', '').split('\n')) as string[];

// biome-ignore lint/suspicious/noExplicitAny: the tests check the shape.
type LogLine = Record<string, any>;

interface Run {
  readonly child: ChildProcess;
  readonly lines: LogLine[];
  readonly ended: Promise<number>;
  output: string;
}

const folder = new Folder();
const runs: Run[] = [];
const nodes = new Map<string, Run>();
const apis = new Map<string, Api>();
const submitters = new Submitters(250);
/** The scheduled time of each epoch that has come. */
const scheduled: number[] = [];
const firstHour = Math.floor(Date.now() / HOUR_MS) * HOUR_MS;
let trial: string;

const until = (holds: () => unknown) => vi.waitUntil(holds, { timeout: PATIENCE_MS, interval: 20 });
const logged = (msg: string, from: Iterable<Run> = runs): LogLine[] =>
  [...from].flatMap(({ lines }) => lines.filter((line) => line.msg === msg));
const wordsOf = (line: string, bank: string): string[] => line.replaceAll('$BANK', bank).split(' ');

function start(release: string, line: string, bank = '', env = {}): Run {
  const child = spawn(process.execPath, ['-r', folder.at('clock.cjs'), release, ...wordsOf(line, bank)], {
    cwd: folder.path,
    env: { ...process.env, CONCORDAT_PASSWORD: PASSWORD, ...env },
  });
  const run: Run = { child, lines: [], output: '', ended: once(child, 'close').then(([code]) => code) };
  for (const stream of [child.stdout, child.stderr])
    createInterface(stream).on('line', (text) => {
      if (/^\{.*\}$/.test(text)) run.lines.push(JSON.parse(text));
      else run.output += `${text}\n`;
    });
  runs.push(run);
  return run;
}

/** Waits for a command's exit code, and returns its output. */
async function outputOf(run: Run, code = 0): Promise<string> {
  expect(await run.ended, run.output).toBe(code);
  return run.output;
}

async function waitForLine(run: Run, msg: string): Promise<void> {
  await until(() => logged(msg, [run]).length > 0 || run.child.exitCode !== null);
  expect(run.child.exitCode, run.output).toBeNull();
}

async function startNode(release: string, bank: string): Promise<Run> {
  const node = start(release, startLine!, bank);
  await waitForLine(node, 'in service');
  nodes.set(bank, node);
  return node;
}

async function stopNode(bank: string): Promise<void> {
  const node = nodes.get(bank)!;
  nodes.delete(bank);
  node.child.kill('SIGTERM');
  await outputOf(node);
}

function replaceText(name: string, text: string): void {
  renameSync(folder.write(`${name}.new`, text), folder.at(name));
}

const setClock = (time: number): void => replaceText('offset', String(time - Date.now()));
const resultOf = (bank: string, epoch: number): string => epochFolder(`${bank}/results`, epoch);

/** Changes a row, lets the next scheduled time come, and waits until the running nodes have written its epoch. */
async function sealNextEpoch(): Promise<LogLine> {
  const epoch = scheduled.length;
  replaceText('export.csv', `account,balance\n1,10\n2,${epoch}\n`);
  scheduled.push(firstHour + (epoch + 1) * HOUR_MS);
  setClock(scheduled[epoch]!);
  const isWritten = (node: Run) => logged('results written', [node]).some((line) => line.epoch === epoch);
  await until(() => [...nodes.values()].every(isWritten));
  return logged('epoch sealed').find((line) => line.epoch === epoch)!;
}

/** Waits until the log has executed a further operation of each running bank. */
async function awaitOperations(): Promise<void> {
  const before = [...nodes.keys()].map((bank) => [bank, submitters.countAt(bank)] as const);
  await until(() => before.every(([bank, count]) => submitters.countAt(bank) > count));
}

/** Waits until a bank is ready, and has contributed to an epoch and to the log. */
async function awaitFullService(bank: string): Promise<void> {
  await until(async () => (await apis.get(bank)!.request('/ready')).status === 200);
  // On a slow machine, the others may begin an epoch without it.
  for (let attempts = 1; !(await sealNextEpoch()).inputs.includes(bank); attempts++)
    expect(attempts).toBeLessThan(10);
  await awaitOperations();
}

async function upgrade(bank: string): Promise<void> {
  await stopNode(bank);
  const node = await startNode(trial, bank);
  expect(logged('migrating state', [node])).toMatchObject([{ from: 1 }]);
  expect(logged('listening', [node])).toMatchObject([{ protocol: 9, software: TRIAL_VERSION }]);
  await awaitFullService(bank);
}

/** Returns the name, modification time and bytes of everything in a bank's state folder. */
function snapshotOf(bank: string): string[] {
  const names = readdirSync(folder.at(`${bank}/state`), { recursive: true }) as string[];
  return ['', ...names.sort()].map((name) => {
    const path = folder.at(`${bank}/state/${name}`);
    const stats = statSync(path);
    return `${name} ${stats.mtimeMs} ${stats.isFile() ? readFileSync(path, 'base64') : ''}`;
  });
}

beforeAll(async () => {
  trial = await buildTrialRelease(join(process.env.CONCORDAT_TEST_RUN!, 'trial'));
  const addresses = await freeAddresses(2 * BANKS.length);
  folder.write('clock.cjs', CLOCK);
  setClock(firstHour + 1000);
  folder.write('schema.json', SCHEMA);
  folder.write('export.csv', 'account,balance\n');
  folder.write('machine.mjs', COUNTING_MACHINE);
  folder.write('consortium.json', {
    schema: 'schema.json',
    banks: Object.fromEntries(BANKS.map((bank, i) => [bank, addresses[i]])),
    delta: 200,
    epochs: { cron: '0 * * * *', gatherMs: 1000 },
    replication: { machine: 'machine.mjs' },
  });
  const init = 'node init consortium.json --bank $BANK --data export.csv --kdf-cost 10 --http';
  await Promise.all(
    BANKS.map(async (bank, i) => {
      const http = addresses[BANKS.length + i];
      await outputOf(start(RELEASED, `${init} ${http}`, bank));
      chmodSync(folder.write(`${bank}/token`, TOKEN), 0o600);
      folder.alter(`${bank}/node.json`, { oprfThreads: 0 });
      await startNode(RELEASED, bank);
      apis.set(bank, new Api(`http://${http}`, TOKEN));
    }),
  );
  for (const [bank, api] of apis) submitters.add(bank, api);
  await awaitFullService('north');
}, 300_000);

let hasFailed = false;
afterEach(({ task }) => {
  if (task.result?.state !== 'fail' || hasFailed) return;
  hasFailed = true;
  for (const { lines } of nodes.values())
    console.log(
      lines
        .filter(({ bank }) => bank)
        .slice(-12)
        .map((line) => JSON.stringify(line))
        .join('\n'),
    );
});

afterAll(async () => {
  submitters.abort();
  for (const { child } of runs) child.kill('SIGKILL');
  await Promise.all(runs.map(({ ended }) => ended));
  folder.remove();
});

describe('a rolling upgrade under the private profile', { timeout: 300_000 }, () => {
  it('is between releases that name their versions', async () => {
    expect(await outputOf(start(RELEASED, versionLine!))).toBe(`${PACKAGE.version} (protocol 8 and 9)\n`);
    expect(await outputOf(start(trial, versionLine!))).toBe(`${TRIAL_VERSION} (protocol 9 and 10)\n`);
  });

  it('neither migrates the folder of a running node, nor raises the version too early', async () => {
    expect(await outputOf(start(trial, startLine!, 'north'), 2)).toContain('a second copy of the bank');
    expect(await outputOf(start(trial, raiseLine!, 'north'), 2)).toContain('it has state folder version 1');
    expect(await outputOf(start(RELEASED, raiseLine!, 'north'), 2)).toContain(
      'runs protocol 8 and 9, not protocol 10',
    );
  });

  it('leaves the folder untouched if the release does not run the manifest in force', async () => {
    await stopNode('north');
    const before = snapshotOf('north');
    expect(await outputOf(start(trial, startLine!, 'north', LATER), 2)).toContain(
      'runs protocol 10 and 11, not protocol 9',
    );
    expect(snapshotOf('north')).toEqual(before);
  });

  it('survives a kill during the migration, while the other banks go on', async () => {
    const killed = start(trial, startLine!, 'north', { HANG_IN_MIGRATION: '1' });
    await waitForLine(killed, 'migration hangs');
    await sealNextEpoch();
    await awaitOperations();
    killed.child.kill('SIGKILL');
    await killed.ended;
    expect(readdirSync(folder.at('north/state'))).toContain('migration-copy');
    await startNode(trial, 'north');
    expect(readdirSync(folder.at('north/state'))).not.toContain('migration-copy');
    await awaitFullService('north');
  });

  it('is refused by the old release, which leaves the new folder untouched', async () => {
    await upgrade('south');
    await stopNode('south');
    const before = snapshotOf('south');
    const receipt = `receipt ${resultOf('south', 0)} --key 1 --manifest $BANK/manifest.json`;
    const readers = ['export --out table', 'breaks list'].map((line) => `${line} --config $BANK/node.json`);
    for (const line of [startLine!, checkLine!, receipt, ...readers])
      expect(await outputOf(start(RELEASED, line, 'south'), 2)).toMatch(
        /^concordat: .*state: it has state folder version 2, and this release reads version 1: upgrade Concordat\n$/,
      );
    expect(snapshotOf('south')).toEqual(before);
  });

  it('reaches all banks, and they still run protocol 9', async () => {
    await startNode(trial, 'south');
    await awaitFullService('south');
    for (const bank of ['east', 'west']) await upgrade(bank);
  });

  it('raises the protocol version by a successor, which keeps the table and the OPRF key', async () => {
    const last = scheduled.length - 1;
    await Promise.all(BANKS.map((bank) => outputOf(start(trial, raiseLine!, bank))));
    await until(
      () => logged('listening', nodes.values()).filter(({ protocol }) => protocol === 10).length === 4,
    );
    await awaitFullService('north');
    const before = folder.json('north/manifest.json');
    const after = folder.json('north/successors/after-0.manifest.json');
    expect([before.protocol, after.protocol]).toEqual([9, 10]);
    expect(after).toMatchObject({ profile: 'private', oprf: before.oprf });
    // A successor that started empty would have a store of bases of its own.
    expect(readdirSync(folder.at(`north/state/from-${last + 1}`))).not.toContain('bases');
    expect(await outputOf(start(trial, checkLine!, 'north'))).toContain(
      `Protocol 10 is in force. Concordat ${TRIAL_VERSION} runs protocol 9 and 10.`,
    );
    expect(await outputOf(start(trial, raiseLine!.replace('10', '9'), 'north'), 2)).toContain(
      'cannot go back',
    );
  });

  it('lets a later release read the older manifest, but not sign for a protocol that the running node lacks', async () => {
    expect(await outputOf(start(trial, raiseLine!.replace('10', '11'), 'north', LATER), 2)).toContain(
      `node runs Concordat ${TRIAL_VERSION}, which lacks protocol 11`,
    );
  });

  it('uses the new encoding of the changed message under the successor, and not before', () => {
    const kinds = logged('status received').map(({ protocol, hex }) => {
      const bytes = fromHex(hex);
      const isNew = Buffer.from(bytes).indexOf('trial') === 0;
      return `${protocol}: ${decodeBarrierStatus(9, bytes) ? 'old' : ''}${isNew ? 'new' : ''}`;
    });
    expect([...new Set(kinds)].sort()).toEqual(['10: new', '9: old']);
    expect(logged('message refused').filter(({ code }) => code.includes('MALFORMED'))).toEqual([]);
  });

  it('has lost no scheduled epoch and no operation, and nobody is accused', async () => {
    for (const bank of BANKS) {
      const sealed = logged('epoch sealed').filter((line) => line.bank === bank);
      const times = new Map(sealed.map((line) => [line.epoch, Date.parse(line.scheduled)]));
      expect(scheduled.map((_, epoch) => times.get(epoch))).toEqual(scheduled);
    }
    expect(new Set(logged('epoch sealed').map(({ epoch, root }) => `${epoch} ${root}`)).size).toBe(
      scheduled.length,
    );
    await submitters.stop();
    expect(submitters.unexpected).toEqual([]);
    const total = submitters.acknowledged.size;
    const positions = [...submitters.acknowledged.values()].sort((a, b) => a - b);
    expect(positions).toEqual(Array.from({ length: total }, (_, i) => i + 1));
    for (const api of apis.values())
      await until(async () => (await api.request('/log/state/total')).body.value === total);
    for (const event of ['evidence', 'log evidence', 'amnesia', 'recovered', 'log stopped'])
      expect(logged(event)).toEqual([]);
  });

  it('leaves seals that the new release verifies, while the old one cannot check the newer of them', async () => {
    const verify = (manifest: string, epoch: number) =>
      `verify --manifest north/${manifest} ${resultOf('north', epoch)}/seal.json`;
    const older = verify('manifest.json', 0);
    const newer = verify('successors/after-0.manifest.json', scheduled.length - 1);
    await Promise.all(
      [start(trial, older), start(trial, newer), start(RELEASED, older)].map((run) => outputOf(run)),
    );
    expect(await outputOf(start(RELEASED, newer), 2)).toMatch(/protocol version 10.*upgrade Concordat/);
  });
});
