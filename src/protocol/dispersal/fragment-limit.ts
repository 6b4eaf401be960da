import { TAG_LENGTH } from '../../crypto/slices/dealing.js';
import { fragmentLength } from '../../crypto/slices/erasure.js';
import { MAX_PAYLOAD } from '../config/payload-size.js';
import { maxFaults, quorum } from '../config/quorum.js';

/** Most bytes of a fragment anywhere: of a payload that is not divided. */
export const MAX_FRAGMENT: number = fragmentLength(MAX_PAYLOAD + TAG_LENGTH, 1, 1);

/**
 * Most bytes of a fragment among so many banks: a payload is divided by q − f, which is the smallest where they bear the
 * most faults.
 */
export function maxFragment(banks: number): number {
  const faults = maxFaults(banks);
  return fragmentLength(MAX_PAYLOAD + TAG_LENGTH, quorum(banks, faults) - faults, banks);
}
