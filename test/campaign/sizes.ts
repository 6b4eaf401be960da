/** Consortia of five and six banks, whose quorum exceeds 2f + 1. Their start barrier announces more, and their seals need more signers. */

import { maxFaults } from '../../src/consortium/manifest/quorum.js';
import { Random } from '../../src/virtual/random.js';

/** Draws five or six banks for this share of the seeds, and leaves the size of the others to their scenario. */
export function drawSize(seed: number, share: number): number | undefined {
  const random = new Random(seed).fork('size');
  return random.chance(share) ? random.pick([5, 6]) : undefined;
}

/** Returns 17, the fewest banks that have the linear start by themselves, for one seed in 25. */
export const largeSize = (seed: number): number | undefined => (seed % 25 === 10 ? 17 : undefined);

/** Returns the coverage of these sizes. It has no minimum, because `--banks` may fix the size. */
export const sizeCoverage = (size: number) => ({
  'five banks': size === 5,
  'six banks': size === 6,
  'more than 16 banks': size > 16,
  'more than 3f + 1 banks': size > 3 * maxFaults(size) + 1,
});
