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

it('the previous release’s backup is restored, with its seals and its ledger', async () => {
  const folder = new Folder();
  onTestFinished(() => folder.remove());
  const run = (line: string) => concordat(folder.path, ...line.split(' '));
  const release = RELEASES.find(({ version }) => version === PREVIOUS_VERSION)!;
  unpackFolders(readFileSync(join(release.folder, 'nodes.zip')), folder.path);
  execFileSync(process.execPath, [PREVIOUS_CLI, 'node', 'backup', '../west.tgz'], { cwd: folder.at('west') });

  expect(await run('node restore west.tgz --out new')).toMatchObject({ code: 0 });
  expect(readLostLogs(folder.at('new/state'))).toContain(0);
  const history = 'verify --history new/results --manifest new/manifest.json --successors new/successors';
  expect((await run(history)).stdout).toContain('2 seals');
  expect((await run('breaks list --config new/node.json')).stdout).toContain('nora');
});
