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
  const counted =
    <Args extends unknown[], Result>(kind: keyof SignatureCounts, operation: (...args: Args) => Result) =>
    (...args: Args) => {
      work[kind]++;
      return operation(...args);
    };
  const { bls, vrf, identity } = suite;
  return {
    ...suite,
    bls: {
      ...bls,
      sign: counted('signatures', bls.sign),
      verify: counted('verifications', bls.verify),
      fastAggregateVerify: counted('verifications', bls.fastAggregateVerify),
      aggregateVerify: counted('verifications', bls.aggregateVerify),
    },
    vrf: {
      ...vrf,
      prove: counted('signatures', vrf.prove),
      verify: counted('verifications', vrf.verify),
    },
    identity: {
      sign: counted('signatures', identity.sign),
      verify: counted('verifications', identity.verify),
    },
  };
}
