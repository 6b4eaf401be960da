/** The files of a party's folder. `concordat match` and a node write the same ones. */

import type { MatchingRules } from '../../data/schema/matching/rules.js';
import { hasSensitive } from '../../data/schema/redaction.js';
import { formatValue, type Value } from '../../data/schema/value.js';
import { csvCell, csvLine, joinedNames, neutralise } from '../../report/text/formats.js';
import { partyPage } from './party-page.js';
import {
  breakStatus,
  differenceOf,
  maskedRole,
  maskedText,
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
  'matched.csv': 'the reconciled rows, side by side',
  'breaks.csv': 'the rows that stay open',
  'suggestions.csv': 'open rows that may belong together',
  'report.html': 'rates, breaks and balances, for a browser',
  [PROOFS_FILE]: 'the data for `concordat receipt`',
};

/** The copy of `breaks.csv` that shows sensitive values. */
export const UNMASKED_BREAKS = 'breaks-unmasked.csv';

/**
 * Returns the {@link PARTY_FILES} by name. They show only this party's pairs, and the counterparty's rows as this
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
    ['suggestions.csv', suggestionsCsv(findings)],
    ['report.html', partyPage(findings)],
  ]);
  if (period.sealed) files.set(PROOFS_FILE, proofLines(findings.rules, findings.outcomes, period.sealed));
  if (style.unmaskedBreaks && hasSensitive(period.schema))
    files.set(UNMASKED_BREAKS, breaksCsv(findings, false));
  return files;
}

/** A match, break or suggestion, with the cells that describe it. */
type Entry = readonly [rows: PairedRows, ...cells: string[]];

/** Returns the cell of the `status` column, or no cell if the rules name no statuses. */
const statusCell = ({ statuses }: MatchingRules, text = ''): string[] => (statuses ? [text] : []);

function matchedCsv(findings: PartyFindings): Iterable<string> {
  const heads = ['match', 'kind', ...statusCell(findings.rules, 'status'), 'pass'];
  return sideBySide(findings, heads, matchEntries(findings), false);
}

function* matchEntries({ rules, outcomes }: PartyFindings): Generator<Entry> {
  const status = statusCell(rules, rules.statuses?.reconciled);
  for (const outcome of outcomes)
    for (const match of outcome.matches.matches)
      if (match.kind !== 'with-differences')
        yield [pairedRows(rules, outcome, match), match.kind, ...status, passName(rules, match)];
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
  return sideBySide(findings, heads, entries, isMasked);
}

function suggestionsCsv(findings: PartyFindings): Iterable<string> {
  const entries = findings.suggestions.map((each): Entry => [each, each.reason, fieldNames(findings, each)]);
  return sideBySide(findings, ['suggestion', 'reason', 'fields'], entries, true);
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
  { rules, lineOf }: PartyFindings,
  heads: readonly string[],
  entries: Iterable<Entry>,
  isMasked: boolean,
): Generator<string> {
  const { fields, shared } = rules;
  const own = [...fields.keys()].filter((field) => field !== rules.counterparty);
  const text = (field: number, value: Value = null): string => {
    const cell = isMasked ? maskedText(rules, field, value) : formatValue(fields[field]!, value);
    return typeof value === 'string' ? neutralise(cell) : cell;
  };
  yield csvLine([
    ...heads,
    'counterparty',
    'difference',
    'line',
    ...own.map((field) => `our_${fields[field]!.name}`),
    ...shared.map((field) => `their_${fields[field]!.name}`),
  ]);
  const columnOf = (field: number) =>
    rememberingLast((value: Value | undefined) => csvCell(text(field, value)));
  const ourColumns = own.map((field) => ({ field, cell: columnOf(field) }));
  const theirColumns = shared.map((field) => ({ field, cell: columnOf(field) }));
  const differenceCell = columnOf(rules.amount);
  const labelCells = heads.map(() => rememberingLast((label: string) => csvCell(neutralise(label))));
  let number = 0;
  for (const [paired, ...described] of entries) {
    const { counterparty, ours, theirs } = paired;
    const name = isMasked ? maskedRole(rules, rules.counterparty, counterparty) : counterparty;
    let start = String(++number);
    for (const [i, label] of [...described, name].entries()) start += `,${labelCells[i]!(label)}`;
    for (let i = 0; i < Math.max(ours.length, theirs.length); i++) {
      const row = ours[i];
      const difference = i === 0 ? differenceCell(differenceOf(rules, paired)) : '';
      const cells = [start, difference, row && lineOf ? String(lineOf(row)) : ''];
      for (const { field, cell } of ourColumns) cells.push(cell(row?.values[field]));
      for (const { field, cell } of theirColumns) cells.push(cell(theirs[i]?.[field]));
      yield `${cells.join(',')}\n`;
    }
  }
}
