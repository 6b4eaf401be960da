// The first backup after an upgrade is compared with an archive of the earlier release.
import { cpSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { backUpNode } from '../../../src/node/backup/backup.js';
import { Folder } from '../../cli/folder.js';
import { unpackFolders } from '../../formats/banks.js';
import { RELEASES } from '../../formats/releases.js';

it.each(RELEASES)(
  'an archive of release $version is kept only after a loss',
  async ({ folder: release, version }) => {
    const folder = new Folder();
    onTestFinished(() => folder.remove());
    unpackFolders(readFileSync(join(release, 'nodes.zip')), folder.path);
    function backUp() {
      cpSync(join(release, 'backup.tar.gz'), folder.at('west.tgz'));
      return backUpNode(folder.at('west/node.json'), folder.at('west.tgz'));
    }
    expect(await backUp()).toMatchObject({ kept: null, lost: [] });

    for (const name of ['machine.mjs', 'state/breaks'])
      rmSync(folder.at(`west/${name}`), { recursive: true });
    const breaks = 'state/breaks/node.sqlite lacks the breaks of 2 epochs, from 0 to 1';
    // The archives of 1.x have no stores.
    const stores = version.startsWith('1.') ? [] : [breaks];
    expect((await backUp()).lost).toEqual(['machine.mjs is missing', ...stores]);
  },
);
