import { columnKey } from './normalise.js';

/** The length to which names are cut before they are compared, which bounds the work. */
const MAX_COMPARED = 64;

/**
 * Returns the candidate that is most similar to one of the `targets`, ignoring case and extra white space, or
 * null if none matches in at least half of its characters.
 */
export function nearestName(candidates: readonly string[], targets: readonly string[]): string | null {
  let nearest: { name: string; share: number } | null = null;
  for (const name of candidates) {
    for (const target of targets) {
      const a = columnKey(name).slice(0, MAX_COMPARED);
      const b = columnKey(target).slice(0, MAX_COMPARED);
      if (a === '') continue;
      const share = editDistance(a, b) / Math.max(a.length, b.length);
      if (share <= 0.5 && share < (nearest?.share ?? 1)) nearest = { name, share };
    }
  }
  return nearest?.name ?? null;
}

/** Returns the end of an error message that suggests a known name, or an empty text if none is similar. */
export function didYouMean(unknown: string, known: readonly string[]): string {
  const nearest = nearestName(known, [unknown]);
  return nearest === null ? '' : `; did you mean "${nearest}"?`;
}

/** Returns the Levenshtein distance between two texts. */
function editDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, i) => i);
  for (let i = 1; i <= a.length; i++) {
    const next = [i];
    for (let j = 1; j <= b.length; j++) {
      next.push(Math.min(row[j]! + 1, next[j - 1]! + 1, row[j - 1]! + (a[i - 1] === b[j - 1] ? 0 : 1)));
    }
    row = next;
  }
  return row[b.length]!;
}
