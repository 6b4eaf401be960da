// SHA-512 (FIPS 180-4), by `node:crypto` where the runtime has it and by @noble/hashes elsewhere.

import { sha512 as nobleSha512 } from '@noble/hashes/sha2.js';
import { nativeCrypto } from './sha256.js';

function digestOf(message: Uint8Array): Uint8Array<ArrayBuffer> {
  const buffer = nativeCrypto()?.hash('sha512', message, 'buffer') ?? nobleSha512(message);
  // A Buffer's `slice` does not copy, so callers get a plain array.
  const digest = new Uint8Array(buffer);
  buffer.fill(0);
  return digest;
}

/**
 * Computes the 64-byte digest of a message. It has the properties of a noble hash, which `expand_message_xmd`
 * reads.
 */
export const sha512: typeof nobleSha512 = /* @__PURE__ */ Object.assign(digestOf, nobleSha512);
