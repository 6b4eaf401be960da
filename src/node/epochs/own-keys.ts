import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { Suite } from '../../consortium/signing/suite.js';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import { nodeError } from './node-error.js';

/**
 * Returns a bank's index, after checking that the secrets match its keys in the manifest.
 * @throws `NODE_BANK_UNKNOWN` or `NODE_KEYS_MISMATCH`
 */
export function ownIndex(manifest: Manifest, bank: string, secrets: BankSecrets, suite: Suite): number {
  const index = manifest.indexOf(bank);
  if (index < 0) throw nodeError({ code: 'NODE_BANK_UNKNOWN', bank }, `the manifest has no bank ${bank}`);
  const entry = manifest.banks[index]!;
  const bls = secrets.use('bls', (key) => suite.bls.publicKey(key));
  if (!equalBytes(bls, entry.bls) || !equalBytes(secrets.publicIdentity(), entry.identity)) {
    throw nodeError({ code: 'NODE_KEYS_MISMATCH', bank }, `the secrets do not belong to ${bank}`);
  }
  return index;
}
