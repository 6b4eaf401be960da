import type { Bls } from '../../crypto/bls/bls.js';
import type { Suite } from './suite.js';

/** Counts of a bank's signature operations. Verifying an aggregate counts once. */
export interface SignatureCounts {
  /** Signatures and VRF proofs made. */
  signatures: number;
  /** Signatures, aggregates and VRF proofs checked. */
  verifications: number;
}

/** Wraps a suite so that it adds its signature operations to `work`. */
export function countingSuite(suite: Suite, work: SignatureCounts): Suite {
  const signed = <T>(result: T): T => {
    work.signatures++;
    return result;
  };
  const checked = <T>(result: T): T => {
    work.verifications++;
    return result;
  };
  const { bls, vrf, identity, dispersal, ristretto } = suite;
  return {
    ristretto,
    bls: {
      ...methodsOf(bls),
      sign: (secret, message) => signed(bls.sign(secret, message)),
      verify: (key, message, signature) => checked(bls.verify(key, message, signature)),
      fastAggregateVerify: (keys, message, signature) =>
        checked(bls.fastAggregateVerify(keys, message, signature)),
      aggregateVerify: (keys, messages, signature) => checked(bls.aggregateVerify(keys, messages, signature)),
    },
    vrf: {
      suite: vrf.suite,
      publicKey: (secret) => vrf.publicKey(secret),
      prove: (secret, alpha) => signed(vrf.prove(secret, alpha)),
      proofToHash: (proof) => vrf.proofToHash(proof),
      verify: (key, alpha, proof) => checked(vrf.verify(key, alpha, proof)),
    },
    identity: {
      sign: (secret, message) => signed(identity.sign(secret, message)),
      verify: (key, message, signature) => checked(identity.verify(key, message, signature)),
    },
    dispersal,
  };
}

/** Copies a BLS backend into a plain object, so that single methods can be replaced. */
export function methodsOf(bls: Bls): Bls {
  return {
    name: bls.name,
    ...(bls.fallback === undefined ? {} : { fallback: bls.fallback }),
    publicKey: (secret) => bls.publicKey(secret),
    sign: (secret, message) => bls.sign(secret, message),
    provePossession: (secret) => bls.provePossession(secret),
    proveKey: (key, possession) => bls.proveKey(key, possession),
    proveKeys: (batch) => bls.proveKeys(batch),
    verify: (key, message, signature) => bls.verify(key, message, signature),
    aggregate: (signatures) => bls.aggregate(signatures),
    fastAggregateVerify: (keys, message, signature) => bls.fastAggregateVerify(keys, message, signature),
    aggregateVerify: (keys, messages, signature) => bls.aggregateVerify(keys, messages, signature),
    verifyBatch: (keys, messages, signatures) => bls.verifyBatch(keys, messages, signatures),
  };
}
