// The key stream of ChaCha20 (RFC 8439), by `node:crypto` where the runtime has that cipher and
// by @noble/ciphers elsewhere. A table needs 96 bytes of salts for each row.

import { chacha20 } from '@noble/ciphers/chacha.js';
import { nodeCrypto } from './node-crypto.js';

/** Up to this many bytes, setting up the native cipher takes longer than it saves. */
const SHORT_BYTES = 512;
const NONCE = new Uint8Array(12);

const host = nodeCrypto();
/**
 * The native module. Null also where OpenSSL lacks the cipher, or may not use it because it is in FIPS mode.
 */
const native = host?.getCiphers?.().includes('chacha20') && !host.getFips?.() ? host : null;

/**
 * Overwrites `stream`, which must hold zeros, with the key stream under the nonce zero.
 * @param key 32 bytes, used for one stream only
 * @param block the number of the first block of 64 bytes, below 2^32
 */
export function fillKeyStream(key: Uint8Array, block: number, stream: Uint8Array): void {
  if (!native || stream.length <= SHORT_BYTES) {
    chacha20(key, NONCE, stream, stream, block);
    return;
  }
  // OpenSSL takes the block counter, little-endian, and the nonce as one initialisation vector.
  const vector = new Uint8Array(16);
  new DataView(vector.buffer).setUint32(0, block, true);
  const cipher = native.createCipheriv('chacha20', key, vector);
  const output = cipher.update(stream);
  // This erases OpenSSL's copy of the key.
  cipher.final();
  stream.set(output);
  output.fill(0);
}
