import type { Manifest } from '../../../../consortium/manifest/manifest.js';
import type { SignatureCounts } from '../../../../consortium/signing/counting-suite.js';
import type { IdentityScheme } from '../../../../consortium/signing/suite.js';
import { utf8 } from '../../../../crypto/encoding/bytes.js';
import { hash } from '../../../../crypto/hashes/hash.js';
import type { BankSecrets } from '../../../../crypto/keys/keys.js';

/** The length of an {@link Authenticator} signature in bytes. */
export const SIGNATURE_LENGTH = 64;

/**
 * Signs statements for one replica and verifies those of the others. Unlike MACs, signatures convince third
 * parties, which view changes and proofs of fault rely on.
 */
export interface Authenticator {
  /**
   * Returns a signature of {@link SIGNATURE_LENGTH} bytes. The caller makes the statement durable before it
   * sends the signature.
   */
  sign(statement: Uint8Array): Uint8Array;
  /** Returns whether `replica` signed the statement. Returns false for malformed input and never throws. */
  verify(replica: number, statement: Uint8Array, signature: Uint8Array): boolean;
}

/**
 * Creates an authenticator from the banks' Ed25519 identity keys. Its signatures are bound to one consortium
 * and one `purpose` (an engine's name and version), so they cannot be replayed in reconciliation or in
 * another engine.
 */
export function identityAuthenticator(options: {
  readonly manifest: Manifest;
  readonly identity: IdentityScheme;
  /** The secrets of this replica's bank, or null for an authenticator that only verifies. */
  readonly secrets: BankSecrets | null;
  readonly purpose: string;
}): Authenticator {
  const { manifest, identity, secrets, purpose } = options;
  const digest = (statement: Uint8Array): Uint8Array =>
    hash('replication', manifest.consortiumId, utf8(purpose), statement);
  return {
    sign: (statement) => {
      if (!secrets) throw new Error('this authenticator has no key');
      return secrets.sign(digest(statement), identity);
    },
    verify: (replica, statement, signature) => {
      const bank = manifest.banks[replica];
      return bank !== undefined && identity.verify(bank.identity, digest(statement), signature);
    },
  };
}

/** Wraps an authenticator so that it adds its signatures and verifications to `work`. */
export function countingAuthenticator(authenticator: Authenticator, work: SignatureCounts): Authenticator {
  return {
    sign: (statement) => {
      work.signatures++;
      return authenticator.sign(statement);
    },
    verify: (replica, statement, signature) => {
      work.verifications++;
      return authenticator.verify(replica, statement, signature);
    },
  };
}
