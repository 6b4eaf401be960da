// Writes src/crypto/slices/reed-solomon-wasm.ts with the WebAssembly module and the licence of the installed
// Reed-Solomon package. Run it after upgrading that package and `npm run build`. A test fails if the file is out of date.
// Hexadecimal is longer than base64, but 3.6 kB shorter after gzip.
import { readFileSync, writeFileSync } from 'node:fs';
import { multiplicationTable } from '../dist/crypto/slices/reed-solomon-module.js';

const name = '@digitaldefiance/reed-solomon-erasure.wasm';
const module = new URL(import.meta.resolve(`${name}/wasm`));
const licence = readFileSync(new URL('../license.txt', module), 'utf8').trimEnd();
const bytes = readFileSync(module);
const table = multiplicationTable();
const start = bytes.indexOf(table);
if (start < 0) throw new Error('the module no longer contains the multiplication table');
writeFileSync(
  new URL('../src/crypto/slices/reed-solomon-wasm.ts', import.meta.url),
  `/*!
 * The text below is the WebAssembly module of ${name}, in hexadecimal, as
 * tools/inline-reed-solomon.mjs wrote it: Reed-Solomon over GF(2^8), under this licence:
 *
${licence.replaceAll(/^/gm, ' * ').replaceAll(/ +$/gm, '')}
 */

/** The WebAssembly module up to its multiplication table, in hexadecimal. */
export const BYTES_BEFORE_TABLE: string =
  '${bytes.toString('hex', 0, start)}';

/** The rest of the module after that table, in hexadecimal. */
export const BYTES_AFTER_TABLE: string =
  '${bytes.toString('hex', start + table.length)}';
`,
);
