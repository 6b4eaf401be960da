import type { VoteRoute } from '../../../src/consortium/consensus/committee.js';
import type { Manifest } from '../../../src/consortium/manifest/manifest.js';

/**
 * Returns the same manifest, but with votes sent to all banks or only to the leader, as `route` says. Real
 * consortia use the leader route only above 16 banks; this lets campaigns and tests run it cheaply, among a
 * few.
 */
export function withVoteRoute(manifest: Manifest, route: VoteRoute = manifest.votes): Manifest {
  return route === manifest.votes ? manifest : Object.create(manifest, { votes: { value: route } });
}

/**
 * Returns the same manifest, but with any statistics secret-shared, so that every input deals. Real consortia do that
 * only under `guarded` and `private`, or with proofs; this lets tests of dispersal run without the cost of an OPRF or a prover.
 */
export function withSecretSharing(manifest: Manifest): Manifest {
  return manifest.totalsRoute === 'leader'
    ? Object.create(manifest, { totalsRoute: { value: 'sharing' } })
    : manifest;
}
