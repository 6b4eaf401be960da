import { URGENCY } from '../model/break-order.js';
import type { OutcomeDetails } from '../model/outcome-details.js';
import { patternInWords } from '../text/bank-words.js';
import { label } from '../text/layout.js';
import { counted, grouped } from '../text/numbers.js';
import type { Paint } from '../text/paint.js';

/**
 * Returns the terminal lines on breaks: their counts, why keys stayed unresolved, which banks' records are
 * shown, and any patterns.
 */
export const breakLines = (outcome: OutcomeDetails, paint: Paint): string[] => [
  ...label('Breaks', breaksInWords(outcome.breaks), paint),
  ...reasonLines(outcome.breaks, paint),
  ...(outcome.breaks.length > 0 ? label('', whoseInWords(outcome), paint) : []),
  ...patternLines(outcome, paint),
];

/** Lists the systematic errors behind breaks. */
function patternLines({ patterns = [] }: OutcomeDetails, paint: Paint): string[] {
  const rest = patterns.length - MAX_REASONS;
  return [
    ...patterns
      .slice(0, MAX_REASONS)
      .flatMap((each, i) => label(i === 0 ? 'Patterns' : '', patternInWords(each), paint)),
    ...(rest > 0 ? label('', `and ${grouped(rest)} more in report.html`, paint) : []),
  ];
}

/** Counts the lines of breaks.csv by state. */
function breaksInWords(breaks: OutcomeDetails['breaks']): string {
  const found = URGENCY.map(
    (state) => [breaks.filter((each) => each.state === state).length, state] as const,
  ).filter(([count]) => count > 0);
  const meant = { unresolved: '', unvouched: '', divergent: ' (decided against some bank)' };
  return found.map(([count, state]) => `${grouped(count)} ${state}${meant[state]}`).join(', ') || 'none';
}

const whoseInWords = ({ reportOf = null }: OutcomeDetails): string =>
  reportOf === null
    ? 'all datasets are shown; --for BANK shows what one bank would learn'
    : `as ${reportOf} would see it: its own records, the agreed ones, and those opened to all`;

/** The most reasons or patterns that are listed in the terminal. */
const MAX_REASONS = 5;

/** Lists why keys or fields stayed open, with the most frequent reason first. */
function reasonLines(breaks: OutcomeDetails['breaks'], paint: Paint): string[] {
  const counts = new Map<string, number>();
  for (const { state, reason } of breaks)
    if (state === 'unresolved') counts.set(reason, (counts.get(reason) ?? 0) + 1);
  const sorted = [...counts].sort(([a, x], [b, y]) => y - x || (a < b ? -1 : 1));
  const rest = sorted.length - MAX_REASONS;
  return [
    ...sorted
      .slice(0, MAX_REASONS)
      .flatMap(([reason, count]) => label('', `${grouped(count)} × ${reason}`, paint)),
    ...(rest > 0 ? label('', `and ${counted(rest, 'other reason')}`, paint) : []),
  ];
}
