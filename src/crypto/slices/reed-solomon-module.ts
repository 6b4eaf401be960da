// The library's WebAssembly module has the multiplication table of GF(2^8) as data. The table takes 64 KiB and does not compress,
// so the source omits it and this file puts it back. A test compares the result with the library's file.

import { fromHex, joinBytes } from '../encoding/bytes.js';
import { BYTES_AFTER_TABLE, BYTES_BEFORE_TABLE } from './reed-solomon-wasm.js';

/** The field's modulus, x^8 + x^4 + x^3 + x^2 + 1. */
const MODULUS = 0x11d;

/** Returns the table that has the product a·b at index 256a + b. */
export function multiplicationTable(): Uint8Array {
  const table = new Uint8Array(256 * 256);
  for (let a = 0; a < 256; a++)
    for (let b = 1; b < 256; b++) {
      // a·b = x·(a·⌊b/2⌋), plus a if b is odd.
      const doubled = table[256 * a + (b >> 1)]! << 1;
      const reduced = doubled > 255 ? doubled ^ MODULUS : doubled;
      table[256 * a + b] = b & 1 ? reduced ^ a : reduced;
    }
  return table;
}

/** Returns the library's WebAssembly module, byte for byte. */
export const reedSolomonModule = (): Uint8Array =>
  joinBytes([fromHex(BYTES_BEFORE_TABLE), multiplicationTable(), fromHex(BYTES_AFTER_TABLE)]);
