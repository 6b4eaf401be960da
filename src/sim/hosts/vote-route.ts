import type { Manifest } from '../../protocol/config/manifest.js';
import type { VoteRoute } from '../../protocol/config/parameters.js';

/**
 * Returns the same manifest, but with the given route of votes whatever its size. Real consortia send votes to the leader only
 * above 32 banks. Campaigns and tests use this function to run that route cheaply, among a few banks.
 */
export function withVoteRoute(manifest: Manifest, route: VoteRoute = manifest.votes): Manifest {
  return route === manifest.votes ? manifest : Object.create(manifest, { votes: { value: route } });
}
