/**
 * Runs the commands and nodes of four banks as real processes, from the previous release or from this one. A story is a suite
 * whose tests run in order on one consortium.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, renameSync, utimesSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, afterEach, beforeAll, beforeEach, expect } from 'vitest';
import { epochFolder } from '../../src/node/results/folders.js';
import type { SealDocument } from '../../src/protocol/model/seal/documents.js';
import { Folder } from '../cli/folder.js';
import { PASSWORD } from '../formats/banks.js';
import { until } from '../node/service/world.js';
import { blocksOf, textOf } from '../package/documents.js';
import { PACKAGE } from '../package/installed.js';
import { BUNDLED_CLI, bundle } from '../runner/bundled-cli.js';
import { PREVIOUS_DIST, PREVIOUS_VERSION, usePreviousRelease } from './previous-release.js';

export interface Release {
  readonly cli: string;
  readonly version: string;
}

/** The previous release, whose command line {@link useOldRelease} bundles. */
export const OLD: Release = {
  cli: join(process.env.CONCORDAT_TEST_RUN!, 'cli-previous', 'main.mjs'),
  version: PREVIOUS_VERSION,
};
export const NEW: Release = { cli: BUNDLED_CLI, version: PACKAGE.version };
export const BANKS = ['north', 'south', 'east', 'west'];
export const HOUR_MS = 3_600_000;
/** Shifts a process's wall clock by the number in a file. Epochs are hourly, so each is due exactly when the test says. */
const CLOCK = `
const { readFileSync } = require('node:fs');
const { now } = Date;
const read = () => Number(readFileSync(__dirname + '/offset', 'utf8'));
let offset = read();
setInterval(() => (offset = read()), 20).unref();
Date.now = () => now() + offset;`;

export const guideLines = (language: string): string[] =>
  blocksOf(textOf('docs/guides/upgrade.md'))
    .filter((block) => block.language === language)
    .flatMap(({ code }) => code.trim().replaceAll('npx concordat ', '').split('\n'));
const [, startLine] = guideLines('sh');

// biome-ignore lint/suspicious/noExplicitAny: the tests check the shape.
type LogLine = Record<string, any>;

export interface Run {
  readonly release: Release;
  readonly line: string;
  readonly child: ChildProcess;
  readonly lines: LogLine[];
  readonly ended: Promise<number>;
  output: string;
}

/** The working folder of the current story. */
export let folder: Folder;
export const runs: Run[] = [];
export const nodes = new Map<string, Run>();
export const firstHour = Math.floor(Date.now() / HOUR_MS) * HOUR_MS;

export const logged = (msg: string, from: Iterable<Run> = runs): LogLine[] =>
  [...from].flatMap(({ lines }) => lines.filter((line) => line.msg === msg));
const wordsOf = (line: string, bank: string): string[] => line.replaceAll('$BANK', bank).split(' ');

/** Returns a release's own folder for cached cryptography. A shared cache would hide a difference between the releases. */
const cacheOf = (release: Release): string | undefined =>
  release === NEW ? process.env.CONCORDAT_TEST_CACHE : `${dirname(release.cli)}-cache`;

export function start(release: Release, line: string, bank = ''): Run {
  const child = spawn(process.execPath, ['-r', folder.at('clock.cjs'), release.cli, ...wordsOf(line, bank)], {
    cwd: folder.path,
    env: { ...process.env, CONCORDAT_PASSWORD: PASSWORD, CONCORDAT_TEST_CACHE: cacheOf(release) },
  });
  const run: Run = {
    release,
    line,
    child,
    lines: [],
    output: '',
    ended: once(child, 'close').then(([code]) => code),
  };
  for (const stream of [child.stdout, child.stderr])
    createInterface(stream).on('line', (text) => {
      if (/^\{.*\}$/.test(text)) run.lines.push(JSON.parse(text));
      else run.output += `${text}\n`;
    });
  runs.push(run);
  return run;
}

/** Waits for a command's exit code, and returns its output. */
export async function outputOf(run: Run, code = 0): Promise<string> {
  expect(await run.ended, run.output).toBe(code);
  return run.output;
}

export async function startNode(release: Release, bank: string, line = startLine!): Promise<void> {
  const node = start(release, line, bank);
  nodes.set(bank, node);
  await until(() => logged('in service', [node]).length > 0 || node.child.exitCode !== null);
  expect(node.child.exitCode, node.output).toBeNull();
  expect(logged('listening', [node])).toMatchObject([{ software: release.version }]);
}

export async function stopNode(bank: string): Promise<void> {
  const node = nodes.get(bank)!;
  nodes.delete(bank);
  node.child.kill('SIGTERM');
  await outputOf(node);
}

/** @param time the file's time of modification, by the clock of the nodes */
export function replaceText(name: string, text: string, time = Date.now()): void {
  const next = folder.write(`${name}.new`, text);
  utimesSync(next, new Date(time), new Date(time));
  renameSync(next, folder.at(name));
}

/** Returns the command that the new release's `node check` proposes to a bank, without the program's name. */
export async function proposedCommand(bank: string): Promise<string> {
  const checked = await outputOf(start(NEW, 'node check --config $BANK/node.json', bank));
  return /`concordat (node change .*?)`/.exec(checked)![1]!;
}

export const setClock = (time: number): void => replaceText('offset', String(time - Date.now()));
export const resultOf = (bank: string, epoch: number): string => epochFolder(`${bank}/results`, epoch);
export const sealOf = (bank: string, epoch: number): SealDocument =>
  JSON.parse(folder.text(`${resultOf(bank, epoch)}/seal.json`));

/** Waits until every running node has logged an event of an epoch. */
export const awaitEvent = (msg: string, epoch: number) =>
  until(() => [...nodes.values()].every((node) => logged(msg, [node]).some((line) => line.epoch === epoch)));

/** Runs one step of the recovery at all banks, and returns what the first one prints. */
export async function recover(...options: string[]) {
  const line = ['node recover --config $BANK/node.json', ...options].join(' ');
  const [output] = await Promise.all(BANKS.map((bank) => outputOf(start(NEW, line, bank))));
  return output!;
}

/** Makes {@link OLD} available to the calling suite. */
export function useOldRelease(): void {
  usePreviousRelease();
  beforeEach(async () => {
    const target = dirname(OLD.cli);
    mkdirSync(cacheOf(OLD)!, { recursive: true });
    if (!existsSync(target)) await bundle({ folder: target, dist: PREVIOUS_DIST });
  });
}

/** Gives the calling suite an empty folder, skips its remaining tests after a failure, and finally kills its processes. */
export function useStory(): void {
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

  beforeAll(() => {
    folder = new Folder();
    runs.length = 0;
    nodes.clear();
    folder.write('clock.cjs', CLOCK);
    setClock(firstHour + 1000);
  });

  afterAll(async () => {
    for (const { child } of runs) child.kill('SIGKILL');
    await Promise.all(runs.map(({ ended }) => ended));
    folder.remove();
  });
}
