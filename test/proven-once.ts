import { expect, vi } from 'vitest';
import { ProvenKey, proveEach } from '../src/crypto/bls/bls.js';
import type * as core from '../src/crypto/bls/core.js';
import type * as keys from '../src/crypto/keys/keys.js';

// Memoises key derivation and proofs of possession within a test process. Every command that opens a keystore
// derives keys and proves their possession, and every command that reads a manifest checks those proofs, all
// in slow JavaScript. Failures are not memoised, and the tests of the cryptography bypass the cache.

const isCryptoTest = () => /test[\\/]crypto[\\/]/.test(expect.getState().testPath ?? '');

function once<A extends (Uint8Array | string | undefined)[], T>(
  make: (...args: A) => T,
  copy = (made: T) => made,
) {
  const known = new Map<string, T>();
  return function remembered(...args: A): T {
    const isPlain = args.every(
      (each) => each instanceof Uint8Array || typeof each === 'string' || each === undefined,
    );
    if (isCryptoTest() || !isPlain) return make(...args);
    const name = JSON.stringify(args.map((each) => (each instanceof Uint8Array ? [...each] : each)));
    if (!known.has(name)) known.set(name, make(...args));
    return copy(known.get(name)!);
  };
}

vi.mock('../src/crypto/bls/core.js', async (original) => {
  const actual = await original<typeof core>();
  return { ...actual, provePossession: once(actual.provePossession, (proof) => proof.slice()) };
});

vi.mock('../src/crypto/keys/keys.js', async (original) => {
  const actual = await original<typeof keys>();
  // Each caller gets a copy, because it may erase the secrets.
  return {
    ...actual,
    deriveSecrets: once(actual.deriveSecrets, (secrets) => new actual.BankSecrets(secrets)),
  };
});

// This module runs again before each test file, and must wrap the functions only once.
if (ProvenKey.prove.name !== 'remembered') {
  ProvenKey.prove = once(ProvenKey.prove);
  const { proveAll } = ProvenKey;
  ProvenKey.proveAll = (batch, weightedSum) =>
    isCryptoTest() ? proveAll(batch, weightedSum) : proveEach(batch, ProvenKey.prove);
  const { ofSecret } = ProvenKey;
  const ofSecretOnce = once((secretKey: Uint8Array) => ofSecret(secretKey));
  ProvenKey.ofSecret = (secretKey, bls) => (bls ? ofSecret(secretKey, bls) : ofSecretOnce(secretKey));
}
