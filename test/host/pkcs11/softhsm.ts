import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../cli/built.js';
import type { Folder } from '../../cli/folder.js';

export const MODULE = process.env.SOFTHSM2_MODULE ?? '/usr/lib/softhsm/libsofthsm2.so';
export const PIN = '123456';

/** The tests need Debian's softhsm2 and `node tools/ci-packages/install.mjs`. Naming the library forces the tests to run. */
export const hasSoftHsm =
  process.env.SOFTHSM2_MODULE !== undefined ||
  (existsSync(MODULE) && existsSync(join(ROOT, 'node_modules/pkcs11js')));

/**
 * Creates empty tokens in a folder, for this process and its children. SoftHSM reads its configuration once in a
 * process, so a test file calls this once.
 */
export function createTokens(folder: Folder, labels: readonly string[]): void {
  mkdirSync(folder.at('tokens'));
  process.env.SOFTHSM2_CONF = folder.write('softhsm.conf', `directories.tokendir = ${folder.at('tokens')}\n`);
  for (const label of labels)
    execFileSync(
      'softhsm2-util',
      `--init-token --free --label ${label} --pin ${PIN} --so-pin 654321`.split(' '),
    );
}
