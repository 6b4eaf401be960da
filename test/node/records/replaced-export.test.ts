import { renameSync, statSync, symlinkSync, utimesSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import { isExportNewer } from '../../../src/node/records/data-source.js';
import { Folder } from '../../cli/folder.js';

/** Returns an export, another file with an old modification time, and the time of a read after both were written. */
async function afterRead() {
  const folder = new Folder();
  onTestFinished(() => folder.remove());
  const source = folder.write('7.csv', 'id\n1\n');
  const other = folder.write('other.csv', 'id\n2\n');
  utimesSync(other, 1, 1);
  const readAt = Math.ceil(statSync(other).ctimeMs);
  // File times advance in steps of some milliseconds.
  await sleep(50);
  const isNewer = (name = source) => isExportNewer({ source: name }, 7, readAt);
  return { folder, source, other, isNewer };
}

describe('the export of a resumed run', () => {
  it('is newer once it has been written again', async () => {
    const { folder, isNewer } = await afterRead();
    expect(isNewer()).toBe(false);
    folder.write('7.csv', 'id\n3\n');
    expect(isNewer()).toBe(true);
    expect(isNewer(folder.at('{epoch}.csv'))).toBe(true);
  });

  it('is newer if a file with an old modification time has been moved into its place', async () => {
    const { source, other, isNewer } = await afterRead();
    renameSync(other, source);
    expect(isNewer()).toBe(true);
  });

  it.skipIf(process.platform === 'win32')('is newer if it has become a link to an old file', async () => {
    const { folder, source, other, isNewer } = await afterRead();
    symlinkSync(other, folder.at('link'));
    renameSync(folder.at('link'), source);
    expect(isNewer()).toBe(true);
  });

  it('is not newer if it is a database, is missing, or cannot be looked up', async () => {
    const { source, isNewer } = await afterRead();
    for (const name of ['postgres://localhost/bank#ledger', `${source}.gone`, `${source}/below.csv`])
      expect(isNewer(name)).toBe(false);
  });
});
