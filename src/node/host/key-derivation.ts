import { pbkdf2, scrypt } from 'node:crypto';
import { promisify } from 'node:util';
import type { KeyDerivation } from '../../crypto/keys/keystore-derivation.js';

/** What scrypt takes for each step of its cost n, with r = 8. */
const SCRYPT_BLOCK_BYTES = 1024;

/**
 * Derives the keys of keystores in threads of Node: a process goes on with its timers and links meanwhile. For
 * `openBankKeystoreWith` and `decryptKeystoreWith`.
 *
 * @example
 * ```ts
 * import { readFileSync } from 'node:fs';
 * import { bls, keys } from 'concordat/crypto';
 * import { nodeKeyDerivation } from 'concordat/node';
 *
 * const document = JSON.parse(readFileSync('bank-a.keystore.json', 'utf8'));
 * const backend = await bls.loadBls();
 * const secrets = await keys.openBankKeystoreWith(nodeKeyDerivation, document, 'correct horse battery', backend);
 * ```
 */
export const nodeKeyDerivation: KeyDerivation = async (request) => {
  const { password, salt, length } = request;
  const derived: Buffer =
    request.function === 'scrypt'
      ? await promisify<Uint8Array, Uint8Array, number, object, Buffer>(scrypt)(password, salt, length, {
          N: request.n,
          r: 8,
          p: 1,
          // As much as it takes, and a little for what OpenSSL adds.
          maxmem: (request.n + 64) * SCRYPT_BLOCK_BYTES,
        })
      : await promisify(pbkdf2)(password, salt, request.iterations, length, 'sha256');
  // Not a view of Node's pool, which others share.
  const key = new Uint8Array(derived);
  derived.fill(0);
  return key;
};
