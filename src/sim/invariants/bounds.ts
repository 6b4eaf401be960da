import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { Dataset } from '../../data/records/dataset.js';
import type { CheckerFacts } from './facts.js';

/**
 * Returns the outliers: honest banks that differ from more than f honest banks on more than `maxDifferences`
 * keys. The protocol promises them neither inclusion nor a result. It keeps its promises to the other honest
 * banks as long as these form a quorum.
 *
 * @param datasets the dataset that each bank committed to, by index
 */
export function findOutliers(
  { honest, faults, maxDifferences = Number.POSITIVE_INFINITY }: CheckerFacts,
  datasets: readonly Dataset[],
): ReadonlySet<number> {
  const beyond = honest.filter((bank) => {
    const far = honest.filter(
      (other) => other !== bank && differ(datasets[bank]!, datasets[other]!) > maxDifferences,
    );
    return far.length > faults;
  });
  return new Set(beyond);

  function differ(a: Dataset, b: Dataset): number {
    // Two datasets cannot differ in more keys than they hold together, so small ones need no comparison.
    return a.size + b.size <= maxDifferences ? 0 : countDifferingKeys(a, b);
  }
}

/** Counts the keys that one dataset lacks, or that the two hold in different versions. */
function countDifferingKeys(a: Dataset, b: Dataset): number {
  let common = 0;
  let equal = 0;
  for (const entry of a.entries) {
    const other = b.get(entry.keyDigest);
    if (!other) continue;
    common++;
    if (equalBytes(entry.digest, other.digest)) equal++;
  }
  return a.size + b.size - common - equal;
}
