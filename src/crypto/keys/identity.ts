import { ed25519 } from '@noble/curves/ed25519.js';
import { expectAnyBytes, expectBytes } from '../encoding/bytes.js';
import { nativeEd25519 } from './identity-native.js';

/**
 * Ed25519 (RFC 8032), the scheme of a bank's identity key.
 *
 * Verification is strict. Point encodings must be canonical, S must be below the group order (so signatures
 * are not malleable), and public keys of small order are rejected. It uses RFC 8032's cofactored equation, so
 * a key with a small-order component is accepted. Cofactorless implementations may judge such signatures
 * differently, so all banks of a consortium must use this one.
 *
 * On Node, `node:crypto` signs and serves as a fast path for verification. The JavaScript implementation
 * rechecks every signature that it rejects, and so defines what is valid.
 *
 * Messages are signed as given, so callers must put a domain into each. Signing in JavaScript is not
 * guaranteed to be constant-time, because the secret scalar is a bigint. Secret keys may remain in memory.
 */
export const identity = {
  /**
   * Derives the public key of a secret key.
   * @param secretKey 32 bytes
   * @returns 32 bytes
   * @throws `BytesError`
   */
  publicKey(secretKey: Uint8Array): Uint8Array {
    return ed25519.getPublicKey(expectBytes(secretKey, 32, 'secretKey'));
  },

  /**
   * Signs a message. The same key and message always give the same signature.
   * @param secretKey 32 bytes
   * @returns 64 bytes
   * @throws `BytesError`
   */
  sign(secretKey: Uint8Array, message: Uint8Array): Uint8Array {
    expectAnyBytes(message, 'message');
    expectBytes(secretKey, 32, 'secretKey');
    return nativeEd25519()?.sign(secretKey, message) ?? ed25519.sign(message, secretKey);
  },

  /**
   * Verifies a 64-byte signature under a 32-byte public key. Returns false for malformed arguments and never
   * throws.
   */
  verify(publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean {
    try {
      // Only noble may reject, so that all banks reach the same verdict on any runtime.
      if (nativeEd25519()?.accepts(publicKey, message, signature)) return true;
      return ed25519.verify(signature, message, publicKey, { zip215: false });
    } catch {
      return false;
    }
  },
} as const;
