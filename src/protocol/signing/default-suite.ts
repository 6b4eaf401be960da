import type { Bls } from '../../crypto/bls/bls.js';
import { ell2 } from '../../crypto/hashes/vrf.js';
import { identity } from '../../crypto/keys/identity.js';
import type { Ristretto } from '../../crypto/oprf/ristretto.js';
import { nobleRistretto } from '../../crypto/oprf/ristretto-noble.js';
import { pedersen, SharingCommitments } from '../../crypto/sharing/verifiable-sharing.js';
import { Dealing } from '../../crypto/slices/dealing.js';
import type { DispersalScheme, Suite } from './suite.js';

const dispersal: DispersalScheme = {
  dealing: Dealing.accept,
  statistics: (threshold, width, commitments) =>
    SharingCommitments.decode(pedersen(width), threshold, commitments),
};

/**
 * Returns the suite that every bank runs on: ECVRF-EDWARDS25519-SHA512-ELL2, strict Ed25519, and the given
 * backends.
 * @param ristretto under the `private` profile, pass `await oprf.loadRistretto()`: the default, noble, gives
 * the same bytes several times more slowly
 */
export function defaultSuite(bls: Bls, ristretto: Ristretto = nobleRistretto): Suite {
  return { bls, vrf: ell2, identity, dispersal, ristretto };
}
