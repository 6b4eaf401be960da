/** One period of bilateral matching as one party knows it, and the findings that its files show. */

import { formatAmount, formatCell } from '../../data/matching-rules/amounts.js';
import type { MatchingRules } from '../../data/matching-rules/rules.js';
import { compareValues } from '../../data/resolve/field-claims.js';
import { abs } from '../../data/schema/integer.js';
import { redactValue } from '../../data/schema/redaction.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Value } from '../../data/schema/value.js';
import { differenceOf } from '../core/balance-proof.js';
import type { Book } from '../core/book/book.js';
import type { ItemBreak, StatementGap } from '../core/book/types.js';
import { judgeBook, type VerdictScope } from '../core/book/verdict.js';
import { otherSide, sharedRow, valuesOf } from '../core/rows.js';
import type { MatchName, PairOutcome, SharedRow } from '../core/types.js';
import { countParty, type RuledOutcome } from './counts.js';

/** One reading of a party's export, with its results. */
export interface PartyPeriod extends VerdictScope {
  readonly schema: Schema;
  /** The party's book, in which the results have taken effect. */
  readonly book: Book;
  /** The number of a node's reading, or null for `concordat match`. */
  readonly period: number | null;
  /** The outcomes since the party's last report, those of each pair in order. By default they have the book's rules. */
  readonly outcomes: readonly (PairOutcome | RuledOutcome)[];
  /** The day on which ages are taken, in days since 1970-01-01. By default it is the latest date of a row. */
  readonly today?: bigint | undefined;
  /** The notices from reading the party's source. */
  readonly notices?: readonly string[] | undefined;
}

/** Rows of both parties that are shown side by side, in this party's orientation. */
export type PairedRows = Pick<ItemBreak, 'counterparty' | 'ours' | 'theirs' | 'differences'>;

/** A party's period with its findings. Everything that shows the period reads them, and counts nothing itself. */
export type PartyFindings = ReturnType<typeof partyFindings>;

/** Adds the book's verdict, breaks, proposals and balance proofs to a period. */
export function partyFindings(period: PartyPeriod) {
  const { book } = period;
  const { rules } = book;
  const outcomes = period.outcomes.map((outcome): RuledOutcome => ({ rules, ...outcome }));
  const { breaks, ...verdict } = judgeBook(book, period);
  const today = period.today ?? latestDay(rules, outcomes, breaks);
  return {
    ...period,
    ...verdict,
    rules,
    today,
    outcomes,
    counts: countParty(book, outcomes, breaks),
    breaks: agedBreaks(rules, [...book.gaps().map((gap) => gapBreak(book, gap)), ...breaks], today),
    proposals: book.proposals(),
    proofs: book.pairs.flatMap((pair) =>
      (pair.proofs() ?? []).map((proof) => ({ ...proof, counterparty: pair.counterparty })),
    ),
  };
}

/** The meaning of each kind of break that the files show, most urgent first. */
export const MEANINGS: Readonly<Record<ShownBreak['kind'], string>> = {
  'missing-statement': 'statements before this day are missing, and their entries add up to this amount',
  withdrawing: 'we have changed or undone this match, and no co-signed result has withdrawn it yet',
  'withdrawal-requested': 'the counterparty wants to withdraw this old match, which needs our consent',
  'with-differences': 'both parties have the key, but the marked fields are not within tolerance',
  ambiguous: 'several unequal rows fit equally well, so none was chosen',
  unpaired: 'only one party has the row',
  unconfirmed: 'the row has not been in a result that both parties confirmed',
  outside: 'the counterparty is not one of the other members',
};

const SHOWN_KINDS = Object.keys(MEANINGS);

/** A break of rows, or a gap between statements. */
export type ShownBreak =
  | ItemBreak
  | (Omit<ItemBreak, 'since' | 'kind'> & { readonly kind: 'missing-statement' });

/** Shows a gap as one row, with its account, the day of the statement after it and the missing amount. */
function gapBreak({ rules, bank }: Book, gap: StatementGap): ShownBreak {
  const values: Value[] = rules.fields.map(() => null);
  for (const role of ['account', 'currency', 'date', 'amount'] as const)
    if (rules[role] !== null) values[rules[role]] = role === 'date' ? gap.day : gap[role];
  const ours = [{ id: '', counterparty: bank, values }];
  return { kind: 'missing-statement', counterparty: bank, ours, theirs: [], differences: [] };
}

/** Returns the latest date of the party's own rows, so that a counterparty cannot age them with a false date. */
function latestDay({ date }: MatchingRules, outcomes: PairOutcome[], breaks: readonly ItemBreak[]): bigint {
  if (date === null) return 0n;
  const later = (day: bigint | null, row: SharedRow) =>
    day !== null && day >= (row[date] as bigint) ? day : (row[date] as bigint);
  const latestOf = (lists: (readonly SharedRow[])[]) =>
    lists.reduce<bigint | null>((day, rows) => rows.reduce(later, day), null);
  const own = [breaks.flatMap(({ ours }) => valuesOf(ours)), ...outcomes.map(({ rows, side }) => rows[side])];
  return latestOf(own) ?? latestOf(breaks.map(({ theirs }) => theirs)) ?? 0n;
}

/** Returns the names of the fields in which some rows differ. */
export const differingFields = ({ fields }: MatchingRules, { differences }: PairedRows): string[] =>
  differences.map((field) => fields[field]!.name);

/** Returns the id by which a party's files name a match. */
export const matchId = (counterparty: string, { period, leaf }: MatchName): string =>
  `${counterparty}/${period}/${leaf}`;

/** Returns the matches that a result has withdrawn, with their shared fields as this party would book them. */
export function withdrawnRows({ rules, counterparty, side, withdrawn }: RuledOutcome) {
  const asBooked = (rows: readonly SharedRow[]) => rows.map((row) => sharedRow(rules, row, side));
  return withdrawn.map((match) => {
    const ours = asBooked(match[side]).map((values) => ({ id: '', counterparty, values }));
    const theirs = asBooked(match[otherSide(side)]);
    return { ...match, id: matchId(counterparty, match), counterparty, ours, theirs, differences: [] };
  });
}

/** Returns whether ages may be shown: they would reveal a sensitive date. */
export const hasAges = ({ date, fields }: MatchingRules): boolean =>
  date !== null && !fields[date]!.sensitive;

/**
 * Sorts breaks by kind, and within a kind the oldest and then the largest first. `age` is the days since the earliest
 * date of a break's rows, or null if the rules have no date that may be shown.
 */
function agedBreaks(rules: MatchingRules, breaks: readonly ShownBreak[], today: bigint) {
  const ageOf = (row: SharedRow): number => Number(today - (row[rules.date!] as bigint));
  const aged = breaks.map((each) => {
    const rows = [...valuesOf(each.ours), ...each.theirs];
    const age = hasAges(rules) ? rows.reduce((most, row) => Math.max(most, ageOf(row)), 0) : null;
    return { ...each, age, rank: SHOWN_KINDS.indexOf(each.kind), size: abs(differenceOf(rules, each) ?? 0n) };
  });
  return aged.sort((a, b) => a.rank - b.rank || (b.age ?? 0) - (a.age ?? 0) || compareValues(b.size, a.size));
}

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

/** Formats our amounts less theirs, or returns an empty text if the currencies differ. */
export function differenceText(rules: MatchingRules, paired: PairedRows, isMasked = true): string {
  const amount = differenceOf(rules, paired);
  const currency = (paired.ours[0]?.values ?? paired.theirs[0]!)[rules.currency ?? -1] ?? null;
  return amount === null ? '' : (isMasked ? maskedAmount : formatAmount)(rules, amount, currency);
}

/** Masks a text that comes from the field with a role, such as the account. The rules may have no such field. */
export const maskedRole = ({ fields }: MatchingRules, field: number | null, text: string | null): string =>
  redactValue(fields[field ?? -1], text ?? '');

/** Returns the status that the rules give a kind of break. It is empty for rows that were not offered for pairing. */
export function breakStatus({ statuses }: MatchingRules, kind: ShownBreak['kind']): string {
  if (statuses === null || /^(outside|withdraw|missing)/.test(kind)) return '';
  return kind === 'with-differences' ? statuses.withDifferences : statuses.unpaired;
}
