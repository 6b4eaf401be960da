// Follows docs/guides/upgrade.md with four real nodes, from a build of the previous release to this one.
// The tests are the steps of one story, and run in order. A second story recovers a consortium that the old release has halted.

import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { epochFolder } from '../../src/node/ledger/files.js';
import type { SealDocument } from '../../src/protocol/seal/documents.js';
import { ROOT } from '../cli/built.js';
import { Folder } from '../cli/folder.js';
import { Api, COUNTING_MACHINE } from '../node/service/ledger-api.js';
import { Submitters } from '../node/service/node-processes.js';
import { freeAddresses, PASSWORD } from '../node/service/world.js';
import { blocksOf, textOf } from '../package/documents.js';
import { PACKAGE } from '../package/installed.js';
import { BUNDLED_CLI, bundle } from '../runner/bundled-cli.js';
import { PREVIOUS_DIST, PREVIOUS_VERSION, usePreviousRelease } from './previous-release.js';

interface Release {
  readonly cli: string;
  readonly version: string;
}

const OLD_BUNDLE = join(process.env.CONCORDAT_TEST_RUN!, 'previous-cli');
const OLD: Release = { cli: join(OLD_BUNDLE, 'main.mjs'), version: PREVIOUS_VERSION };
const NEW: Release = { cli: BUNDLED_CLI, version: PACKAGE.version };
const BANKS = ['north', 'south', 'east', 'west'];
const SUCCESSOR = 'north/successors/after-0.manifest.json';
const TOKEN = 'a-token-of-more-than-32-characters';
const HOUR_MS = 3_600_000;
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
/** Rounds a disputed balance down to one that no bank holds. A call lasts for as long as the file `hold` exists. */
const RECONCILE_FUNCTION = `
import { existsSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
export default {
  name: 'round',
  version: 1,
  async run({ datasets }) {
    while (existsSync(new URL('../hold', import.meta.url))) await setTimeout(20);
    return datasets[0].records.map((row) => ({ row: { ...row, balance: Math.floor(Number(row.balance) / 10) * 10 } }));
  },
};`;

const guideLines = (language: string): string[] =>
  blocksOf(textOf('docs/guides/upgrade.md'))
    .filter((block) => block.language === language)
    .flatMap(({ code }) => code.trim().replaceAll('npx concordat ', '').split('\n'));
const [versionLine, startLine, raiseLine, checkLine, historyLine] = guideLines('sh');
const [versionOutput, checkOutput] = guideLines('text');

// biome-ignore lint/suspicious/noExplicitAny: the tests check the shape.
type LogLine = Record<string, any>;

interface Run {
  readonly line: string;
  readonly child: ChildProcess;
  readonly lines: LogLine[];
  readonly ended: Promise<number>;
  output: string;
}

let folder: Folder;
const runs: Run[] = [];
const nodes = new Map<string, Run>();
const apis = new Map<string, Api>();
let submitters: Submitters;
/** The scheduled time of each epoch that has come. */
const scheduled: number[] = [];
const firstHour = Math.floor(Date.now() / HOUR_MS) * HOUR_MS;

const until = (holds: () => unknown) => vi.waitUntil(holds, { timeout: PATIENCE_MS, interval: 20 });
const logged = (msg: string, from: Iterable<Run> = runs): LogLine[] =>
  [...from].flatMap(({ lines }) => lines.filter((line) => line.msg === msg));
const wordsOf = (line: string, bank: string): string[] => line.replaceAll('$BANK', bank).split(' ');

function start({ cli }: Release, line: string, bank = ''): Run {
  const child = spawn(process.execPath, ['-r', folder.at('clock.cjs'), cli, ...wordsOf(line, bank)], {
    cwd: folder.path,
    env: { ...process.env, CONCORDAT_PASSWORD: PASSWORD },
  });
  const run: Run = { line, child, lines: [], output: '', ended: once(child, 'close').then(([code]) => code) };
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

async function startNode(
  release: Release,
  bank: string,
  { line = startLine!, protocol = 8 } = {},
): Promise<void> {
  const node = start(release, line, bank);
  nodes.set(bank, node);
  await until(() => logged('in service', [node]).length > 0 || node.child.exitCode !== null);
  expect(node.child.exitCode, node.output).toBeNull();
  expect(logged('listening', [node])).toMatchObject([{ protocol, software: release.version }]);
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
const sealOf = (bank: string, epoch: number): SealDocument =>
  JSON.parse(folder.text(`${resultOf(bank, epoch)}/seal.json`));
const roundBalanceOf = (epoch: number): number => 100 * (epoch + 1);

/** Writes each bank's export: a constant row, a row that changes, one that west has wrong, and a disputed one. */
function writeExports(epoch: number): void {
  for (const [i, bank] of BANKS.entries()) {
    const rows = [
      '1,10',
      `2,${epoch}`,
      `3,${bank === 'west' ? 31 : 30}`,
      `4,${roundBalanceOf(epoch) + i + 1}`,
    ];
    replaceText(`${bank}.csv`, `account,balance\n${rows.join('\n')}\n`);
  }
}

/** Changes the exports, lets the next scheduled time come, and returns the number of its epoch. */
function beginEpoch(): number {
  const epoch = scheduled.length;
  writeExports(epoch);
  scheduled.push(firstHour + (epoch + 1) * HOUR_MS);
  setClock(scheduled[epoch]!);
  return epoch;
}

/** Waits until every running node has logged an event of an epoch. */
const awaitEvent = (msg: string, epoch: number) =>
  until(() => [...nodes.values()].every((node) => logged(msg, [node]).some((line) => line.epoch === epoch)));

/** Waits for an epoch's results, checks that they have the function's certified output, and returns the seal. */
async function awaitResults(epoch: number): Promise<SealDocument> {
  await awaitEvent('results written', epoch);
  const running = [...nodes.keys()];
  const seal = sealOf(running[0]!, epoch);
  for (const bank of running) {
    expect(sealOf(bank, epoch)).toMatchObject({
      resultRoot: seal.resultRoot,
      resolution: { isCertified: true },
      totals: { unresolved: 0 },
    });
    if (seal.inputs.includes(bank))
      expect(folder.text(`${resultOf(bank, epoch)}/changes.csv`)).toContain(`,4,${roundBalanceOf(epoch)}`);
  }
  return seal;
}

/** Waits until the log has executed a further operation of each running bank. */
async function awaitOperations(): Promise<void> {
  const before = [...nodes.keys()].map((bank) => [bank, submitters.countAt(bank)] as const);
  await until(() => before.every(([bank, count]) => submitters.countAt(bank) > count));
}

/**
 * Checks which release each bank runs, and that all running banks contribute to one epoch and to the log. While a bank is
 * stopped, every quorum needs all three others, so the banks of one release cannot succeed without those of the other.
 * @param releases the release of each bank, in the order of `BANKS`, or null if it is stopped
 */
async function expectService(...releases: (Release | null)[]): Promise<void> {
  const softwareOf = (node?: Run) => node && logged('listening', [node]).at(-1)!.software;
  expect(BANKS.map((bank) => softwareOf(nodes.get(bank)))).toEqual(releases.map((each) => each?.version));
  for (const bank of nodes.keys())
    await until(async () => (await apis.get(bank)!.request('/ready')).status === 200);
  await awaitOperations();
  // On a slow machine, three banks may begin an epoch without the fourth.
  for (let attempts = 1; (await awaitResults(beginEpoch())).inputs.length < nodes.size; attempts++)
    expect(attempts).toBeLessThan(10);
}

async function switchRelease(release: Release, bank: string): Promise<void> {
  await stopNode(bank);
  await startNode(release, bank);
}

async function createConsortium(): Promise<void> {
  const addresses = await freeAddresses(2 * BANKS.length);
  folder.write('schema.json', SCHEMA);
  writeExports(0);
  folder.write('machine.mjs', COUNTING_MACHINE);
  folder.write('consortium.json', {
    schema: 'schema.json',
    banks: Object.fromEntries(BANKS.map((bank, i) => [bank, addresses[i]])),
    profile: 'private',
    reconcileFunction: 'round@1',
    delta: 500,
    epochs: { cron: '0 * * * *', gatherMs: 1000 },
    replication: { machine: 'machine.mjs' },
  });
  const init = 'node init consortium.json --bank $BANK --data $BANK.csv --kdf-cost 10 --http';
  await Promise.all(
    BANKS.map(async (bank, i) => {
      const http = addresses[BANKS.length + i];
      await outputOf(start(OLD, `${init} ${http}`, bank));
      chmodSync(folder.write(`${bank}/token`, TOKEN), 0o600);
      folder.alter(`${bank}/node.json`, { oprfThreads: 0 });
      folder.write(`${bank}/reconcile-function.mjs`, RECONCILE_FUNCTION);
      await startNode(OLD, bank);
      apis.set(bank, new Api(`http://${http}`, TOKEN));
    }),
  );
  for (const [bank, api] of apis) submitters.add(bank, api);
}

usePreviousRelease();

beforeEach(async () => {
  if (!existsSync(OLD_BUNDLE)) await bundle({ folder: OLD_BUNDLE, dist: PREVIOUS_DIST });
}, PATIENCE_MS);

let hasFailed = false;
beforeEach(({ skip }) => skip(hasFailed, 'an earlier step has failed'));
afterEach(({ task }) => {
  if (task.result?.state !== 'fail') return;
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

function beginStory(): void {
  folder = new Folder();
  submitters = new Submitters(1000);
  hasFailed = false;
  runs.length = 0;
  scheduled.length = 0;
  nodes.clear();
  folder.write('clock.cjs', CLOCK);
  setClock(firstHour + 1000);
}

async function endStory(): Promise<void> {
  submitters.abort();
  for (const { child } of runs) child.kill('SIGKILL');
  await Promise.all(runs.map(({ ended }) => ended));
  folder.remove();
}

describe('a rolling upgrade under the private profile', { timeout: 300_000 }, () => {
  beforeAll(beginStory);
  afterAll(endStory);

  it('is between two releases that name their versions', async () => {
    expect(await outputOf(start(OLD, versionLine!))).toBe(`${OLD.version} (protocol 8)\n`);
    expect(await outputOf(start(NEW, versionLine!))).toBe(`${versionOutput}\n`);
    expect(NEW.version).not.toBe(OLD.version);
  });

  it('begins with a consortium that the old release has created', async () => {
    await createConsortium();
    await expectService(OLD, OLD, OLD, OLD);
  });

  it('refuses to start the new release while the old one runs on the folder', async () => {
    expect(await outputOf(start(NEW, startLine!, 'north'), 1)).toContain('a second copy of the bank');
    // `node change` relies on this label to know which release runs.
    expect(folder.json('north/state/version.json').software).toBe(OLD.version);
  });

  it('continues with one new bank, also while the next one is stopped', async () => {
    await switchRelease(NEW, 'north');
    await expectService(NEW, OLD, OLD, OLD);
    await stopNode('south');
    await expectService(NEW, null, OLD, OLD);
  });

  it('continues with two new banks', async () => {
    await startNode(NEW, 'south');
    await expectService(NEW, NEW, OLD, OLD);
  });

  it('lets the new release finish an epoch in which the old one was killed', async () => {
    folder.write('hold', '');
    const epoch = beginEpoch();
    await awaitEvent('reconcile function called', epoch);
    const killed = nodes.get('east')!;
    killed.child.kill('SIGKILL');
    await killed.ended;
    nodes.delete('east');
    await awaitOperations();
    await startNode(NEW, 'east');
    rmSync(folder.at('hold'));
    await awaitResults(epoch);
    await expectService(NEW, NEW, NEW, OLD);
  });

  it('lets a bank roll back and sign at once, but not sign for the new protocol', async () => {
    await switchRelease(OLD, 'north');
    expect(await outputOf(start(NEW, raiseLine!, 'north'), 2)).toContain(
      `node runs Concordat ${OLD.version}, which lacks protocol 9`,
    );
    await stopNode('west');
    await expectService(OLD, NEW, NEW, null);
  });

  it('reaches all banks, which still run protocol 8', async () => {
    await startNode(NEW, 'west');
    await expectService(OLD, NEW, NEW, NEW);
    await switchRelease(NEW, 'north');
    await expectService(NEW, NEW, NEW, NEW);
  });

  it('leaves seals of protocol 8 that both releases verify', async () => {
    const manifest = folder.json('north/manifest.json');
    const seals = scheduled.map((_, epoch) => sealOf('north', epoch));
    // One process checks all seals, because a command for each would take longer than the epochs did.
    const program = `
      import { verifySeal } from 'concordat/verify';
      const manifest = ${JSON.stringify(manifest)};
      for (const seal of ${JSON.stringify(seals)}) console.log((await verifySeal(manifest, seal)).epoch);`;
    for (const cwd of [PREVIOUS_DIST, ROOT]) {
      const output = execFileSync(process.execPath, ['--input-type=module'], { cwd, input: program });
      expect(String(output).trim().split('\n')).toEqual(Object.keys(scheduled));
    }
  });

  it('raises the protocol version, and keeps the table and the OPRF key', async () => {
    const first = scheduled.length;
    await Promise.all(BANKS.map((bank) => outputOf(start(NEW, raiseLine!, bank))));
    await until(() => logged('listening').filter(({ protocol }) => protocol === 9).length === BANKS.length);
    await expectService(NEW, NEW, NEW, NEW);
    const before = folder.json('north/manifest.json');
    const after = folder.json(SUCCESSOR);
    expect([before.protocol, after.protocol]).toEqual([8, 9]);
    expect(after).toMatchObject({ profile: 'private', oprf: before.oprf });
    // A successor that started empty would have a store of bases of its own.
    expect(readdirSync(folder.at(`north/state/from-${first}`))).not.toContain('bases');
    expect(await outputOf(start(NEW, checkLine!, 'north'))).toContain(checkOutput);
    expect(await outputOf(start(NEW, raiseLine!.replace('9', '8'), 'north'), 2)).toContain('cannot go back');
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
    for (const event of [
      'evidence',
      'log evidence',
      'amnesia',
      'recovered',
      'log stopped',
      'OPRF answer wrong',
      'OPRF cache damaged',
      'OPRF counts lost',
      'damaged bases set aside',
      'result differs from the seal',
    ])
      expect(logged(event)).toEqual([]);
    const refusals = [...logged('message refused'), ...logged('log message refused')];
    expect(refusals.filter(({ code }) => /MALFORMED|INVALID/.test(code))).toEqual([]);
  });

  it('leaves a history that the new release verifies at every bank, and the old one cannot check', async () => {
    for (const bank of BANKS)
      expect(await outputOf(start(NEW, historyLine!, bank))).toContain(`${scheduled.length} seals`);
    const newest = `verify --manifest ${SUCCESSOR} ${resultOf('north', scheduled.length - 1)}/seal.json`;
    expect(await outputOf(start(OLD, newest), 2)).toMatch(/protocol version 9.*upgrade Concordat/);
  });

  it('has run every command of the guide', () => {
    expect(runs.map(({ line }) => line)).toEqual(expect.arrayContaining(guideLines('sh')));
  });
});

describe('a consortium that has halted under the old release', { timeout: 300_000 }, () => {
  beforeAll(beginStory);
  afterAll(endStory);

  /** Runs one step of the recovery at all banks, and returns what the first one prints. */
  async function recover(...options: string[]) {
    const line = ['node recover --config $BANK/node.json', ...options].join(' ');
    const [output] = await Promise.all(BANKS.map((bank) => outputOf(start(NEW, line, bank))));
    return output!;
  }

  it('is recovered by the new release, without first starting its nodes, and keeps its history', async () => {
    await createConsortium();
    await awaitOperations();
    await awaitResults(beginEpoch());
    await submitters.stop();
    for (const bank of ['east', 'west']) {
      await stopNode(bank);
      for (const lost of ['state', 'shares']) rmSync(folder.at(`${bank}/${lost}`), { recursive: true });
      await startNode(OLD, bank, { line: `${startLine} --log lost` });
    }
    // Two of four banks have no OPRF share and may not sign. They fetch the old seal, but the next epoch has no quorum.
    beginEpoch();
    await awaitEvent('results written', 0);
    await Promise.all(BANKS.map(stopNode));

    expect.soft(await recover()).toMatch(/Last seal +epoch 0\s+First epoch +2 or later/);
    const [, code] = /Code\s+([0-9a-f]{64})/.exec(await recover('--from 2 --end-log'))!;
    await recover(`--confirm ${code}`);
    expect.soft(await outputOf(start(OLD, startLine!, 'north'), 2)).toContain('upgrade Concordat');

    // The nodes may begin the missed epoch as soon as they start, so its records must be there already.
    writeExports(2);
    await Promise.all(BANKS.map((bank) => startNode(NEW, bank, { protocol: 9 })));
    await awaitResults(beginEpoch());
    for (const bank of ['north', 'west']) {
      const history = await outputOf(start(NEW, `${historyLine} --json`, bank));
      expect(JSON.parse(history)).toMatchObject({ valid: true, recoveries: [2] });
    }
    submitters = new Submitters(1000);
    for (const [bank, api] of apis) submitters.add(bank, api);
    await awaitOperations();
    expect(logged('evidence')).toEqual([]);
  });
});
