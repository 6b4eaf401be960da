import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './cli/built.js';

/**
 * Returns the command that installs a missing package of tools/ci-packages, or undefined if the package's tests must run.
 * Under `CONCORDAT_TEST_STRICT`, which CI sets, they always must, so that a missing package fails them.
 */
export function missingInstall(name: 'jest' | 'mqtt' | '@temporalio/worker'): string | undefined {
  if (process.env.CONCORDAT_TEST_STRICT || existsSync(join(ROOT, 'node_modules', name))) return undefined;
  return '`node tools/ci-packages/install.mjs`';
}
