/** The files of a party's folder. `concordat match` and a node write the same ones. */

import { formatAmount, formatCell } from '../../data/schema/matching/amounts.js';
import type { MatchingRules } from '../../data/schema/matching/rules.js';
import { hasSensitive } from '../../data/schema/redaction.js';
import { csvCell, csvLine, joinedNames, jsonText, neutralise } from '../../report/text/formats.js';
import { reconcilingMatches } from '../core/pair/body.js';
import { pairResultDocument } from '../core/pair/document.js';
import { otherSide, sharedRow } from '../core/rows.js';
import type { SharedRow } from '../core/types.js';
import { partyPage } from './party-page.js';
import {
  breakStatus,
  currencyOf,
  differenceOf,
  maskedAmount,
  maskedCell,
  maskedRole,
  type PairedRows,
  type PartyFindings,
  type PartyPeriod,
  pairedRows,
  partyFindings,
  passName,
} from './party-period.js';
import { PROOFS_FILE, proofLines } from './proofs-file.js';

export type { PartyPeriod } from './party-period.js';

/** The files of a party's folder, each with the description that the terminal shows. */
export const PARTY_FILES: Readonly<Record<string, string>> = {
  'matched.csv': 'the new matches, side by side',
  'breaks.csv': 'the rows that stay open',
  'proposals.csv': 'matches that wait for a person',
  'withdrawn.csv': 'earlier matches that no longer stand',
  'cleared.csv': 'rows that are offset or written off',
  'balances.json': 'the book’s total, and its parts',
  'report.html': 'rates, breaks and balances, for a browser',
  [PROOFS_FILE]: 'the data for `concordat receipt`',
};

/** The copy of `breaks.csv` that shows sensitive values. */
export const UNMASKED_BREAKS = 'breaks-unmasked.csv';

/**
 * Returns the {@link PARTY_FILES} by name, and the document of each result. They show only this party's pairs, and the counterparty's rows as this
 * party would book them. Sensitive values are masked, except in `matched.csv`, which like `reconciled.csv` is the
 * result itself.
 *
 * @param style `unmaskedBreaks` adds {@link UNMASKED_BREAKS} if a field is sensitive
 * @returns the texts; tables are iterables of lines that can be read once
 */
export function partyFiles(
  period: PartyPeriod,
  style: { readonly unmaskedBreaks?: boolean | undefined } = {},
): Map<string, string | Iterable<string>> {
  const findings = partyFindings(period);
  const files = new Map<string, string | Iterable<string>>([
    ['matched.csv', matchedCsv(findings)],
    ['breaks.csv', breaksCsv(findings, true)],
    ['proposals.csv', proposalsCsv(findings)],
    ['withdrawn.csv', withdrawnCsv(findings)],
    ['cleared.csv', clearedCsv(findings)],
    ['balances.json', balancesJson(findings)],
    [PROOFS_FILE, proofLines(findings.rules, period.pairs)],
    ['report.html', partyPage(findings)],
  ]);
  for (const [i, { rules, counterparty, period: number }] of findings.outcomes.entries())
    files.set(
      `pair-${counterparty.replace(/[^\p{L}\p{N}._-]/gu, encodeURIComponent)}-${number}.json`,
      jsonText(pairResultDocument(rules, period.pairs[i]!)),
    );
  if (style.unmaskedBreaks && hasSensitive(period.schema))
    files.set(UNMASKED_BREAKS, breaksCsv(findings, false));
  return files;
}

/** A match, break or proposal, with the cells that describe it. */
type Entry = readonly [rows: PairedRows & { id?: string }, ...cells: string[]];

/** Returns the cell of the `status` column, or no cell if the rules name no statuses. */
const statusCell = ({ statuses }: MatchingRules, text = ''): string[] => (statuses ? [text] : []);

function matchedCsv(findings: PartyFindings): Iterable<string> {
  const heads = ['match', 'kind', ...statusCell(findings.rules, 'status'), 'pass'];
  return sideBySide(findings, heads, matchEntries(findings), { isMasked: false, hasIds: true });
}

function* matchEntries({ rules, outcomes }: PartyFindings): Generator<Entry> {
  const status = statusCell(rules, rules.statuses?.reconciled);
  for (const outcome of outcomes)
    for (const [leaf, match] of reconcilingMatches(outcome).entries()) {
      const paired: Entry[0] = pairedRows(rules, outcome, match);
      paired.id = `${outcome.counterparty}/${outcome.period}/${leaf}`;
      yield [paired, match.kind, ...status, passName(outcome.rules, match)];
    }
}

const fieldNames = ({ rules }: PartyFindings, { differences }: PairedRows): string =>
  joinedNames(differences.map((field) => rules.fields[field]!.name));

function breaksCsv(findings: PartyFindings, isMasked: boolean): Iterable<string> {
  const { rules } = findings;
  const entries = findings.breaks.map(
    (each): Entry => [
      each,
      each.kind,
      ...statusCell(rules, breakStatus(rules, each.kind)),
      String(each.age ?? ''),
      fieldNames(findings, each),
    ],
  );
  const heads = ['break', 'kind', ...statusCell(rules, 'status'), 'age_days', 'fields'];
  return sideBySide(findings, heads, entries, { isMasked });
}

function proposalsCsv(findings: PartyFindings): Iterable<string> {
  const entries = findings.proposals.map((each): Entry => [each, each.reason, fieldNames(findings, each)]);
  return sideBySide(findings, ['proposal', 'reason', 'fields'], entries);
}

function withdrawnCsv(findings: PartyFindings): Iterable<string> {
  const entries = findings.outcomes.flatMap(({ counterparty, side, withdrawn, rules }) =>
    withdrawn.map((match): Entry => {
      const asBooked = (rows: readonly SharedRow[]) => rows.map((row) => sharedRow(rules, row, side));
      const ours = asBooked(match[side]).map((values) => ({ id: '', counterparty, values }));
      const id = `${counterparty}/${match.period}/${match.leaf}`;
      const paired = { id, counterparty, ours, theirs: asBooked(match[otherSide(side)]), differences: [] };
      return [paired, match.by, match.byHand ? 'unmatched' : 'changed'];
    }),
  );
  return sideBySide(findings, ['withdrawal', 'by', 'reason'], entries, { hasIds: true });
}

function clearedCsv(findings: PartyFindings): Iterable<string> {
  const entries = findings.book.pairs
    .flatMap(({ clearings }) => [...clearings.values()])
    .sort((a, b) => a.ours[0]!.order - b.ours[0]!.order)
    .map(
      (each): Entry => [
        { ...each, theirs: [], differences: [] },
        each.kind === 'offset' ? 'offset' : 'written-off',
      ],
    );
  return sideBySide(findings, ['clearing', 'kind'], entries);
}

/** Like `matched.csv`, this is the result itself, and is not masked. */
function balancesJson({ rules, book, checks }: PartyFindings): string {
  const inText = (each: { readonly currency: string | null }) =>
    Object.fromEntries(
      Object.entries(each).map(([name, value]: [string, unknown]) => [
        name,
        typeof value === 'bigint' ? formatAmount(rules, value, each.currency) : value,
      ]),
    );
  return jsonText({
    version: 1,
    balances: book.balances().map(({ outdated, ...each }) => inText(each)),
    checks: checks.map(({ isFirst, day, imported, ...each }) => inText(each)),
  });
}

/** Wraps a formatter so that it runs once for a run of equal values, of which sorted rows have many. */
function rememberingLast<T>(format: (value: T) => string): (value: T) => string {
  let last: T | undefined;
  let text: string | undefined;
  return (value) => {
    if (text === undefined || value !== last) text = format(value);
    last = value;
    return text;
  };
}

/**
 * Generates a table with our row and theirs on one line. Entries are numbered from 1 in the first column. A group
 * takes as many lines as its longer side, and has its difference only in the first, so every column can be summed.
 */
function* sideBySide(
  { rules }: PartyFindings,
  heads: readonly string[],
  entries: Iterable<Entry>,
  { isMasked = true, hasIds = false } = {},
): Generator<string> {
  const { fields, shared, currency } = rules;
  const own = [...fields.keys()].filter((field) => field !== rules.counterparty);
  yield csvLine([
    ...heads,
    'counterparty',
    'difference',
    'line',
    ...own.map((field) => `our_${fields[field]!.name}`),
    ...shared.map((field) => `their_${fields[field]!.name}`),
    ...(hasIds ? ['id'] : []),
  ]);
  // Rows are sorted, and most equal their partners, so a cell is often that of the row before.
  let last: SharedRow = [];
  const cells: string[] = [];
  const cellsOf = (row: SharedRow | undefined, columns: readonly number[]): string => {
    if (!row) return ','.repeat(columns.length);
    const isOtherCurrency = currency !== null && row[currency] !== last[currency];
    for (const field of own) {
      if (row[field] === last[field] && !isOtherCurrency) continue;
      const text = (isMasked ? maskedCell : formatCell)(rules, row, field);
      cells[field] = `,${typeof row[field] === 'string' ? csvCell(neutralise(text)) : text}`;
    }
    last = row;
    return columns.reduce((line, field) => line + cells[field], '');
  };
  const labelCells = heads.map(() => rememberingLast((label: string) => csvCell(neutralise(label))));
  let number = 0;
  for (const entry of entries) {
    const [paired] = entry;
    const { counterparty, ours, theirs, id } = paired;
    const masked = (text: string) => (isMasked ? maskedRole(rules, rules.counterparty, text) : text);
    let start = String(++number);
    for (let i = 1; i < entry.length; i++) start += `,${labelCells[i]!(entry[i] as string)}`;
    start += `,${labelCells[0]!(masked(counterparty))}`;
    const end = hasIds ? `,${csvCell(neutralise(masked(id!)))}\n` : '\n';
    const amount = differenceOf(rules, paired);
    const difference =
      amount === null
        ? ''
        : (isMasked ? maskedAmount : formatAmount)(rules, amount, currencyOf(rules, paired));
    for (let i = 0; i < Math.max(ours.length, theirs.length); i++)
      yield `${start},${i === 0 ? difference : ''},${ours[i]?.line ?? ''}${cellsOf(ours[i]?.values, own)}${cellsOf(theirs[i], shared)}${end}`;
  }
}
