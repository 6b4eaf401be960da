import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';

/** The entry points of a build. The types are today's: what an earlier build may lack is asked for before it is used. */
export interface Build {
  readonly crypto: typeof import('../../../src/crypto/index.js');
  readonly data: typeof import('../../../src/data/index.js');
  readonly protocol: typeof import('../../../src/protocol/index.js');
  readonly sim: typeof import('../../../src/sim/index.js');
  readonly sources: Pick<typeof import('../../../src/sources/index.js'), 'readCsv'>;
}

/** What the package in this folder exports, and nothing else of it. */
export async function loadBuild(folder: string): Promise<Build> {
  const { exports } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const load = (name: keyof Build) => import(pathToFileURL(join(folder, exports[`./${name}`].default)).href);
  const data = await load('data');
  return {
    crypto: await load('crypto'),
    data,
    protocol: await load('protocol'),
    sim: await load('sim'),
    // Earlier builds export `readCsv` from `concordat/data`.
    sources: 'readCsv' in data ? data : await load('sources'),
  };
}

/** A build on disk. */
export interface Built {
  readonly folder: string;
  /** What results call it: its commit, never where it lay. */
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
  if (!existsSync(join(folder, '.git'))) return { folder, name: 'a build of no known commit' };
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

/** A folder that is built already, as it is; or a commit, installed and built in a worktree that goes when the process does. */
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
