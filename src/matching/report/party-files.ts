/** The files of a party's folder. `concordat match` and a node write the same ones. */

import { formatAmount, formatCell } from '../../data/matching-rules/amounts.js';
import type { MatchingRules } from '../../data/matching-rules/rules.js';
import { hasSensitive } from '../../data/schema/redaction.js';
import type { Value } from '../../data/schema/value.js';
import { csvCell, csvLine, joinedNames, jsonText, neutralise } from '../../report/text/formats.js';
import { leavesOf } from '../core/matcher/candidates.js';
import { pairedRows, pick } from '../core/rows.js';
import type { BookRow, SharedRow } from '../core/types.js';
import { passName } from './counts.js';
import { partyPage } from './party-page.js';
import {
  breakStatus,
  differenceText,
  differingFields,
  maskedCell,
  maskedRole,
  matchId,
  type PairedRows,
  type PartyFindings,
  withdrawnRows,
} from './party-period.js';

/** The text of a file. A table is an iterable of pieces that can be read once. */
type Content = string | Iterable<string>;

/** The files of a party's folder, each with the function that writes it. */
export const PARTY_FILES: Readonly<Record<string, (findings: PartyFindings) => Content>> = {
  'report.html': partyPage,
  'matched.csv': matchedCsv,
  'breaks.csv': breaksCsv,
  'proposals.csv': proposalsCsv,
  'withdrawn.csv': withdrawnCsv,
  'amended.csv': amendedCsv,
  'cleared.csv': clearedCsv,
  'balances.json': balancesJson,
};

/** The copy of `breaks.csv` that shows sensitive values. */
export const UNMASKED_BREAKS = 'breaks-unmasked.csv';

/**
 * Returns the {@link PARTY_FILES} by name. They show only this party's pairs, and the counterparty's rows as this party
 * would book them. Sensitive values are masked, except in `matched.csv` and `balances.json`, which are the result itself.
 *
 * @param unmaskedBreaks adds {@link UNMASKED_BREAKS} if a field is sensitive
 */
export function partyFiles(findings: PartyFindings, unmaskedBreaks = false): Map<string, Content> {
  const files = new Map(Object.entries(PARTY_FILES).map(([name, write]) => [name, write(findings)]));
  if (unmaskedBreaks && hasSensitive(findings.schema)) files.set(UNMASKED_BREAKS, breaksCsv(findings, false));
  return files;
}

/** The number of exact matches whose rows are fetched together. */
const MATCHES_AT_ONCE = 128;

/** A match, break or proposal: its rows, the cells that describe it, and its id if the table has that column. */
type Entry = readonly [rows: PairedRows, labels: string[], id?: string];

/** Returns the cell of the `status` column, or no cell if the rules name no statuses. */
const statusCell = ({ statuses }: MatchingRules, text = ''): string[] => (statuses ? [text] : []);

function* matchedCsv({ rules, outcomes }: PartyFindings): Generator<string> {
  const status = statusCell(rules, rules.statuses?.reconciled);
  const heads = ['match', 'kind', ...statusCell(rules, 'status'), 'pass'];
  const table = sideBySide(rules, heads, { isMasked: false, hasIds: true });
  yield table.header;
  for (const outcome of outcomes) {
    const { counterparty, period, side, ownRows, matches } = outcome;
    const idOf = (leaf: number): string => matchId(counterparty, { period, leaf });
    const isPlain = textCell(idOf(0)) === idOf(0);
    const labels = ['exact', ...status, 'exact', counterparty].map(textCell).join();
    const equal = matches.equal[side];
    for (let start = 0; start < equal.length; start += MATCHES_AT_ONCE) {
      // The rows are scattered in memory. In short loops, the processor fetches many of them at the same time.
      const own = pick(ownRows, equal.subarray(start, start + MATCHES_AT_ONCE));
      const values = own.map((row) => row.values).map((row) => row.slice());
      const idCell = (i: number): string => (isPlain ? idOf(start + i) : textCell(idOf(start + i)));
      yield own.map(({ line }, i) => table.lineOfEqual(labels, line, values[i]!, idCell(i))).join('');
    }
    for (const [leaf, match] of leavesOf(matches, equal.length)) {
      const cells = [match.kind, ...status, passName(outcome.rules, match)];
      yield table.lines([pairedRows(rules, outcome, match), cells, idOf(leaf)]);
    }
  }
}

function breaksCsv({ rules, breaks }: PartyFindings, isMasked = true): Content {
  const entries = breaks.map((each): Entry => {
    const status = statusCell(rules, breakStatus(rules, each.kind));
    return [each, [each.kind, ...status, String(each.age ?? ''), joinedNames(differingFields(rules, each))]];
  });
  const heads = ['break', 'kind', ...statusCell(rules, 'status'), 'age_days', 'fields'];
  return sideBySide(rules, heads, { isMasked }).all(entries);
}

function proposalsCsv({ rules, proposals }: PartyFindings): Content {
  const entries = proposals.map(
    (each): Entry => [each, [each.reason, joinedNames(differingFields(rules, each))]],
  );
  return sideBySide(rules, ['proposal', 'reason', 'fields']).all(entries);
}

function withdrawnCsv({ rules, outcomes }: PartyFindings): Content {
  const entries = outcomes
    .flatMap(withdrawnRows)
    .map((each): Entry => [each, [each.by, each.byHand ? 'unmatched' : 'changed'], each.id]);
  return sideBySide(rules, ['withdrawal', 'by', 'reason'], { hasIds: true }).all(entries);
}

function amendedCsv({ rules, book }: PartyFindings): Content {
  const entryOf = (row: BookRow, change: string): Entry => [
    { counterparty: row.counterparty, ours: [row], theirs: [], differences: [] },
    [change],
  ];
  const entries = book
    .changes()
    .flatMap(({ before, after }) =>
      after
        ? [entryOf(before, 'amended-from'), entryOf(after, 'amended-to')]
        : [entryOf(before, 'cancelled')],
    );
  return sideBySide(rules, ['entry', 'change']).all(entries);
}

function clearedCsv({ rules, book }: PartyFindings): Content {
  const entries = book.pairs
    .flatMap(({ clearings }) => [...clearings.values()])
    .sort((a, b) => a.ours[0]!.order - b.ours[0]!.order)
    .map(
      ({ kind, ...rows }): Entry => [
        { ...rows, theirs: [], differences: [] },
        [kind === 'offset' ? kind : 'written-off'],
      ],
    );
  return sideBySide(rules, ['clearing', 'kind']).all(entries);
}

function balancesJson({ rules, book, verdict, checks, closings }: PartyFindings): string {
  const inText = <T extends { readonly currency: string | null }>(each: T) => {
    const text = (value: unknown) =>
      typeof value === 'bigint' ? formatAmount(rules, value, each.currency) : value;
    return Object.fromEntries(Object.entries(each).map(([name, value]) => [name, text(value)]));
  };
  const balances = book.balances().map(({ outdated, ...each }) => inText(each));
  const checked = checks.map(({ account, currency, opening, live, closing, unexplained }) =>
    inText({ account, currency, opening, live, closing, unexplained }),
  );
  return jsonText({ version: 1, verdict, balances, checks: checked, closings: closings.map(inText) });
}

const textCell = (text: string): string => csvCell(neutralise(text));

/**
 * Formats a table with our row and theirs on one line. Entries are numbered from 1 in the first column. A group takes as
 * many lines as its longer side, and has its difference only in the first, so every column can be summed.
 */
function sideBySide(rules: MatchingRules, heads: string[], { isMasked = true, hasIds = false } = {}) {
  const { fields, shared } = rules;
  const own = [...fields.keys()].filter((field) => field !== rules.counterparty);
  const named = (prefix: string, list: readonly number[]) => list.map((at) => prefix + fields[at]!.name);
  const columns = [...named('our_', own), ...named('their_', shared), ...(hasIds ? ['id'] : [])];
  const header = csvLine([...heads, 'counterparty', 'difference', 'line', ...columns]);
  const cellsOf = rowFormatter(rules, own, isMasked ? maskedCell : formatCell);
  const nameOf = (text: string): string => (isMasked ? maskedRole(rules, rules.counterparty, text) : text);
  const zeros = new Map<Value, string>();
  let number = 0;

  function lines([paired, labels, id = '']: Entry): string {
    const { counterparty, ours, theirs } = paired;
    const start = `${++number},${[...labels, nameOf(counterparty)].map(textCell).join()},`;
    const end = hasIds ? `,${textCell(nameOf(id))}\n` : '\n';
    let text = '';
    for (let i = 0; i < Math.max(ours.length, theirs.length); i++) {
      const cells = cellsOf(ours[i]?.values, own) + cellsOf(theirs[i], shared);
      text += `${start}${i === 0 ? differenceText(rules, paired, isMasked) : ''},${ours[i]?.line ?? ''}${cells}${end}`;
    }
    return text;
  }

  /** Returns the line of an exact match, in which the counterparty's row reads like ours. Nearly all lines are such. */
  function lineOfEqual(labels: string, line: number | undefined, row: SharedRow, id: string): string {
    const currency = rules.currency === null ? null : row[rules.currency]!;
    if (!zeros.has(currency)) zeros.set(currency, formatAmount(rules, 0n, currency));
    return `${++number},${labels},${zeros.get(currency)},${line ?? ''}${cellsOf(row, own)}${cellsOf(row, shared)},${id}\n`;
  }

  function* all(entries: readonly Entry[]): Generator<string> {
    yield header;
    for (const entry of entries) yield lines(entry);
  }
  return { header, lines, lineOfEqual, all };
}

/** Returns a function that formats some of a row's `fields`. It keeps the last row's cells, since sorted rows share many. */
function rowFormatter(rules: MatchingRules, fields: readonly number[], format: typeof formatCell) {
  const cells = rules.fields.map(() => '');
  let last: SharedRow = [];
  function update(row: SharedRow): void {
    const isOtherCurrency = rules.currency !== null && row[rules.currency] !== last[rules.currency];
    for (const field of fields) {
      if (row[field] === last[field] && !isOtherCurrency) continue;
      const text = format(rules, row, field);
      cells[field] = `,${typeof row[field] === 'string' ? textCell(text) : text}`;
    }
    last = row;
  }
  return (row: SharedRow | undefined, columns: readonly number[]): string => {
    if (!row) return ','.repeat(columns.length);
    if (row !== last) update(row);
    let text = '';
    for (const field of columns) text += cells[field];
    return text;
  };
}
