// Single BLS signatures, for callers that cannot wait for `loadBls` and have no proof of possession.
import { unlessRefused } from '../../errors/error.js';
import { nodeRequire } from '../hashes/node-crypto.js';
import { type BlstModule, blstBls, unlessThrown, verifyWithBlst } from './blst.js';
import { coreSign, coreVerify, decodePublicKey, SIGNATURE_DST } from './core.js';
import { NATIVE_PACKAGE } from './load.js';
import { failedSelfTest } from './self-test.js';

/** Sign and Verify of draft-irtf-cfrg-bls-signature-05 §3.3. Both backends give the same results. */
export interface SingleSignatures {
  readonly name: 'noble' | 'blst';
  /** @throws `BLS_SECRET_KEY_INVALID`. */
  sign(secretKey: Uint8Array, message: Uint8Array): Uint8Array;
  /** Returns false for a malformed key or signature, and never throws. */
  verify(publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean;
}

const withNoble: SingleSignatures = {
  name: 'noble',
  sign: (secretKey, message) => coreSign(secretKey, message, SIGNATURE_DST),
  verify(publicKey, message, signature) {
    const key = unlessRefused(() => decodePublicKey(publicKey));
    return key !== null && coreVerify(key, message, signature, SIGNATURE_DST);
  },
};

/** Returns the backend of a native module that passes its self-test, and that of noble otherwise. */
export function singleSignaturesOf(blst: BlstModule | null): SingleSignatures {
  if (blst === null || failedSelfTest(blst) !== null) return withNoble;
  return {
    name: 'blst',
    sign: blstBls(blst).sign,
    verify: (publicKey, message, signature) => verifyWithBlst(blst, publicKey, message, signature),
  };
}

let loaded: SingleSignatures | undefined;

/** Returns the fastest backend that works. The first call loads it. */
export function singleSignatures(): SingleSignatures {
  loaded ??= singleSignaturesOf(
    unlessThrown(() => nodeRequire(NATIVE_PACKAGE, import.meta.url) as BlstModule),
  );
  return loaded;
}
