import { hkdfModR } from 'micro-key-producer/bls.js';
import { utf8 } from '../crypto/encoding/bytes.js';
import { hash } from '../crypto/hashes/hash.js';
import { BankSecrets } from '../crypto/keys/keys.js';

/**
 * Derives the secrets of a simulated bank from 32 bytes, with one hash for each. A real bank derives them
 * from a mnemonic, which is slow by design. Do not use this for real keys, because intermediate values are
 * not erased.
 */
export function dryRunSecrets(entropy: Uint8Array): BankSecrets {
  const secretFor = (purpose: string) => hash('simulation', entropy, utf8(purpose));
  return new BankSecrets({
    bls: hkdfModR(secretFor('bls')),
    identity: secretFor('identity'),
    vrf: secretFor('vrf'),
    x25519: secretFor('x25519'),
    vault: secretFor('vault'),
  });
}
