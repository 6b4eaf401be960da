import { utf8 } from '../../crypto/encoding/bytes.js';
import { hash } from '../../crypto/hashes/hash.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import type { IdentityScheme } from '../../protocol/signing/suite.js';

/** Length of a {@link Authenticator} signature in bytes. */
export const SIGNATURE_LENGTH = 64;

/**
 * Signs what one replica says in its own name, and checks what the others signed. Whoever holds a signature can show it to
 * everybody: that is what makes a view change, or a proof of fault, believable.
 */
export interface Authenticator {
  /** {@link SIGNATURE_LENGTH} bytes over a statement. The statement is durable before the signature is sent. */
  sign(statement: Uint8Array): Uint8Array;
  /** Whether replica `replica` signed this statement. False on anything malformed; never throws. */
  verify(replica: number, statement: Uint8Array, signature: Uint8Array): boolean;
}

/**
 * Signatures with the banks' Ed25519 identity keys. They hold in one consortium and for one `purpose` (an engine's name, with a
 * version): none can be taken for a statement of reconciliation or of another engine.
 */
export function identityAuthenticator(options: {
  readonly manifest: Manifest;
  readonly identity: IdentityScheme;
  /** The 32-byte secret identity key of this replica. */
  readonly secretKey: Uint8Array;
  readonly purpose: string;
}): Authenticator {
  const { manifest, identity, secretKey, purpose } = options;
  const digest = (statement: Uint8Array): Uint8Array =>
    hash('replication', manifest.consortiumId, utf8(purpose), statement);
  return {
    sign: (statement) => identity.sign(secretKey, digest(statement)),
    verify: (replica, statement, signature) => {
      const bank = manifest.banks[replica];
      return bank !== undefined && identity.verify(bank.identity, digest(statement), signature);
    },
  };
}

/** An authenticator that counts its work; otherwise it is the one given. */
export function countedAuthenticator(authenticator: Authenticator): Authenticator & {
  /** Signatures made so far. */
  readonly signatures: number;
  /** Signatures checked so far. */
  readonly verifications: number;
} {
  let [signatures, verifications] = [0, 0];
  return {
    sign: (statement) => {
      signatures++;
      return authenticator.sign(statement);
    },
    verify: (replica, statement, signature) => {
      verifications++;
      return authenticator.verify(replica, statement, signature);
    },
    get signatures() {
      return signatures;
    },
    get verifications() {
      return verifications;
    },
  };
}
