import { isReconciling, leavesOf } from '../../../../src/matching/core/matcher/candidates.js';
import type { IndexedMatch, PairMatches } from '../../../../src/matching/core/types.js';

/** Returns an object for each match: those with a leaf in their order, and then those with differences. */
export const allMatches = (result: PairMatches): IndexedMatch[] => [
  ...Array.from(leavesOf(result), ([, match]) => match),
  ...result.matches.filter((match) => !isReconciling(match)),
];
