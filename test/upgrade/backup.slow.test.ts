import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readLostLogs } from '../../src/node/storage/lost-logs.js';
import { concordat } from '../cli/built.js';
import { Folder } from '../cli/folder.js';
import { unpackFolders } from '../formats/banks.js';
import { RELEASES } from '../formats/releases.js';
import { PREVIOUS_CLI, PREVIOUS_VERSION, usePreviousRelease } from './previous-release.js';

usePreviousRelease();

type Command = (folder: string, ...args: string[]) => Promise<string>;

const previous: Command = async (cwd, ...args) =>
  execFileSync(process.execPath, [PREVIOUS_CLI, ...args], { cwd, encoding: 'utf8' });

const current: Command = async (cwd, ...args) => {
  const { code, stdout, stderr } = await concordat(cwd, ...args);
  expect(code, stderr).toBe(0);
  return stdout;
};

it.each([
  ['this release restores a backup of the previous one', previous, current],
  ['the previous release restores a backup of this one', current, previous],
])('%s, with its seals and its ledger', async (_, writer, reader) => {
  const folder = new Folder();
  onTestFinished(() => folder.remove());
  const run = (line: string) => reader(folder.path, ...line.split(' '));
  const release = RELEASES.find(({ version }) => version === PREVIOUS_VERSION)!;
  unpackFolders(readFileSync(join(release.folder, 'nodes.zip')), folder.path);
  await writer(folder.path, 'node', 'backup', 'west.tgz', '--config', 'west/node.json');

  await run('node restore west.tgz --out new');
  expect(readLostLogs(folder.at('new/state'))).toContain(0);
  const history = 'verify --history new/results --manifest new/manifest.json --successors new/successors';
  expect(await run(history)).toContain('2 seals');
  expect(await run('breaks list --config new/node.json')).toContain('nora');
});
