/** One period of bilateral matching as one party knows it, and the findings that its files show. */

import { compareValues } from '../../data/resolve/field-claims.js';
import { abs } from '../../data/schema/integer.js';
import { matchingRules } from '../../data/schema/matching/compile.js';
import { type MatchingRules, signedAmount } from '../../data/schema/matching/rules.js';
import { redactValue } from '../../data/schema/redaction.js';
import type { Schema } from '../../data/schema/schema.js';
import { formatValue, type Value } from '../../data/schema/value.js';
import type { ClosingBalance } from '../../sources/source-row.js';
import { type BalanceProof, balanceProofs } from '../core/balance-proof.js';
import { type IndexedSuggestion, suggestMatches } from '../core/matcher/suggest.js';
import { BREAK_KINDS, type ItemBreak, OpenItems } from '../core/open-items.js';
import { otherSide, ownFields, sharedRow } from '../core/rows.js';
import type { BookRow, BothSides, IndexedMatch, PairOutcome, SharedRow } from '../core/types.js';
import type { SealedPairs } from './proofs-file.js';

/** One period of bilateral matching, as one party knows it. */
export interface PartyPeriod {
  readonly schema: Schema;
  /** The name of the party. */
  readonly party: string;
  /** The names of all members, with this party. */
  readonly members: readonly string[];
  /** The number of the period, or null for a dry run. */
  readonly period: number | null;
  /** The party's confirmed results. */
  readonly outcomes: readonly PairOutcome[];
  /** The seal and the signed results behind `outcomes`. Without them, the party can issue no receipts. */
  readonly sealed?: SealedPairs | undefined;
  /** A node's open items, after the results were applied. For a single period, all rows of the party instead. */
  readonly rows: OpenItems | readonly BookRow[];
  /** The day on which ages are taken, in days since 1970-01-01. By default it is the latest date of a row. */
  readonly today?: bigint | undefined;
  /** The closing balances that the party's source states: `Book.balances`. */
  readonly balances?: readonly ClosingBalance[] | undefined;
  /** Those of the counterparty, with its signs, if two parties' files were read together. */
  readonly theirBalances?: readonly ClosingBalance[] | undefined;
  /** The notices from reading the party's source. */
  readonly notices?: readonly string[] | undefined;
  /** Returns the line of one of the party's rows in its source. */
  readonly lineOf?: ((row: BookRow) => number) | undefined;
}

/** Rows of both parties that are shown side by side, in this party's orientation. */
export type PairedRows = Pick<ItemBreak, 'counterparty' | 'ours' | 'theirs' | 'differences'>;

/** A break, with the figures by which breaks are sorted. */
export interface AgedBreak extends Omit<ItemBreak, 'since'> {
  /** The days since the earliest date of its rows, or null if the rules have no date that may be shown. */
  readonly age: number | null;
  /** The magnitude of the difference in amount. */
  readonly size: bigint;
}

/** Open rows that may belong together. */
export type Suggestion = PairedRows & Pick<IndexedSuggestion, 'reason'>;

/** A party's period with its findings. */
export interface PartyFindings extends PartyPeriod {
  readonly rules: MatchingRules;
  readonly today: bigint;
  /** The breaks by kind, and within a kind the oldest and then the largest first. */
  readonly breaks: readonly AgedBreak[];
  readonly suggestions: readonly Suggestion[];
  /** False if the search for suggestions used up its steps for some pair. */
  readonly hasAllSuggestions: boolean;
  readonly proofs: readonly (BalanceProof & { readonly counterparty: string })[];
}

/** Lists a party's breaks, suggestions and balance proofs. */
export function partyFindings(period: PartyPeriod): PartyFindings {
  const { outcomes, rows, members } = period;
  const rules = matchingRules(period.schema);
  const isCarried = rows instanceof OpenItems;
  const breaks = isCarried ? rows.breaks(members) : singlePeriodBreaks(rules, period, rows);
  const today = period.today ?? latestDay(rules, outcomes, breaks);
  const proofs = isCarried
    ? [...rows.balances(today)]
    : outcomes.map((outcome) => [outcome.counterparty, balanceProofs(rules, outcome, today)] as const);
  const searches = outcomes.map((outcome) => ({
    outcome,
    ...suggestMatches(rules, outcome.rows, outcome.matches),
  }));
  return {
    ...period,
    rules,
    today,
    breaks: breaks.map((each) => withFigures(rules, each, today)).sort(compareBreaks),
    suggestions: searches.flatMap(({ outcome, suggestions }) =>
      suggestions.map((each) => ({ ...pairedRows(rules, outcome, each), reason: each.reason })),
    ),
    hasAllSuggestions: searches.every(({ isComplete }) => isComplete),
    proofs: proofs.flatMap(([counterparty, list]) => list.map((proof) => ({ ...proof, counterparty }))),
  };
}

/** Looks up the rows of a match or a suggestion, and turns them to this party's orientation. */
export function pairedRows(
  rules: MatchingRules,
  { counterparty, side, rows, ownRows }: PairOutcome,
  indexes: BothSides<readonly number[]> & Pick<IndexedMatch, 'differences'>,
): PairedRows {
  const other = otherSide(side);
  return {
    counterparty,
    ours: indexes[side].map((index) => ownRows[index]!),
    theirs: indexes[other].map((index) => sharedRow(rules, rows[other][index]!, side)),
    differences: ownFields(rules, indexes.differences, side),
  };
}

type Break = Omit<ItemBreak, 'since'>;

/** Lists what `OpenItems` would after its first period, without the cost of fingerprinting every matched row. */
function singlePeriodBreaks(rules: MatchingRules, period: PartyPeriod, rows: readonly BookRow[]): Break[] {
  const breaks: Break[] = [];
  for (const outcome of period.outcomes) {
    const add = (kind: Break['kind'], indexes: Parameters<typeof pairedRows>[2]) =>
      breaks.push({ ...pairedRows(rules, outcome, indexes), kind });
    for (const match of outcome.matches.matches)
      if (match.kind === 'with-differences') add(match.kind, match);
    for (const kind of ['ambiguous', 'unpaired'] as const) {
      const { first, second } = outcome.matches[kind];
      for (const index of first) add(kind, { first: [index], second: [], differences: [] });
      for (const index of second) add(kind, { first: [], second: [index], differences: [] });
    }
  }
  const confirmed = new Set(period.outcomes.map(({ counterparty }) => counterparty));
  const others = new Set(period.members.filter((member) => member !== period.party));
  for (const row of rows) {
    const { counterparty } = row;
    if (confirmed.has(counterparty)) continue;
    const kind = others.has(counterparty) ? 'unconfirmed' : 'outside';
    breaks.push({ kind, counterparty, ours: [row], theirs: [], differences: [] });
  }
  return breaks;
}

/** Returns the latest date of the party's own rows, so that a counterparty cannot age them with a false date. */
function latestDay(
  { date }: MatchingRules,
  outcomes: readonly PairOutcome[],
  breaks: readonly Break[],
): bigint {
  if (date === null) return 0n;
  const latestOf = (rows: readonly SharedRow[]): bigint | null =>
    rows.reduce<bigint | null>((latest, row) => {
      const day = row[date] as bigint;
      return latest === null || day > latest ? day : latest;
    }, null);
  const own = [...outcomes.flatMap(({ ownRows }) => ownRows), ...breaks.flatMap(({ ours }) => ours)];
  return latestOf(own.map(({ values }) => values)) ?? latestOf(breaks.flatMap(({ theirs }) => theirs)) ?? 0n;
}

const valuesOf = ({ ours }: PairedRows): SharedRow[] => ours.map(({ values }) => values);

/** Returns our amounts less theirs, where a payer's is negative, or null if the currencies differ. */
export function differenceOf(rules: MatchingRules, paired: PairedRows): bigint | null {
  if (rules.currency !== null && paired.differences.includes(rules.currency)) return null;
  const total = (rows: readonly SharedRow[]): bigint =>
    rows.reduce((sum, row) => sum + (signedAmount(rules, row) ?? (row[rules.amount] as bigint)), 0n);
  return total(valuesOf(paired)) - total(paired.theirs);
}

/** Returns whether ages may be shown: they would reveal a sensitive date. */
export const hasAges = ({ date, fields }: MatchingRules): boolean =>
  date !== null && !fields[date]!.sensitive;

function withFigures(rules: MatchingRules, each: Break, today: bigint): AgedBreak {
  const ageOf = (row: SharedRow): number => Number(today - (row[rules.date!] as bigint));
  const rows = [...valuesOf(each), ...each.theirs];
  const age = hasAges(rules) ? rows.reduce((most, row) => Math.max(most, ageOf(row)), 0) : null;
  const difference = differenceOf(rules, each) ?? 0n;
  return { ...each, age, size: abs(difference) };
}

const compareBreaks = (a: AgedBreak, b: AgedBreak): number =>
  BREAK_KINDS.indexOf(a.kind) - BREAK_KINDS.indexOf(b.kind) ||
  (b.age ?? 0) - (a.age ?? 0) ||
  compareValues(b.size, a.size);

/** Formats a value of a field, or the placeholder if the field is sensitive. */
export const maskedText = ({ fields }: MatchingRules, field: number, value: Value): string =>
  redactValue(fields[field], formatValue(fields[field]!, value));

/** Masks a text that comes from the field with a role, such as the account. The rules may have no such field. */
export const maskedRole = ({ fields }: MatchingRules, field: number | null, text: string | null): string =>
  redactValue(fields[field ?? -1], text ?? '');

/** Returns the status that the rules give a kind of break. It is empty for rows that were not offered for pairing. */
export function breakStatus({ statuses }: MatchingRules, kind: AgedBreak['kind']): string {
  if (statuses === null || kind === 'outside' || kind === 'changed') return '';
  return kind === 'with-differences' ? statuses.withDifferences : statuses.unpaired;
}

/** Returns the name of the pass that found a match. */
export const passName = ({ passes }: MatchingRules, { kind, pass }: IndexedMatch): string =>
  pass === null ? kind : passes[pass]!.name;
