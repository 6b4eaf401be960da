import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { zkError } from './zk-error.js';

/** Exact: another compiler may number wires otherwise, and keys are made for one numbering. */
export const PEERS = { snarkjs: '0.7.6', circom2: '0.2.23' } as const;

const { resolve } = createRequire(import.meta.url);

/** A path from the root of this package, wherever in it this was compiled to. */
export const inPackage = (path: string): string => join(dirname(resolve('concordat/package.json')), path);

/** The folder of an optional package, which is not loaded. @throws `ZK_PACKAGE_MISSING` */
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
