/** Skips the tests that need a set of tools/packages which is not installed. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { TestRunner } from 'vitest';
import { ROOT } from './cli/built.js';

type PackageSet = 'api' | 'duckdb' | 'jest' | 'temporal' | 'zk';

/**
 * Returns the command that installs a set, or undefined if the set's tests must run. Under `CONCORDAT_TEST_STRICT`, which CI
 * sets, they always must, so that a missing package fails them.
 */
export function missingInstall(set: PackageSet): string | undefined {
  const { dependencies } = JSON.parse(
    readFileSync(join(ROOT, 'tools/packages', set, 'package.json'), 'utf8'),
  );
  const isInstalled = Object.keys(dependencies).every((name) => existsSync(join(ROOT, 'node_modules', name)));
  return isInstalled || process.env.CONCORDAT_TEST_STRICT ? undefined : `\`node tools/install.mjs ${set}\``;
}

/** Skips the running test, with the reason, if a set is missing. The test must not be a concurrent one. */
export function skipWithout(set: PackageSet): void {
  const command = missingInstall(set);
  if (command) TestRunner.getCurrentTest()?.context.skip(`needs ${command}`);
}
