/** The summary of a period among all parties, as `concordat match` prints it. */

import type { MatchingRules } from '../../data/matching-rules/rules.js';
import { drawTable, label, PAGE_WIDTH } from '../../report/text/layout.js';
import { counted, grouped } from '../../report/text/numbers.js';
import type { Paint } from '../../report/text/paint.js';
import { printable } from '../../report/text/printable.js';
import type { Book } from '../core/book/book.js';
import { isReconciling } from '../core/matcher/candidates.js';
import type { MatchKind, PairOutcome } from '../core/types.js';
import { rateText } from './rates.js';

/** The most parties that the terminal lists. */
const MAX_LISTED = 12;

/** A party's book, and its results of this run. */
export interface PartyResults {
  readonly name: string;
  readonly book: Book;
  readonly outcomes: readonly PairOutcome[];
}

/** The counts of a period. Each match counts once, and each row in one place. */
export interface MatchingCounts {
  readonly matches: Readonly<
    Record<
      'exact' | 'withinTolerance' | 'withDifferences' | 'grouped' | 'manual' | 'proposed' | 'withdrawn',
      number
    >
  >;
  /** `total` has the newly matched and the open rows. */
  readonly rows: Readonly<Record<'total' | 'unpaired' | 'ambiguous' | 'outsideConsortium', number>>;
  /** The number of each party's rows that face a member, and of those that are reconciled. */
  readonly perParty: readonly {
    readonly name: string;
    readonly rows: number;
    readonly reconciled: number;
  }[];
}

type Counted = MatchKind | 'proposed' | 'withdrawn';

/** Counts the matches and rows of all parties. A pair counts once. */
export function matchingCounts(parties: readonly PartyResults[]): MatchingCounts {
  const perParty = new Map(parties.map(({ name }) => [name, { name, rows: 0, reconciled: 0 }]));
  const kinds = new Map<Counted, number>();
  const add = (kind: Counted, count: number) => kinds.set(kind, (kinds.get(kind) ?? 0) + count);
  const rows = { total: 0, unpaired: 0, ambiguous: 0, outsideConsortium: 0 };
  for (const { name, book, outcomes } of parties)
    for (const outcome of outcomes.filter(({ side }) => side === 'first')) {
      const { counterparty, matches } = outcome;
      const first = perParty.get(name)!;
      const second = perParty.get(counterparty)!;
      const pair = book.pairWith(counterparty);
      // A review adds a second period, which may withdraw a match of the first.
      const isLast = outcome === outcomes.findLast((each) => each.counterparty === counterparty);
      add('withdrawn', outcome.withdrawn.length);
      const stands = (leaf: number) => isLast || pair.match({ period: outcome.period, leaf });
      const equal = matches.equal.first;
      const exact = (isLast ? equal : equal.filter((_, leaf) => stands(leaf))).length;
      add('exact', exact);
      for (const party of [first, second]) party.reconciled += exact;
      for (const [at, match] of matches.matches.filter(isReconciling).entries()) {
        if (!stands(equal.length + at)) continue;
        add(match.kind, 1);
        first.reconciled += match.first.length;
        second.reconciled += match.second.length;
      }
      if (!isLast) continue;
      const differing = matches.matches.filter(({ kind }) => kind === 'with-differences');
      add('with-differences', differing.length);
      add('proposed', pair.proposals().length);
      for (const open of [...differing, matches.unpaired, matches.ambiguous]) {
        first.rows += open.first.length;
        second.rows += open.second.length;
      }
      for (const kind of ['unpaired', 'ambiguous'] as const)
        rows[kind] += matches[kind].first.length + matches[kind].second.length;
    }
  for (const { name, book } of parties) {
    const own = perParty.get(name)!;
    own.rows += own.reconciled;
    for (const { counterparty, open } of book.pairs)
      if (counterparty === name || !perParty.has(counterparty))
        rows.outsideConsortium += [...open.values()].length;
    rows.total += own.rows;
  }
  rows.total += rows.outsideConsortium;
  const count = (kind: Counted): number => kinds.get(kind) ?? 0;
  return {
    matches: {
      exact: count('exact'),
      withinTolerance: count('within-tolerance'),
      withDifferences: count('with-differences'),
      grouped: count('grouped'),
      manual: count('manual'),
      proposed: count('proposed'),
      withdrawn: count('withdrawn'),
    },
    rows,
    perParty: [...perParty.values()],
  };
}

/** The JSON document of `concordat match`, without its files and notices. */
export interface MatchingSummary extends MatchingCounts {
  readonly version: 1;
  readonly parties: number;
  /** Guesses at mistakes in the rules or the files. */
  readonly hints: readonly string[];
}

function statusCounts(
  statuses: NonNullable<MatchingRules['statuses']>,
  { matches, rows }: MatchingCounts,
): string {
  const reconciled = matches.exact + matches.withinTolerance + matches.grouped + matches.manual;
  return [
    `${statuses.reconciled}: ${counted(reconciled, 'match', 'matches')}`,
    `${statuses.withDifferences}: ${counted(matches.withDifferences, 'match', 'matches')}`,
    `${statuses.unpaired}: ${counted(rows.unpaired + rows.ambiguous, 'row')}`,
  ].join('; ');
}

/** Returns the lines of the summary for a terminal. Parties with the most open rows come first. */
export function summaryLines(
  title: string,
  { statuses }: MatchingRules,
  summary: MatchingSummary,
  paint: Paint,
): string[] {
  const { matches, rows } = summary;
  const heading = ['', `  ${paint.bold(printable(title))}, ${summary.parties} parties`, ''];
  const openOf = (party: MatchingCounts['perParty'][number]): number => party.rows - party.reconciled;
  const listed = [...summary.perParty].sort((a, b) => openOf(b) - openOf(a)).slice(0, MAX_LISTED);
  const table = drawTable(
    [
      { title: 'party', align: 'left', shrinks: true },
      ...['rows', 'reconciled', 'open', 'match rate'].map((title) => ({ title, align: 'right' as const })),
    ],
    listed.map((party) =>
      [
        party.name,
        ...[party.rows, party.reconciled, openOf(party)].map(grouped),
        rateText(party.reconciled, party.rows),
      ].map((text) => ({ text })),
    ),
    PAGE_WIDTH - 2,
    paint,
  );
  const rest = summary.parties - listed.length;
  return [
    ...heading,
    ...label(
      'Reconciled',
      `${grouped(matches.exact)} exact, ${grouped(matches.withinTolerance)} within tolerance, ${grouped(matches.grouped)} grouped${matches.manual > 0 ? `, ${grouped(matches.manual)} by hand` : ''}`,
      paint,
    ),
    ...label(
      'Open',
      `${counted(matches.withDifferences, 'match', 'matches')} with differences; ${counted(rows.unpaired, 'row')} unpaired, ${grouped(rows.ambiguous)} ambiguous`,
      paint,
    ),
    ...(matches.proposed > 0
      ? label(
          'Proposed',
          `${counted(matches.proposed, 'match', 'matches')}, to confirm with --state and --review`,
          paint,
        )
      : []),
    ...(matches.withdrawn > 0
      ? label('Withdrawn', counted(matches.withdrawn, 'earlier match', 'earlier matches'), paint)
      : []),
    ...(statuses ? label('Statuses', statusCounts(statuses, summary), paint) : []),
    ...(rows.outsideConsortium > 0
      ? label(
          'Outside',
          `${counted(rows.outsideConsortium, 'row')} whose counterparty is not one of the other parties`,
          paint,
        )
      : []),
    ...summary.hints.flatMap((hint) => label('Hint', hint, paint)),
    '',
    ...table.map((line) => `  ${line}`),
    ...(rest > 0 ? [`  and ${grouped(rest)} more with fewer open rows; --json lists all`] : []),
  ];
}
