import { equalBytes } from '../../crypto/encoding/bytes.js';
import { hash } from '../../crypto/hashes/hash.js';
import { identity } from '../../crypto/keys/identity.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { nodeError } from './node-error.js';

/**
 * Returns a bank's index, after checking that the secrets match its keys in the manifest. An identity key
 * inside a PKCS#11 token is checked with a test signature.
 * @throws `NODE_BANK_UNKNOWN` or `NODE_KEYS_MISMATCH`
 */
export function ownIndex(manifest: Manifest, bank: string, secrets: BankSecrets, suite: Suite): number {
  const index = manifest.indexOf(bank);
  if (index < 0) throw nodeError({ code: 'NODE_BANK_UNKNOWN', bank }, `the manifest has no bank ${bank}`);
  const keys = {
    bls: secrets.use('bls', (key) => suite.bls.publicKey(key)),
    identity: secrets.use('identity', identity.publicKey),
  };
  const entry = manifest.banks[index]!;
  const probe = hash('link-key');
  const signs = (key: Uint8Array) =>
    suite.identity.verify(entry.identity, probe, suite.identity.sign(key, probe));
  if (
    !equalBytes(keys.bls, entry.bls) ||
    !(equalBytes(keys.identity, entry.identity) || secrets.use('identity', signs))
  )
    throw nodeError({ code: 'NODE_KEYS_MISMATCH', bank }, `the secrets do not belong to ${bank}`);
  return index;
}
