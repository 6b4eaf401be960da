import type { Manifest } from '../../../consortium/manifest/manifest.js';

/** The first time for an answer, in units of Δ: a round trip, the server's read or delay, and a margin. */
const TIMEOUT_DELTAS = 4;
/** That time doubles at most this often. */
const MAX_DOUBLINGS = 3;

/**
 * Returns the milliseconds that a fetching bank waits for a peer: 4Δ, doubled for each setback, up to 32Δ.
 */
export function answerTimeout({ parameters }: Pick<Manifest, 'parameters'>, setbacks: number): number {
  return TIMEOUT_DELTAS * 2 ** Math.min(setbacks, MAX_DOUBLINGS) * parameters.delta;
}
