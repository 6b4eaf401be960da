import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { findPackage, loadProblem, versionProblem } from '../../../system/optional-packages.js';
import { throwZkError } from './zk-error.js';

const PEERS = ['snarkjs', 'circom2'] as const;

const { resolve } = createRequire(import.meta.url);

/** Resolves a path relative to the root of this package. */
export const inPackage = (path: string): string => join(dirname(resolve('concordat/package.json')), path);

/**
 * Finds the folder of an optional package without loading it, and checks its version.
 * @throws `ZK_PACKAGE_MISSING`
 */
export function peerFolder(name: (typeof PEERS)[number]): string {
  const found = findPackage(name);
  const problem = versionProblem(PEERS);
  if (found && !problem) return found.folder;
  const { install, needs } = problem ?? loadProblem(PEERS);
  return throwZkError({ code: 'ZK_PACKAGE_MISSING', install }, `proofs need ${needs}`);
}
