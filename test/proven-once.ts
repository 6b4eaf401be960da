import { expect } from 'vitest';
import { ProvenKey } from '../src/crypto/bls/bls.js';

// Every command that reads a manifest checks each bank's proof of possession, by a pairing in JavaScript. A process of tests checks
// the same bytes once. Refusals are not remembered, and nothing is in the tests of the cryptography.

const { prove } = ProvenKey;
const known = new Map<string, ProvenKey>();

function proveOnce(key: Uint8Array, possession: Uint8Array): ProvenKey {
  const isCrypto = /test[\\/]crypto[\\/]/.test(expect.getState().testPath ?? '');
  if (isCrypto || !(key instanceof Uint8Array && possession instanceof Uint8Array))
    return prove(key, possession);
  const name = `${key.join()} ${possession.join()}`;
  if (!known.has(name)) known.set(name, prove(key, possession));
  return known.get(name)!;
}

// This file is run again before each file of tests.
if (prove.name !== proveOnce.name) ProvenKey.prove = proveOnce;
