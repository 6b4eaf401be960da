import { URGENCY } from '../breaks-csv.js';
import type { OutcomeDetails } from '../model/outcome-details.js';
import type { Paint } from '../terminal/paint.js';
import { label } from '../terminal/table.js';
import { ADVICE_ONLY, patternInWords } from './advice.js';
import { counted, grouped } from './amount.js';

/** What is in breaks.csv, why keys stayed open, and to whom it is told. */
export const breakLines = (outcome: OutcomeDetails, paint: Paint): string[] => [
  ...label('Breaks', breaksInWords(outcome.breaks), paint),
  ...reasonLines(outcome.breaks, paint),
  ...(outcome.breaks.length > 0 ? label('', whoseInWords(outcome), paint) : []),
  ...adviceLines(outcome, paint),
  '',
];

/** The rules behind breaks, and for how many open cells there is advice. */
function adviceLines({ breaks, patterns = [] }: OutcomeDetails, paint: Paint): string[] {
  const rest = patterns.length - MAX_REASONS;
  const advised = breaks.filter(({ advice }) => advice).length;
  return [
    ...patterns
      .slice(0, MAX_REASONS)
      .flatMap((each, i) => label(i === 0 ? 'Patterns' : '', patternInWords(each), paint)),
    ...(rest > 0 ? label('', `and ${grouped(rest)} more in report.html`, paint) : []),
    ...(advised > 0
      ? label('Advice', `for ${counted(advised, 'open cell')} in report.html; ${ADVICE_ONLY}`, paint)
      : []),
  ];
}

/** Lines of breaks.csv by state. */
function breaksInWords(breaks: OutcomeDetails['breaks']): string {
  const found = URGENCY.map(
    (state) => [breaks.filter((each) => each.state === state).length, state] as const,
  ).filter(([count]) => count > 0);
  const meant = { unresolved: '', unvouched: '', divergent: ' (decided against somebody)' };
  return found.map(([count, state]) => `${grouped(count)} ${state}${meant[state]}`).join(', ') || 'none';
}

const whoseInWords = ({ reportOf = null }: OutcomeDetails): string =>
  reportOf === null
    ? 'all books are shown, as only a rehearsal has them; --for BANK tells what one bank would learn'
    : `as ${reportOf} would be told: its own records, the agreed ones, what was opened to all`;

/** Most reasons that are listed; all are in breaks.csv. */
const MAX_REASONS = 5;

/** Why keys or fields stayed open, each reason once with how often it is given, the most frequent first. */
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
