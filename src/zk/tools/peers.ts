import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { zkError } from './zk-error.js';

/** Exact: another compiler may number wires otherwise, and keys are made for one numbering. */
export const PEERS = { snarkjs: '0.7.6', circom2: '0.2.23' } as const;

/** A path from the root of this package. */
export const inPackage = (path: string): string =>
  fileURLToPath(new URL(`../../../${path}`, import.meta.url));

/** The folder of an optional package, which is not loaded. @throws `ZK_PACKAGE_MISSING` */
export function peerFolder(name: keyof typeof PEERS): string {
  const folder = createRequire(import.meta.url)
    .resolve.paths(name)
    ?.map((path) => join(path, name))
    .find((path) => existsSync(join(path, 'package.json')));
  if (folder && JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')).version === PEERS[name])
    return folder;
  const install = `npm install snarkjs@${PEERS.snarkjs} circom2@${PEERS.circom2}`;
  return zkError({ code: 'ZK_PACKAGE_MISSING', install }, `proofs need two more packages: ${install}`);
}
