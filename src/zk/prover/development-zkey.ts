import { brotliDecompressSync } from 'node:zlib';
import { readBounded } from '../tools/bounded-file.js';
import { inPackage } from '../tools/peers.js';

/** Where the development key is. */
export const DEVELOPMENT = inPackage('circuits/development.zkey.br');

/** The proving key whose trapdoor is public. */
export const developmentZkey = (): Buffer => brotliDecompressSync(readBounded(DEVELOPMENT));
