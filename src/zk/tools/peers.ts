import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { zkError } from './zk-error.js';

/**
 * The exact versions of the optional packages. Another version of circom may number the wires differently,
 * which would invalidate the Groth16 keys.
 */
export const PEERS = { snarkjs: '0.7.6', circom2: '0.2.23' } as const;

const { resolve } = createRequire(import.meta.url);

/** Resolves a path relative to the root of this package. */
export const inPackage = (path: string): string => join(dirname(resolve('concordat/package.json')), path);

/**
 * Finds the folder of an optional package without loading it, and checks its version.
 * @throws `ZK_PACKAGE_MISSING`
 */
export function peerFolder(name: keyof typeof PEERS): string {
  const folder = resolve
    .paths(name)
    ?.map((path) => join(path, name))
    .find((path) => existsSync(join(path, 'package.json')));
  if (folder && JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')).version === PEERS[name])
    return folder;
  const install = `npm install snarkjs@${PEERS.snarkjs} circom2@${PEERS.circom2}`;
  return zkError({ code: 'ZK_PACKAGE_MISSING', install }, `proofs need two more packages: ${install}`);
}
