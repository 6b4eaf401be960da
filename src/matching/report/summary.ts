/** The summary of a period among all parties, as `concordat match` prints it. */

import { type Fact, labelledLines } from '../../report/text/facts.js';
import { drawTable, label, PAGE_WIDTH } from '../../report/text/layout.js';
import { counted, grouped } from '../../report/text/numbers.js';
import type { Paint } from '../../report/text/paint.js';
import { printable } from '../../report/text/printable.js';
import { weighReasons } from '../core/book/verdict.js';
import type { MatchKind } from '../core/types.js';
import { FACING, rateText, sumOf } from './counts.js';
import { setupHints } from './hints.js';
import type { PartyFindings } from './party-period.js';
import { MARKS, reasonText, VERDICT_WORDS } from './verdict-words.js';

/** The most lines that a list takes without `--verbose`. Three lists and the other facts then fit into 40. */
const MAX_LIST_LINES = 8;

/** Returns the verdict and the counts of all parties. Each match and each reason is there once, and each row in one place. */
export function matchingSummary(parties: readonly PartyFindings[]) {
  const matches = (kind: MatchKind | 'withdrawn') => sumOf(parties, ({ counts }) => counts.matches.sum(kind));
  const rows = (...fates: typeof FACING) => sumOf(parties, ({ counts }) => counts.rows.sum(...fates));
  const proposed = ({ book, proposals }: PartyFindings) =>
    proposals.filter(({ counterparty }) => book.bank < counterparty).length;
  const own = parties.flatMap(({ book, reasons }) => reasons.filter(({ party }) => party === book.bank));
  const { verdict, reasons } = weighReasons(own);
  const { rules } = parties[0]!;
  return {
    verdict,
    reasons: reasons.map((each) => ({ kind: each.kind, text: reasonText(rules, each) })),
    matches: {
      exact: matches('exact'),
      withinTolerance: matches('within-tolerance'),
      withDifferences: matches('with-differences'),
      grouped: matches('grouped'),
      manual: matches('manual'),
      proposed: sumOf(parties, proposed),
      withdrawn: matches('withdrawn'),
    },
    rows: {
      total: rows(...FACING, 'outside'),
      unpaired: rows('unpaired', 'unconfirmed'),
      ambiguous: rows('ambiguous'),
      outsideConsortium: rows('outside'),
    },
    perParty: parties.map(({ book, verdict, counts }) => ({
      name: book.bank,
      verdict,
      rows: counts.rows.sum(...FACING),
      reconciled: counts.rows.sum('reconciled'),
    })),
    hints: [...setupHints(parties)],
  };
}

/** The part of the JSON document of `concordat match` that comes from the books. */
export type MatchingSummary = ReturnType<typeof matchingSummary>;

/**
 * Returns the lines of the summary for a terminal.
 * @param run `read` describes the imports, and `written` the files
 */
export function summaryLines(
  { schema, rules: { statuses } }: PartyFindings,
  { verdict, reasons, matches, rows, perParty, hints }: MatchingSummary,
  run: { read: readonly string[]; notices: readonly string[]; written: string; verbose: boolean },
  paint: Paint,
): string[] {
  const list = (name: string, texts: readonly string[]): string[] => {
    const entries = texts.map((text, i) => label(i === 0 ? name : '', text, paint));
    let lines = 0;
    const shown = entries.filter(({ length }) => {
      lines += length;
      return run.verbose || lines < MAX_LIST_LINES;
    });
    const more = `${grouped(entries.length - shown.length)} more: see --verbose`;
    if (shown.length < entries.length) shown.push(label(shown.length === 0 ? name : '', more, paint));
    return shown.flat();
  };
  const inMatches = (count: number): string => counted(count, 'match', 'matches');
  const { exact, withinTolerance, withDifferences, manual, proposed, withdrawn } = matches;
  const { title, tone } = VERDICT_WORDS[verdict];
  const table = drawTable(
    [
      { title: 'party', align: 'left', shrinks: true },
      { title: 'verdict', align: 'left' },
      ...['rows', 'reconciled', 'open', 'match rate'].map((title) => ({ title, align: 'right' as const })),
    ],
    perParty.map(({ name, verdict, rows, reconciled }) => {
      const figures = [rows, reconciled, rows - reconciled].map(grouped);
      return [name, verdict, ...figures, rateText(reconciled, rows)].map((text) => ({ text }));
    }),
    PAGE_WIDTH - 2,
    paint,
  );
  const kinds = { exact, 'within tolerance': withinTolerance, grouped: matches.grouped, 'by hand': manual };
  const matched = Object.entries(kinds).filter(([, count]) => count > 0);
  const alone = `${counted(rows.unpaired, 'row')} unpaired, ${grouped(rows.ambiguous)} ambiguous`;
  const byStatus = statuses && [
    `${statuses.reconciled}: ${inMatches(sumOf(matched, ([, count]) => count))}`,
    `${statuses.withDifferences}: ${inMatches(withDifferences)}`,
    `${statuses.unpaired}: ${counted(rows.unpaired + rows.ambiguous, 'row')}`,
  ];
  const facts: Fact[] = [
    ['Matched', matched.map(([kind, count]) => `${grouped(count)} ${kind}`).join(', ') || 'nothing new'],
    ['Open', `${inMatches(withDifferences)} with differences; ${alone}`],
    ['Proposed', proposed > 0 ? `${inMatches(proposed)}, to confirm with --state and --review` : null],
    ['Withdrawn', withdrawn > 0 ? counted(withdrawn, 'earlier match', 'earlier matches') : null],
    ['Statuses', byStatus?.join('; ')],
  ];
  // The line "Open" has the breaks already.
  const why = reasons.flatMap(({ kind, text }) => (kind === 'breaks' ? [] : text));
  return [
    '',
    `  ${paint.bold(printable(schema.name))}, ${perParty.length} parties`,
    `  ${{ good: paint.green, odd: paint.yellow, bad: paint.red }[tone](`${MARKS[tone]} ${title}`)}`,
    '',
    ...list('Why', why),
    ...labelledLines(facts, paint),
    ...list('Read', run.read),
    ...(run.verbose ? ['', ...table.map((line) => `  ${line}`), ''] : []),
    ...list('Notices', [...hints, ...run.notices]),
    ...label('Written', run.written, paint),
  ];
}
