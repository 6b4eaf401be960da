import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readLostLogs } from '../../src/node/storage/lost-logs.js';
import { concordat, refusal } from '../cli/built.js';
import { Folder } from '../cli/folder.js';
import { unpackFolders } from '../formats/banks.js';
import { RELEASES } from '../formats/releases.js';
import { PREVIOUS_CLI, PREVIOUS_VERSION, usePreviousRelease } from './previous-release.js';

usePreviousRelease();

it('a backup with a schedule that only the previous release accepts is restored, with advice that works', async () => {
  const folder = new Folder();
  onTestFinished(() => folder.remove());
  const run = (line: string) => concordat(folder.path, ...line.split(' '));
  const release = RELEASES.find(({ version }) => version === PREVIOUS_VERSION)!;
  unpackFolders(readFileSync(join(release.folder, 'nodes.zip')), folder.path);
  folder.alter('west/node.json', { epochs: { cron: '0/15 * * * *' } });
  execFileSync(process.execPath, [PREVIOUS_CLI, 'node', 'backup', '../west.tgz'], { cwd: folder.at('west') });

  const message = refusal(await run('node restore west.tgz --out new'), 2);
  const [, cron] = /write "(.*)".*all files are restored.*marked as lost/.exec(message)!;
  expect(readLostLogs(folder.at('new/state'))).toContain(0);
  folder.alter('new/node.json', { epochs: { cron } });
  expect(await run('breaks list --config new/node.json')).toMatchObject({ code: 0 });
});
