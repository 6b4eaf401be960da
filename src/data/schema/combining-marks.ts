// Unicode normalisation (UAX #15) in time that grows with the text. The runtime puts combining marks into
// canonical order by insertion, which is quadratic: a cell of 150,000 marks would take ten seconds.

/**
 * Matches more marks in a row than any language needs (UAX #15, §13). The two letters are half-width voicing
 * marks, which NFKC makes into combining ones.
 */
const LONG_RUN = /[\p{M}\uff9e\uff9f]{32,}/gu;
/** Up to this length, a text is normalised quickly whatever it holds. */
const SHORT_TEXT = 256;
/** The marks of the lowest and of the highest combining class. */
const OVERLAY = '\u0334';
const IOTA_SUBSCRIPT = '\u0345';

/** Returns the same as the runtime's own normalisation, but sorts long runs of marks for it first. */
export function normalised(text: string, form: 'NFC' | 'NFKC' | 'NFKD'): string {
  const decomposed = (mark: string): string => mark.normalize(form === 'NFC' ? 'NFD' : 'NFKD');
  const sortRun = (run: string): string => inCanonicalOrder([...run.replace(/.{1,32}/gu, decomposed)]);
  return (text.length > SHORT_TEXT ? text.replace(LONG_RUN, sortRun) : text).normalize(form);
}

/** Returns whether canonical ordering moves any of these marks. The runtime shows their classes only so. */
const isReordered = (marks: string): boolean => marks.normalize('NFD') !== marks;

/** Sorts decomposed marks by their combining class. No mark passes one of class 0. */
function inCanonicalOrder(marks: readonly string[]): string {
  const rankByMark = ranksOf(new Set(marks));
  const segments: string[][] = [[]];
  for (const mark of marks) {
    if (rankByMark.has(mark)) segments.at(-1)!.push(mark);
    else segments.push([mark], []);
  }
  return segments
    .map((each) => each.sort((a, b) => rankByMark.get(a)! - rankByMark.get(b)!).join(''))
    .join('');
}

/** Numbers marks in the order of their combining classes, and leaves out those of class 0. */
function ranksOf(marks: ReadonlySet<string>): Map<string, number> {
  const sorted = [...marks]
    .filter((mark) => isReordered(IOTA_SUBSCRIPT + mark + OVERLAY))
    .sort((a, b) => Number(isReordered(a + b)) - Number(isReordered(b + a)));
  const rankByMark = new Map<string, number>();
  let rank = 0;
  for (const [i, mark] of sorted.entries()) {
    if (i > 0 && isReordered(mark + sorted[i - 1])) rank++;
    rankByMark.set(mark, rank);
  }
  return rankByMark;
}
