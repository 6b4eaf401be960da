// Installs the package with npm itself, in both ways that the documents name. npm runs different scripts for
// each. A git install has the last commit, without uncommitted changes.

import { execFile, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { ROOT } from '../cli/built.js';
import { Folder } from '../cli/folder.js';
import { npmEnvironment } from '../runner/npm-environment.js';
import { ENTRY_POINTS } from './consumer.js';
import { packedArchive } from './installed.js';

const run = promisify(execFile);
const TSC = join(ROOT, 'node_modules/typescript-native/bin/tsc');

/** The last line compiles only if the package's types are real ones. */
const PROGRAM = [
  ...ENTRY_POINTS.map((entry, i) => `export * as entry${i} from '${entry}';`),
  "import { defineSchema } from 'concordat';",
  '// @ts-expect-error',
  'defineSchema(42);',
].join('\n');

async function expectStrictProgramCompiles(source: string): Promise<void> {
  const project = new Folder();
  try {
    project.write('package.json', { private: true, type: 'module' });
    const flags = ['--prefer-offline', '--no-audit', '--no-fund'];
    await run('npm', ['install', ...flags, source], { cwd: project.path, env: npmEnvironment() });

    const typeRoots = [join(ROOT, 'node_modules/@types')];
    const compilerOptions = { strict: true, noEmit: true, module: 'nodenext', types: ['node'], typeRoots };
    project.write('tsconfig.json', { compilerOptions, files: ['main.ts'] });
    project.write('main.ts', PROGRAM);
    const { status, stdout } = spawnSync(process.execPath, [TSC], { cwd: project.path, encoding: 'utf8' });
    expect([status, stdout]).toEqual([0, '']);
  } finally {
    project.remove();
  }
}

it('a strict program compiles against an install from the archive', { timeout: 600_000 }, () =>
  expectStrictProgramCompiles(packedArchive()),
);

it.skipIf(!existsSync(join(ROOT, '.git')))(
  'a strict program compiles against an install from a git URL',
  { timeout: 600_000 },
  async () => {
    const repository = new Folder();
    onTestFinished(() => repository.remove());
    // From a folder, npm would clone the whole history, and do so twice.
    await run('git', ['clone', '--bare', '--depth=1', pathToFileURL(ROOT).href, repository.path]);
    await expectStrictProgramCompiles(`git+${pathToFileURL(repository.path).href}`);
  },
);
