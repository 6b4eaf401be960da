import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';

/** The modules of the protocol that the jobs use. Older builds export all this from `concordat/protocol`. */
const PROTOCOL_MODULES = [
  'bank',
  'config/chain',
  'config/quorum',
  'seal/documents',
  'seal/check-seal',
  'signing/suite',
];

/** The parts of a build that the jobs use, under their current names and types. Jobs check for features that older builds lack. */
export interface Build {
  readonly crypto: { readonly bls: typeof import('../../../src/crypto/bls/load.js') };
  readonly data: Pick<typeof import('../../../src/index.js'), 'Dataset' | 'defineSchema'>;
  readonly protocol: typeof import('../../../src/protocol/bank.js') &
    typeof import('../../../src/protocol/config/chain.js') &
    typeof import('../../../src/protocol/config/quorum.js') &
    typeof import('../../../src/protocol/seal/documents.js') &
    typeof import('../../../src/protocol/seal/check-seal.js') &
    typeof import('../../../src/protocol/signing/suite.js');
  readonly sim: typeof import('../../../src/sim/index.js');
  readonly sources: Pick<typeof import('../../../src/sources/index.js'), 'readCsv'>;
}

/** Imports the package in this folder: its entry points, and the modules of what they no longer export. */
export async function loadBuild(folder: string): Promise<Build> {
  const { exports } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const loadFile = (file: string) => import(pathToFileURL(join(folder, file)).href);
  const load = (name: keyof Build) => loadFile(exports[`./${name}`].default);
  if (!('./data' in exports)) {
    const modules = await Promise.all(PROTOCOL_MODULES.map((name) => loadFile(`dist/protocol/${name}.js`)));
    return {
      crypto: { bls: await loadFile('dist/crypto/bls/load.js') },
      data: await loadFile(exports['.'].default),
      protocol: Object.assign({}, ...modules),
      sim: await load('sim'),
      sources: await load('sources'),
    };
  }
  const data = await load('data');
  return {
    crypto: await load('crypto'),
    data,
    protocol: await load('protocol'),
    sim: withCurrentNames(await load('sim')),
    // The oldest builds export `readCsv` from `concordat/data`.
    sources: 'readCsv' in data ? data : await load('sources'),
  };
}

/** Adapts `concordat/sim` of older builds, in which `simulateDatasets` is `reconcile` and a simulation's `checker` is `oracle`. */
function withCurrentNames(sim: Build['sim'] & { readonly reconcile?: never }): Build['sim'] {
  if (!('reconcile' in sim)) return sim;
  Object.defineProperty(sim.Simulation.prototype, 'checker', {
    get() {
      return this.oracle;
    },
  });
  return { ...sim, simulateDatasets: sim.reconcile! };
}

/** A build on disk. */
export interface Built {
  readonly folder: string;
  /** The name of the build in the results: its commit, and never its path. */
  readonly name: string;
}

const git = (cwd: string, ...args: string[]): string =>
  execFileSync('git', args, { cwd, encoding: 'utf8', stdio: 'pipe' }).trim();

function npm(cwd: string, ...args: string[]): void {
  execFileSync('npm', args, { cwd, stdio: ['ignore', 2, 2], shell: process.platform === 'win32' });
}

function builtIn(folder: string): Built {
  if (!existsSync(join(folder, 'dist')))
    throw new Error(`${folder} is not built: run npm ci and npm run build there`);
  if (!existsSync(join(folder, '.git'))) return { folder, name: 'a build of an unknown commit' };
  const isChanged = git(folder, 'status', '--porcelain', '--', 'src', 'package.json') !== '';
  return {
    folder,
    name: `commit ${git(folder, 'rev-parse', '--short', 'HEAD')}${isChanged ? ' with changes' : ''}`,
  };
}

/** Builds the working tree. */
export function buildHere(): Built {
  npm('.', 'run', '--silent', 'build');
  return builtIn(resolve('.'));
}

/** Returns the build in a folder, or builds a commit in a worktree that is removed when the process exits. */
export function buildOf(source: string, worktree: string): Built {
  if (existsSync(join(source, 'package.json'))) return builtIn(resolve(source));
  git('.', 'worktree', 'add', '--detach', worktree, commitOf(source));
  process.prependListener('exit', () => git('.', 'worktree', 'remove', '--force', worktree));
  npm(worktree, 'ci', '--no-audit', '--no-fund');
  npm(worktree, 'run', '--silent', 'build');
  return builtIn(worktree);
}

function commitOf(source: string): string {
  try {
    return git('.', 'rev-parse', '--verify', '--end-of-options', `${source}^{commit}`);
  } catch (cause) {
    throw new Error(`${source} is neither a commit nor a folder of the package`, { cause });
  }
}
