import { expect } from 'vitest';
import { ProvenKey } from '../src/crypto/bls/bls.js';

// Every command that reads a manifest checks each bank's proof of possession, by a pairing in JavaScript. A process of tests checks
// the same bytes once. Refusals are not remembered, and nothing is in the tests of the cryptography.

function once<A extends Uint8Array[]>(make: (...args: A) => ProvenKey) {
  const known = new Map<string, ProvenKey>();
  return function remembered(...args: A): ProvenKey {
    const isCrypto = /test[\\/]crypto[\\/]/.test(expect.getState().testPath ?? '');
    if (isCrypto || !args.every((each) => each instanceof Uint8Array)) return make(...args);
    const name = args.join(' ');
    if (!known.has(name)) known.set(name, make(...args));
    return known.get(name)!;
  };
}

// This file is run again before each file of tests.
if (ProvenKey.prove.name !== 'remembered') {
  ProvenKey.prove = once(ProvenKey.prove);
  ProvenKey.ofSecret = once(ProvenKey.ofSecret);
}
