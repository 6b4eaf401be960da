/** Runs the command lines of the guides in a shell, as an operator would. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { afterAll, expect } from 'vitest';
import { PASSWORD } from '../node/service/world.js';
import { BUNDLED_CLI } from '../runner/bundled-cli.js';
import { Folder } from './folder.js';

/** A command that has been started, with all that it has printed so far. */
export interface Run {
  readonly child: ChildProcess;
  readonly output: string;
  /** Resolves to the exit code. */
  readonly ended: Promise<number>;
}

/** Returns a folder, shell variables, and a function that starts a line with both. All are removed after the file's tests. */
export function openShell() {
  const folder = new Folder();
  const variables: Record<string, string> = {};
  const children: ChildProcess[] = [];
  afterAll(() => {
    for (const child of children) child.kill('SIGKILL');
    folder.remove();
  });

  function start(line: string | undefined, BANK = 'north'): Run {
    const env = { ...process.env, ...variables, BANK, CONCORDAT_PASSWORD: PASSWORD };
    const script = line!.replace('npx concordat', `exec "${process.execPath}" "${BUNDLED_CLI}"`);
    const child = spawn('sh', ['-c', script], { cwd: folder.path, env });
    children.push(child);
    const run = { child, output: '', ended: once(child, 'close').then(([code]) => code as number) };
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (run.output += chunk));
    return run;
  }
  return { folder, variables, start };
}

/** Expects a command to end with this exit code, and returns its output. */
export async function outputOf(run: Run, exitCode = 0): Promise<string> {
  expect(await run.ended, run.output).toBe(exitCode);
  return run.output;
}

/** Waits until each of the commands has printed a text. */
export const said = (runs: readonly Run[], text: string) =>
  Promise.all(runs.map((run) => expect.poll(() => run.output, { timeout: 120_000 }).toContain(text)));

/** Returns a guide's commands without the options that send their files over the network. */
export const withCarriedFiles = (text: string): string =>
  text.replaceAll(/ --online| --inviter \$INVITER/g, '');
