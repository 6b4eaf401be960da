/**
 * Checks the optional packages when a feature loads them. `package.json` accepts any version of each, because
 * npm enforces a peer's range on the user's whole project, even if the feature is never used.
 */

import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { errorMessage } from '../errors/error.js';

/** The tested version of each optional package. A caret also accepts later releases of that major version. */
export const SUPPORTED_VERSIONS = {
  '@duckdb/node-api': '2.0.0-r.1',
  '@photostructure/sqlite': '1.2.1',
  '@temporalio/activity': '^1.28.0',
  '@temporalio/client': '^1.28.0',
  '@temporalio/worker': '^1.28.0',
  '@temporalio/workflow': '^1.28.0',
  // Another version of circom may number the wires differently, which would invalidate the Groth16 keys.
  circom2: '0.2.23',
  'lz4-napi': '^2.10.0',
  pg: '^8.23.1',
  'pg-logical-replication': '2.5.0',
  pkcs11js: '2.1.7',
  saxes: '^6.0.0',
  snarkjs: '0.7.6',
  yauzl: '^3.4.0',
} as const;

/** The name of an optional package. */
export type OptionalPackage = keyof typeof SUPPORTED_VERSIONS;

/**
 * The reason why a feature cannot use its packages. Each feature throws it under an error code of its own.
 */
export interface PackageProblem {
  /** The command that installs the tested versions of all the feature's packages. */
  readonly install: string;
  /** The rest of a sentence such as "a token needs …". It ends with the command. */
  readonly needs: string;
  /** The error of loading, if that was tried. */
  readonly cause?: unknown;
}

/** Finds a package in `node_modules` without loading it. Many do not export their `package.json`. */
export function findPackage(name: OptionalPackage): { folder: string; version: string } | null {
  // A bundle in CommonJS has no URL to search from.
  const parents = import.meta.url ? createRequire(import.meta.url).resolve.paths(name) : null;
  const parent = parents?.find((path) => existsSync(join(path, name, 'package.json')));
  if (!parent) return null;
  const folder = join(parent, name);
  return { folder, version: JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')).version };
}

function satisfies(version: string, range: string): boolean {
  if (!range.startsWith('^')) return version === range;
  const oldest = range.slice(1);
  const isReleaseOfSameMajor = /^(\d+)\.\d+\.\d+$/.exec(version)?.[1] === oldest.split('.')[0];
  return isReleaseOfSameMajor && version.localeCompare(oldest, 'en', { numeric: true }) >= 0;
}

function installCommand(names: readonly OptionalPackage[]): string {
  const tested = names.map((name) => `${name}@${SUPPORTED_VERSIONS[name].replace('^', '')}`);
  return `npm install --save-exact ${tested.join(' ')}`;
}

/** Returns the problem if one of the packages is installed in an unsupported version. */
export function versionProblem(names: readonly OptionalPackage[]): PackageProblem | null {
  const install = installCommand(names);
  for (const name of names) {
    const version = findPackage(name)?.version;
    const range = SUPPORTED_VERSIONS[name];
    if (version && !satisfies(version, range)) {
      return { install, needs: `${name} ${range}, but ${version} is installed: ${install}` };
    }
  }
  return null;
}

/** Explains why packages could not be found or loaded. */
export function loadProblem(names: readonly OptionalPackage[], cause?: unknown): PackageProblem {
  const missing = names.find((name) => !findPackage(name));
  // npm leaves a package of the right version alone, even if it was built for another machine.
  const uninstall = missing ? '' : `npm uninstall ${names.join(' ')} && `;
  const install = uninstall + installCommand(names);
  const reason = missing ? 'is not installed' : `failed to load (${errorMessage(cause).split('\n')[0]})`;
  return { install, needs: `${missing ?? names.join(' and ')}, which ${reason}: ${install}`, cause };
}

/**
 * Checks the versions of a feature's packages, and then calls `load`. A package outside `node_modules`, as in
 * a bundled program, is loaded without a check.
 * @param refuse throws the feature's error
 */
export async function importPackages<T>(
  names: readonly OptionalPackage[],
  load: () => Promise<T>,
  refuse: (problem: PackageProblem) => never,
): Promise<T> {
  const problem = versionProblem(names);
  if (problem) refuse(problem);
  return load().catch((cause) => refuse(loadProblem(names, cause)));
}
