import { expect, it } from 'vitest';
import { DiskDirectory } from '../../src/testing/disk.js';
import { FileCalls } from '../../src/testing/file-calls.js';
import { imitatePlatform } from '../platform.js';
import { create } from './test-consortium-fixture.js';

it('a simulated disk refuses to replace a file until it is closed, as Windows does', () => {
  const files = new FileCalls({
    root: new DiskDirectory(0o777),
    wallTime: () => 0,
    nextFileNumber: () => 1,
    beforeChange() {},
    async awaitSync() {},
  });
  files.writeFileSync('/next', 'new');
  const descriptor = files.openSync('/log', 'w');
  expect(() => files.renameSync('/next', '/log')).toThrow('EPERM');

  files.closeSync(descriptor);
  files.renameSync('/next', '/log');
  expect(files.readFileSync('/log', 'utf8')).toBe('new');
});

it('a simulated bank restarts on Windows too, although real directories cannot be synced there', async () => {
  const consortium = await create({ banks: ['north', 'south'], seed: 1 });
  imitatePlatform('win32');
  await consortium.runEpoch();
  consortium.crash('south');
  await consortium.restart('south');
  expect(await consortium.runEpoch()).toMatchObject({ epoch: 1 });
});
