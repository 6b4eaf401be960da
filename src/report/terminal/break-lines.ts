import { countOccurrences } from '../../data/maps.js';
import type { ReconcileOutcome } from '../model/dry-run-report.js';
import type { OutcomeDetails } from '../model/outcome-details.js';
import { patternInWords } from '../text/bank-words.js';
import { labelledLines, listed } from '../text/facts.js';
import { countsByState } from '../text/findings.js';
import { firstFew, grouped } from '../text/numbers.js';
import type { Paint } from '../text/paint.js';

/**
 * Returns the terminal lines on breaks: their counts, why keys stayed unresolved, which banks' records are
 * shown, and any patterns.
 */
export function breakLines(outcome: ReconcileOutcome, paint: Paint): string[] {
  const { breaks, patterns = [] } = outcome;
  const counts = countsByState(breaks).replace('divergent', '$& (decided against some bank)');
  const none =
    outcome.report.notCompared.length > 0 ? 'unknown, because not all records were compared' : 'none';
  const texts = [counts || none, ...reasonsInWords(breaks)];
  if (breaks.length > 0) texts.push(whoseInWords(outcome));
  const shown = patterns.slice(0, MAX_REASONS).map(patternInWords);
  const rest = patterns.length - MAX_REASONS;
  if (rest > 0) shown.push(`and ${grouped(rest)} more in report.html`);
  return labelledLines([...listed('Breaks', texts), ...listed('Patterns', shown)], paint);
}

const whoseInWords = ({ reportOf = null }: OutcomeDetails): string =>
  reportOf === null
    ? 'all datasets are shown; --for BANK shows what one bank would learn'
    : `as ${reportOf} would see it: its own records, the agreed ones, and those opened to all`;

/** The most reasons or patterns that are listed in the terminal. */
const MAX_REASONS = 5;

/** Lists why keys or fields stayed open, with the most frequent reason first. */
function reasonsInWords(breaks: OutcomeDetails['breaks']): string[] {
  const reasons = breaks.filter(({ state }) => state === 'unresolved').map(({ reason }) => reason);
  const sorted = [...countOccurrences(reasons)].sort(([a, x], [b, y]) => y - x || (a < b ? -1 : 1));
  const lines = sorted.map(([reason, count]) => `${grouped(count)} × ${reason}`);
  return firstFew(lines, MAX_REASONS, 'reason');
}
