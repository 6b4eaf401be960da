/** The files of a party's folder. `concordat match` and a node write the same ones. */

import { formatAmount, formatCell } from '../../data/matching-rules/amounts.js';
import type { MatchingRules } from '../../data/matching-rules/rules.js';
import { hasSensitive } from '../../data/schema/redaction.js';
import { csvCell, csvLine, joinedNames, jsonText, neutralise } from '../../report/text/formats.js';
import { isReconciling } from '../core/matcher/candidates.js';
import { pairResultDocument } from '../core/pair/document.js';
import { otherSide, pairedRows, pick, sharedRow } from '../core/rows.js';
import type { BookRow, IndexedMatch, SharedRow } from '../core/types.js';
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
  'amended.csv': 'rows that the export amended or cancelled',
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
 * @returns the texts; tables are iterables of pieces that can be read once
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
    ['amended.csv', amendedCsv(findings)],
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

/** The number of matches whose lines are formatted together. */
const MATCHES_AT_ONCE = 128;

/** A match, break or proposal, with the cells that describe it. */
type Entry = readonly [rows: PairedRows & { id?: string }, ...cells: string[]];

/** Returns the cell of the `status` column, or no cell if the rules name no statuses. */
const statusCell = ({ statuses }: MatchingRules, text = ''): string[] => (statuses ? [text] : []);

function* matchedCsv({ rules, outcomes }: PartyFindings): Generator<string> {
  const table = new SideBySide(rules, false);
  const status = statusCell(rules, rules.statuses?.reconciled);
  yield table.header(['match', 'kind', ...statusCell(rules, 'status'), 'pass'], true);
  for (const outcome of outcomes) {
    const { counterparty, period, side, ownRows } = outcome;
    const labelsOf = (match: Pick<IndexedMatch, 'kind' | 'pass'>) =>
      table.labels([match.kind, ...status, passName(outcome.rules, match)], counterparty);
    const exact = labelsOf({ kind: 'exact', pass: null });
    const id = `,${textCell(`${counterparty}/${period}/0`)}\n`;
    // The cell may be quoted, so each leaf's number takes the place of this last zero.
    const before = id.slice(0, id.lastIndexOf('0'));
    const after = id.slice(before.length + 1);
    const endOf = (leaf: number): string => `${before}${leaf}${after}`;
    const equal = outcome.matches.equal[side];
    for (let start = 0; start < equal.length; start += MATCHES_AT_ONCE) {
      // The rows are scattered in memory. In short loops, the processor fetches many of them at the same time.
      const own = pick(ownRows, equal.subarray(start, start + MATCHES_AT_ONCE));
      const values = own.map((row) => row.values).map((row) => row.slice());
      yield own.map(({ line }, i) => table.lineOfEqual(exact, line, values[i]!, endOf(start + i))).join('');
    }
    for (const [at, match] of outcome.matches.matches.filter(isReconciling).entries())
      yield table.lines(labelsOf(match), pairedRows(rules, outcome, match), endOf(equal.length + at));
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

function amendedCsv(findings: PartyFindings): Iterable<string> {
  const entryOf = (row: BookRow, change: string): Entry => [
    { counterparty: row.counterparty, ours: [row], theirs: [], differences: [] },
    change,
  ];
  const entries = findings.book
    .changes()
    .flatMap(({ before, after }) =>
      after
        ? [entryOf(before, 'amended-from'), entryOf(after, 'amended-to')]
        : [entryOf(before, 'cancelled')],
    );
  return sideBySide(findings, ['entry', 'change'], entries);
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
    checks: checks.map(inText),
  });
}

function* sideBySide(
  { rules }: PartyFindings,
  heads: readonly string[],
  entries: readonly Entry[],
  { isMasked = true, hasIds = false } = {},
): Generator<string> {
  const table = new SideBySide(rules, isMasked);
  yield table.header(heads, hasIds);
  for (const [paired, ...labels] of entries) {
    const end = hasIds ? `,${textCell(maskedRole(rules, rules.counterparty, paired.id!))}\n` : '\n';
    yield table.lines(table.labels(labels, paired.counterparty), paired, end);
  }
}

const textCell = (text: string): string => csvCell(neutralise(text));

/**
 * Formats a table with our row and theirs on one line. Entries are numbered from 1 in the first column. A group takes as
 * many lines as its longer side, and has its difference only in the first, so every column can be summed.
 */
class SideBySide {
  readonly #own: readonly number[];
  #number = 0;
  /** The row that was formatted last, with its cells and a zero in its currency. Sorted rows share many cells. */
  #last: SharedRow = [];
  readonly #cells: string[];
  #zero: string;

  constructor(
    private readonly rules: MatchingRules,
    private readonly isMasked: boolean,
  ) {
    this.#own = [...rules.fields.keys()].filter((field) => field !== rules.counterparty);
    this.#cells = rules.fields.map(() => '');
    this.#zero = formatAmount(rules, 0n, null);
  }

  header(heads: readonly string[], hasIds: boolean): string {
    const { fields, shared } = this.rules;
    const ours = this.#own.map((field) => `our_${fields[field]!.name}`);
    const theirs = shared.map((field) => `their_${fields[field]!.name}`);
    return csvLine([
      ...heads,
      'counterparty',
      'difference',
      'line',
      ...ours,
      ...theirs,
      ...(hasIds ? ['id'] : []),
    ]);
  }

  /** Returns the cells between an entry's number and its difference, with the commas around them. */
  labels(labels: readonly string[], counterparty: string): string {
    const name = this.isMasked ? maskedRole(this.rules, this.rules.counterparty, counterparty) : counterparty;
    return ['', ...labels, name, ''].map(textCell).join();
  }

  lines(labels: string, paired: PairedRows, end: string): string {
    const { rules, isMasked } = this;
    const { ours, theirs } = paired;
    const start = `${++this.#number}${labels}`;
    const amount = differenceOf(rules, paired);
    const difference =
      amount === null
        ? ''
        : (isMasked ? maskedAmount : formatAmount)(rules, amount, currencyOf(rules, paired));
    let lines = '';
    for (let i = 0; i < Math.max(ours.length, theirs.length); i++) {
      const cells = this.#cellsOf(ours[i]?.values, this.#own) + this.#cellsOf(theirs[i], rules.shared);
      lines += `${start}${i === 0 ? difference : ''},${ours[i]?.line ?? ''}${cells}${end}`;
    }
    return lines;
  }

  /** Returns the line of an exact match, in which the counterparty's row reads like ours. */
  lineOfEqual(labels: string, line: number | undefined, row: SharedRow, end: string): string {
    const cells = this.#cellsOf(row, this.#own) + this.#cellsOf(row, this.rules.shared);
    return `${++this.#number}${labels}${this.#zero},${line ?? ''}${cells}${end}`;
  }

  #cellsOf(row: SharedRow | undefined, columns: readonly number[]): string {
    if (!row) return ','.repeat(columns.length);
    if (row !== this.#last) this.#format(row);
    let text = '';
    for (const field of columns) text += this.#cells[field];
    return text;
  }

  #format(row: SharedRow): void {
    const { rules, isMasked } = this;
    const isOtherCurrency = rules.currency !== null && row[rules.currency] !== this.#last[rules.currency];
    if (isOtherCurrency) this.#zero = formatAmount(rules, 0n, row[rules.currency!]!);
    for (const field of this.#own) {
      if (row[field] === this.#last[field] && !isOtherCurrency) continue;
      const text = (isMasked ? maskedCell : formatCell)(rules, row, field);
      this.#cells[field] = `,${typeof row[field] === 'string' ? textCell(text) : text}`;
    }
    this.#last = row;
  }
}
