/** Consortia of five and six banks, whose quorum exceeds 2f + 1. The start barrier announces more in them. */

import { Random } from '../../src/virtual/random.js';

/** Draws five or six banks for some seeds, and leaves the size of the others to their scenario. */
export function drawSize(seed: number): number | undefined {
  const random = new Random(seed).fork('size');
  return random.chance(0.25) ? random.pick([5, 6]) : undefined;
}

/** Returns the coverage of these sizes. It has no minimum, because `--banks` may fix the size. */
export const sizeCoverage = (size: number) => ({ 'five banks': size === 5, 'six banks': size === 6 });
