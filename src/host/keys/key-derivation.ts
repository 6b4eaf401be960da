import { getFips, pbkdf2, scrypt } from 'node:crypto';
import { promisify } from 'node:util';
import { deriveKey, type KeyDerivation } from '../../crypto/keys/keystore.js';

/** The memory that scrypt needs for each unit of its cost n, with r = 8. */
const SCRYPT_BLOCK_BYTES = 1024;

/**
 * Derives keystore keys in the thread pool of Node.js, so that timers and links keep running meanwhile. Pass
 * it to `createBankKeystoreWith` or `openBankKeystoreWith`.
 *
 * In FIPS mode OpenSSL has no scrypt. That of @noble/hashes then runs on this thread, and blocks it for
 * seconds.
 */
export const nodeKeyDerivation: KeyDerivation = async (request) => {
  if (request.function === 'scrypt' && getFips()) return deriveKey(request);
  const { password, salt, length } = request;
  const derived: Buffer =
    request.function === 'scrypt'
      ? await promisify<Uint8Array, Uint8Array, number, object, Buffer>(scrypt)(password, salt, length, {
          N: request.n,
          r: 8,
          p: 1,
          // The memory that scrypt needs, plus a margin for OpenSSL's overhead.
          maxmem: (request.n + 64) * SCRYPT_BLOCK_BYTES,
        })
      : await promisify(pbkdf2)(password, salt, request.iterations, length, 'sha256');
  // Copies the key, because the buffer may be a view of the shared pool of Node.js.
  const key = new Uint8Array(derived);
  derived.fill(0);
  return key;
};

/** Returns what an operator must know about FIPS mode, or null outside it. */
export function fipsNotice(): string | null {
  if (!getFips()) return null;
  return [
    'OpenSSL is in FIPS mode, but Concordat is not FIPS-validated.',
    'It takes scrypt, which protects keystores, from @noble/hashes, and most of its other cryptography from outside OpenSSL too.',
  ].join(' ');
}
