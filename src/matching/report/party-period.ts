/** One period of bilateral matching as one party knows it, and the findings that its files show. */

import { formatAmount, formatCell } from '../../data/matching-rules/amounts.js';
import type { MatchingRules } from '../../data/matching-rules/rules.js';
import { compareValues } from '../../data/resolve/field-claims.js';
import { abs } from '../../data/schema/integer.js';
import { redactValue } from '../../data/schema/redaction.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Value } from '../../data/schema/value.js';
import { type BalanceProof, totalOf } from '../core/balance-proof.js';
import type { Book } from '../core/book/book.js';
import type { BalanceCheck } from '../core/book/checks.js';
import { BREAK_KINDS, type ItemBreak, type Proposal, type StatementGap } from '../core/book/types.js';
import type { CoSignedPair } from '../core/pair/result.js';
import type { IndexedMatch, PairOutcome, SharedRow } from '../core/types.js';

/** The latest closing balance of an account. */
export type StatedClosing = Pick<BalanceCheck, 'account' | 'currency' | 'closing'>;

/** One reading of a party's export, with its results. */
export interface PartyPeriod {
  readonly schema: Schema;
  /** The party's book, in which the results have taken effect. */
  readonly book: Book;
  /** The names of all members, with this party. */
  readonly members: readonly string[];
  /** The number of a node's reading, or null for a dry run. */
  readonly period: number | null;
  /** The results since the party's last report. */
  readonly pairs: readonly CoSignedPair[];
  /** Returns the rules under which a result was signed. By default they are the book's. */
  readonly rulesOf?: (pair: CoSignedPair) => MatchingRules;
  /** The day on which ages are taken, in days since 1970-01-01. By default it is the latest date of a row. */
  readonly today?: bigint | undefined;
  /** The closing balances that the party's source states. */
  readonly balances?: readonly StatedClosing[] | undefined;
  /** Those of the counterparty, with its signs, if two parties' files were read together. */
  readonly theirBalances?: readonly StatedClosing[] | undefined;
  /** The notices from reading the party's source. */
  readonly notices?: readonly string[] | undefined;
}

/** Rows of both parties that are shown side by side, in this party's orientation. */
export type PairedRows = Pick<ItemBreak, 'counterparty' | 'ours' | 'theirs' | 'differences'>;

/** A break, with the figures by which breaks are sorted. */
export interface AgedBreak extends Break {
  /** The days since the earliest date of its rows, or null if the rules have no date that may be shown. */
  readonly age: number | null;
  /** The magnitude of the difference in amount. */
  readonly size: bigint;
}

/** A party's period with its findings. */
export interface PartyFindings extends PartyPeriod {
  readonly rules: MatchingRules;
  readonly today: bigint;
  /** The outcome of each of `pairs`, with its rules. */
  readonly outcomes: readonly (PairOutcome & { readonly rules: MatchingRules })[];
  /** The breaks by kind, and within a kind the oldest and then the largest first. */
  readonly breaks: readonly AgedBreak[];
  readonly proposals: readonly Proposal[];
  readonly proofs: readonly (BalanceProof & { readonly counterparty: string })[];
  readonly checks: readonly BalanceCheck[];
}

/** Lists a party's breaks, proposals and balance proofs. */
export function partyFindings(period: PartyPeriod): PartyFindings {
  const { book, members, pairs, rulesOf } = period;
  const { rules } = book;
  const outcomes = pairs.map((pair) => ({ ...pair.outcome, rules: rulesOf?.(pair) ?? rules }));
  const breaks = book.breaks(members);
  const today = period.today ?? latestDay(rules, outcomes, breaks);
  return {
    ...period,
    rules,
    today,
    outcomes,
    breaks: [...book.gaps().map((gap) => gapBreak(book, gap)), ...breaks]
      .map((each) => withFigures(rules, each, today))
      .sort(compareBreaks),
    proposals: book.proposals(),
    proofs: book.pairs.flatMap((pair) =>
      (pair.proofs() ?? []).map((proof) => ({ ...proof, counterparty: pair.counterparty })),
    ),
    checks: book.checks(),
  };
}

/** The kinds of breaks that the files show, most urgent first. */
export const SHOWN_KINDS = ['missing-statement', ...BREAK_KINDS] as const;

type Break = Omit<ItemBreak, 'since' | 'kind'> & { readonly kind: (typeof SHOWN_KINDS)[number] };

/** Shows a gap as one row, with its account, the day of the statement after it and the missing amount. */
function gapBreak({ rules, bank }: Book, gap: StatementGap): Break {
  const values: Value[] = rules.fields.map(() => null);
  const roles = { account: gap.account, currency: gap.currency, date: gap.day, amount: gap.amount };
  for (const role of Object.keys(roles) as (keyof typeof roles)[])
    if (rules[role] !== null) values[rules[role]] = roles[role];
  const ours = [{ id: '', counterparty: bank, values }];
  return { kind: 'missing-statement', counterparty: bank, ours, theirs: [], differences: [] };
}

/** Returns the latest date of the party's own rows, so that a counterparty cannot age them with a false date. */
function latestDay(
  { date }: MatchingRules,
  outcomes: readonly PairOutcome[],
  breaks: readonly Break[],
): bigint {
  if (date === null) return 0n;
  const latestOf = (lists: readonly (readonly SharedRow[])[]): bigint | null => {
    let latest: bigint | null = null;
    for (const rows of lists)
      for (let at = 0; at < rows.length; at++) {
        const day = rows[at]![date] as bigint;
        if (latest === null || day > latest) latest = day;
      }
    return latest;
  };
  const own = [breaks.flatMap(valuesOf), ...outcomes.map(({ rows, side }) => rows[side])];
  return latestOf(own) ?? latestOf(breaks.map(({ theirs }) => theirs)) ?? 0n;
}

const valuesOf = ({ ours }: PairedRows): SharedRow[] => ours.map(({ values }) => values);

/** Returns our amounts less theirs, where a payer's is negative, or null if the currencies differ. */
export function differenceOf(rules: MatchingRules, paired: PairedRows): bigint | null {
  if (rules.currency !== null && paired.differences.includes(rules.currency)) return null;
  return totalOf(rules, valuesOf(paired)) - totalOf(rules, paired.theirs);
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
  SHOWN_KINDS.indexOf(a.kind) - SHOWN_KINDS.indexOf(b.kind) ||
  (b.age ?? 0) - (a.age ?? 0) ||
  compareValues(b.size, a.size);

/** Formats a field of a row, or the placeholder if the field is sensitive. */
export const maskedCell = (rules: MatchingRules, row: SharedRow, field: number): string =>
  field === rules.amount
    ? maskedAmount(rules, row[field] as bigint, row[rules.currency ?? -1] ?? null)
    : redactValue(rules.fields[field], formatCell(rules, row, field));

/** Formats an amount in the same way. The number of its decimals must not give a sensitive currency away. */
export function maskedAmount(rules: MatchingRules, amount: bigint | null, currency: Value): string {
  const shown = rules.fields[rules.currency ?? -1]?.sensitive ? null : currency;
  return redactValue(rules.fields[rules.amount], amount === null ? '' : formatAmount(rules, amount, shown));
}

/** Returns the currency of the first of some rows, or null if the rules have none. */
export const currencyOf = ({ currency }: MatchingRules, { ours, theirs }: PairedRows): Value =>
  currency === null ? null : (ours[0]?.values ?? theirs[0]!)[currency]!;

/** Masks a text that comes from the field with a role, such as the account. The rules may have no such field. */
export const maskedRole = ({ fields }: MatchingRules, field: number | null, text: string | null): string =>
  redactValue(fields[field ?? -1], text ?? '');

/** Returns the status that the rules give a kind of break. It is empty for rows that were not offered for pairing. */
export function breakStatus({ statuses }: MatchingRules, kind: AgedBreak['kind']): string {
  if (statuses === null || /^(outside|withdraw|missing)/.test(kind)) return '';
  return kind === 'with-differences' ? statuses.withDifferences : statuses.unpaired;
}

/** Returns the name of the pass that found a match. */
export const passName = (
  { passes }: MatchingRules,
  { kind, pass }: Pick<IndexedMatch, 'kind' | 'pass'>,
): string => (pass === null ? kind : passes[pass]!.name);
