// The library's WebAssembly module has the multiplication table of GF(2^8) as data. The table takes 64 KiB and does not compress,
// so the source omits it and this file puts it back. A test compares the result with the library's file.

import { joinBytes } from '../encoding/bytes.js';
import { multiplicationTable } from './galois-field.js';
import { BYTES_AFTER_TABLE, BYTES_BEFORE_TABLE } from './reed-solomon-wasm.js';

const fromBase64 = (text: string): Uint8Array =>
  Uint8Array.from(atob(text), (character) => character.charCodeAt(0));

/** Returns the library's WebAssembly module, byte for byte. */
export const reedSolomonModule = (): Uint8Array =>
  joinBytes([fromBase64(BYTES_BEFORE_TABLE), multiplicationTable(), fromBase64(BYTES_AFTER_TABLE)]);
