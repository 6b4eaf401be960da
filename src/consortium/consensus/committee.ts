/**
 * The facts about a consortium on which consensus depends. A manifest has them all, but consensus does not
 * know manifests.
 */

import type { ProvenKey } from '../../crypto/bls/bls.js';

/** The banks that vote, as far as they are needed to verify certificates. */
export interface Voters {
  /** The digest that identifies the consortium. Every signed statement includes it. */
  readonly consortiumId: Uint8Array;
  /** The banks' BLS keys, by index. */
  readonly keys: readonly ProvenKey[];
  /** n, the number of banks. */
  readonly size: number;
  /** f, the number of Byzantine banks that are tolerated. */
  readonly faults: number;
  /** The size of a quorum. Any two quorums share an honest bank. */
  readonly quorum: number;
}

/** The recipients of the votes for a view's last proposal: `all` banks, or only the `leader`. */
export type VoteRoute = 'all' | 'leader';

/** The banks that run consensus, with the timing and the route of votes that they have agreed on. */
export interface Committee extends Voters {
  /** Δ, the longest delay of a message, in milliseconds. */
  readonly delta: number;
  /** The milliseconds that are allowed for making and verifying proofs; 0 if there are none. */
  readonly provingTime: number;
  readonly votes: VoteRoute;
}
