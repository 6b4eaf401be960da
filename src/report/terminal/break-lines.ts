import { countOccurrences } from '../../data/maps.js';
import type { Schema } from '../../data/schema/schema.js';
import { BreakTally } from '../model/break-tally.js';
import type { ReconcileOutcome } from '../model/dry-run-report.js';
import type { OutcomeDetails } from '../model/outcome-details.js';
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
 * Returns the terminal lines on breaks: their counts by state and by column, the first few with their values,
 * and any patterns. A verbose summary also says why keys stayed unresolved. After an attack, which takes up
 * the screen, only a verbose one has the values.
 */
export function breakLines(
  outcome: ReconcileOutcome,
  paint: Paint,
  verbose = false,
  isByKey = false,
): string[] {
  const { schema, breaks, patterns = [], report } = outcome;
  if (breaks.length === 0) {
    return labelledLines([['Breaks', noBreaksInWords(report.notCompared.length === 0)]], paint);
  }

  const tally = new BreakTally();
  tally.add(breaks);
  const titles = fieldTitles(schema, isByKey);
  const texts = tallyInWords(tally, titles);
  if (verbose) texts.push(...reasonsInWords(breaks));
  if (verbose || outcome.reportOf) texts.push(whoseInWords(outcome));

  const banks = report.perBank.map(({ id }) => id);
  const shown = patterns.slice(0, MAX_REASONS).map(patternInWords);
  const rest = patterns.length - MAX_REASONS;
  if (rest > 0) shown.push(`and ${grouped(rest)} more in report.html`);
  return [
    ...labelledLines(listed('Breaks', texts), paint),
    ...(verbose || leadsWithResult(report) ? breakTable(tally, { schema, banks }, titles, paint) : []),
    ...labelledLines(listed('Patterns', shown), paint),
  ];
}

/** Returns the text that stands for the counts if no break is known. */
export const noBreaksInWords = (isAllCompared: boolean): string =>
  isAllCompared ? 'none' : 'unknown, because not all records were compared';

/** Returns the name to show for each field. Under `--key`, the user knows a field only by its header. */
export const fieldTitles = ({ fields }: Schema, isByKey = false): Map<string, string> =>
  new Map(fields.map(({ name, columns }) => [name, isByKey ? printable(columns[0]!) : name]));

/** Counts the breaks by state and by column, in one or two lines. */
export function tallyInWords({ byState, bySubject }: BreakTally, titles: Map<string, string>): string[] {
  const byColumn = mostFrequent(bySubject).map(
    ([name, count]) => `${titles.get(name) ?? name} ${grouped(count)}`,
  );
  return joinedIfShort([`${countsByState(byState)}:`, fewInWords(byColumn, MAX_COLUMNS, 'column')], ' ');
}

const mostFrequent = (counts: ReadonlyMap<string, number>): [text: string, count: number][] =>
  [...counts].sort(([a, x], [b, y]) => y - x || (a < b ? -1 : 1));

/** Says whose knowledge the breaks show. */
export const whoseInWords = ({ reportOf = null }: Pick<OutcomeDetails, 'reportOf'>): string =>
  reportOf === null
    ? 'all datasets are shown; --for BANK with a --profile shows what one bank would learn'
    : `as ${reportOf} would see it: its own records, the agreed ones, and those disclosed to all`;

/** The most reasons or patterns that are listed in the terminal. */
const MAX_REASONS = 5;

/** Lists why keys or fields stayed open, with the most frequent reason first. */
function reasonsInWords(breaks: OutcomeDetails['breaks']): string[] {
  const reasons = breaks.filter(({ state }) => state === 'unresolved').map(({ reason }) => reason);
  const lines = mostFrequent(countOccurrences(reasons)).map(
    ([reason, count]) => `${grouped(count)} × ${reason}`,
  );
  return firstFew(lines, MAX_REASONS, 'reason');
}
