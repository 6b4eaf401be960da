import { countOccurrences } from '../../data/maps.js';
import type { ReconcileOutcome } from '../model/dry-run-report.js';
import type { NamedBreak, OutcomeDetails } from '../model/outcome-details.js';
import { patternInWords } from '../text/bank-words.js';
import { labelledLines, listed } from '../text/facts.js';
import { countsByState, leadsWithResult } from '../text/findings.js';
import { joinedIfShort } from '../text/layout.js';
import { fewInWords, firstFew, grouped } from '../text/numbers.js';
import type { Paint } from '../text/paint.js';
import { printable } from '../text/printable.js';
import { breakTable } from './break-table.js';

/** The most columns whose breaks are counted. */
const MAX_COLUMNS = 10;

/**
 * Returns the terminal lines on breaks: their counts by state and by column, the first few with their values, and any
 * patterns. A verbose summary also says why keys stayed unresolved. After an attack, which takes up the screen, only a verbose
 * one has the values.
 */
export function breakLines(
  outcome: ReconcileOutcome,
  paint: Paint,
  verbose = false,
  isByKey = false,
): string[] {
  const { breaks, patterns = [], report } = outcome;
  if (breaks.length === 0) {
    const none = report.notCompared.length > 0 ? 'unknown, because not all records were compared' : 'none';
    return labelledLines([['Breaks', none]], paint);
  }
  // Without a schema, the user knows a field only by its header.
  const titles = new Map(
    outcome.schema.fields.map(({ name, columns }) => [name, isByKey ? printable(columns[0]!) : name]),
  );
  const byState = countsByState(breaks);
  const byColumn = mostFrequent(breaks.map(subjectOf)).map(
    ([name, count]) => `${titles.get(name) ?? name} ${grouped(count)}`,
  );
  const texts = joinedIfShort([`${byState}:`, fewInWords(byColumn, MAX_COLUMNS, 'column')], ' ');
  if (verbose) texts.push(...reasonsInWords(breaks));
  if (verbose || outcome.reportOf) texts.push(whoseInWords(outcome));
  const shown = patterns.slice(0, MAX_REASONS).map(patternInWords);
  const rest = patterns.length - MAX_REASONS;
  if (rest > 0) shown.push(`and ${grouped(rest)} more in report.html`);
  return [
    ...labelledLines(listed('Breaks', texts), paint),
    ...(verbose || leadsWithResult(report) ? breakTable(outcome, titles, paint) : []),
    ...labelledLines(listed('Patterns', shown), paint),
  ];
}

/** Returns the column of a break, or what is wrong with its whole row. */
function subjectOf({ field, about, isRepeat, state, dissenters }: NamedBreak): string {
  if (isRepeat) return 'repeated row';
  if (!field && state === 'divergent' && dissenters.length === 0) return 'hidden row that may be right';
  return field ?? (about === 'existence' ? 'missing row' : 'whole row');
}

const mostFrequent = (texts: readonly string[]): [text: string, count: number][] =>
  [...countOccurrences(texts)].sort(([a, x], [b, y]) => y - x || (a < b ? -1 : 1));

const whoseInWords = ({ reportOf = null }: OutcomeDetails): string =>
  reportOf === null
    ? 'all datasets are shown; --for BANK shows what one bank would learn'
    : `as ${reportOf} would see it: its own records, the agreed ones, and those disclosed to all`;

/** The most reasons or patterns that are listed in the terminal. */
const MAX_REASONS = 5;

/** Lists why keys or fields stayed open, with the most frequent reason first. */
function reasonsInWords(breaks: OutcomeDetails['breaks']): string[] {
  const reasons = breaks.filter(({ state }) => state === 'unresolved').map(({ reason }) => reason);
  const lines = mostFrequent(reasons).map(([reason, count]) => `${grouped(count)} × ${reason}`);
  return firstFew(lines, MAX_REASONS, 'reason');
}
