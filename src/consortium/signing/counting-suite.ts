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
  const { bls, vrf, identity } = suite;
  return {
    ...suite,
    bls: {
      ...bls,
      sign: (secret, message) => signed(bls.sign(secret, message)),
      verify: (key, message, signature) => checked(bls.verify(key, message, signature)),
      fastAggregateVerify: (keys, message, signature) =>
        checked(bls.fastAggregateVerify(keys, message, signature)),
      aggregateVerify: (keys, messages, signature) => checked(bls.aggregateVerify(keys, messages, signature)),
    },
    vrf: {
      ...vrf,
      prove: (secret, alpha) => signed(vrf.prove(secret, alpha)),
      verify: (key, alpha, proof) => checked(vrf.verify(key, alpha, proof)),
    },
    identity: {
      sign: (secret, message) => signed(identity.sign(secret, message)),
      verify: (key, message, signature) => checked(identity.verify(key, message, signature)),
    },
  };
}
