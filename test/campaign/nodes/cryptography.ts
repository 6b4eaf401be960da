/** The keys and the simulated signatures of campaigns of nodes, which would otherwise spend most of their time on curves. */

import { createHash } from 'node:crypto';
import { defaultSuite, type Suite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { equalBytes, toHex } from '../../../src/crypto/encoding/bytes.js';
import type { identity } from '../../../src/crypto/keys/identity.js';
import { loadRistretto } from '../../../src/crypto/oprf/ristretto-load.js';
import { nobleRistretto } from '../../../src/crypto/oprf/ristretto-noble.js';
import { OUTPUT_LENGTH, PROOF_LENGTH, type Vrf } from '../../../src/crypto/vrf/vrf.js';
import type { ClusterOptions } from '../../../src/testing/cluster.js';
import { type BankKeys, drawKeys } from '../../../src/virtual/consortium.js';
import { memoisedSuite } from '../../../src/virtual/memoised-suite.js';
import { Random } from '../../../src/virtual/random.js';
import { simulatedSuite } from '../consensus/signatures.js';

/** Returns the suite and the keys for one cluster. */
export type Cryptography = () => Required<Pick<ClusterOptions, 'suite' | 'keysOf'>>;

const digest = (outputLength: number, ...parts: Uint8Array[]): Uint8Array =>
  new Uint8Array(createHash('shake256', { outputLength }).update(Buffer.concat(parts)).digest());

/**
 * Loads the backends. Commitments, dispersal and the OPRF stay real.
 * @param hasRealVrf keeps the VRF too, whose proofs the invariant checker reads
 */
export async function loadCryptography({ hasRealVrf = false } = {}): Promise<Cryptography> {
  const real = defaultSuite(await loadBls(), await loadRistretto());
  const signatures = simulatedSuite(real.bls);
  const vrfSecrets = new Map<string, Uint8Array>();
  const vrf: Vrf = {
    suite: real.vrf.suite,
    publicKey: (secret) => real.vrf.publicKey(secret),
    prove: (secret, alpha) => digest(PROOF_LENGTH, secret, alpha),
    proofToHash: (proof) => digest(OUTPUT_LENGTH, proof),
    verify: (key, alpha, proof) =>
      equalBytes(proof, vrf.prove(vrfSecrets.get(toHex(key))!, alpha)) ? vrf.proofToHash(proof) : null,
  };
  const known = new Map<string, BankKeys>();
  function keysOf(name: string): BankKeys {
    if (known.has(name)) return known.get(name)!;
    const keys = drawKeys(signatures.bls, new Random(name));
    // The simulated verifiers look up the secret key that belongs to a public one.
    (signatures.identity as typeof identity).publicKey(keys.secrets.identity);
    vrfSecrets.set(toHex(keys.publicKeys.vrf), keys.secrets.vrf);
    known.set(name, keys);
    return keys;
  }
  return () => {
    const suite: Suite = { ...memoisedSuite(real), ...signatures, ...(!hasRealVrf && { vrf }) };
    return { suite, keysOf };
  };
}

/** Gives the DKG, which always computes with noble, the faster backend with the same results. Returns a function that undoes this. */
export async function speedUpKeyGeneration(): Promise<() => void> {
  const original = { ...nobleRistretto };
  const { isElement, multiply, multiplyBase, add, sum } = await loadRistretto();
  Object.assign(nobleRistretto, { isElement, multiply, multiplyBase, add, sum });
  return () => void Object.assign(nobleRistretto, original);
}
