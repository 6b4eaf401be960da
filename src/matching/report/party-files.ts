/** The files of a party's folder. `concordat match` and a node write the same ones. */

import { formatAmount, formatCell } from '../../data/matching-rules/amounts.js';
import type { MatchingRules } from '../../data/matching-rules/rules.js';
import { hasSensitive } from '../../data/schema/redaction.js';
import { csvCell, csvLine, joinedNames, jsonText, neutralise } from '../../report/text/formats.js';
import { isReconciling } from '../core/matcher/candidates.js';
import { pairResultDocument } from '../core/pair/document.js';
import type { CoSignedPair } from '../core/pair/result.js';
import { pairedRows, pick } from '../core/rows.js';
import type { SharedRow } from '../core/types.js';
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
import { PROOFS_FILE, proofLines } from './proofs-file.js';

/** The text of a file. A table is an iterable of pieces that can be read once. */
type Content = string | Iterable<string>;

/** The files of a party's folder, each with the function that writes it. */
export const PARTY_FILES: Readonly<Record<string, (findings: PartyFindings) => Content>> = {
  'report.html': partyPage,
  'matched.csv': matchedCsv,
  'breaks.csv': breaksCsv,
  'proposals.csv': proposalsCsv,
  'withdrawn.csv': withdrawnCsv,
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

/** Returns the files that hold signatures: the document of each result, and the data for receipts. */
export function signedFiles(
  { rules, outcomes }: PartyFindings,
  pairs: readonly CoSignedPair[],
): Map<string, Content> {
  const files = new Map<string, Content>([[PROOFS_FILE, proofLines(rules, pairs)]]);
  for (const [i, { rules, counterparty, period }] of outcomes.entries()) {
    const name = counterparty.replace(/[^\p{L}\p{N}._-]/gu, encodeURIComponent);
    files.set(`pair-${name}-${period}.json`, jsonText(pairResultDocument(rules, pairs[i]!)));
  }
  return files;
}

/** A match, break or proposal: its rows, the cells that describe it, and its id if the table has that column. */
type Entry = readonly [rows: PairedRows, labels: string[], id?: string];

/** Returns the cell of the `status` column, or no cell if the rules name no statuses. */
const statusCell = ({ statuses }: MatchingRules, text = ''): string[] => (statuses ? [text] : []);

function matchedCsv({ rules, outcomes }: PartyFindings): Content {
  const status = statusCell(rules, rules.statuses?.reconciled);
  function* entries(): Generator<Entry> {
    for (const outcome of outcomes) {
      const { counterparty, period, side, ownRows, matches } = outcome;
      const exact = ['exact', ...status, 'exact'];
      let leaf = 0;
      const nextId = () => matchId(counterparty, { period, leaf: leaf++ });
      // In an exact match, the counterparty's row reads like ours.
      for (const row of pick(ownRows, matches.equal[side]))
        yield [{ counterparty, ours: [row], theirs: [row.values], differences: [] }, exact, nextId()];
      for (const match of matches.matches.filter(isReconciling))
        yield [
          pairedRows(rules, outcome, match),
          [match.kind, ...status, passName(outcome.rules, match)],
          nextId(),
        ];
    }
  }
  const heads = ['match', 'kind', ...statusCell(rules, 'status'), 'pass'];
  return sideBySide(rules, heads, entries(), { isMasked: false, hasIds: true });
}

function breaksCsv({ rules, breaks }: PartyFindings, isMasked = true): Content {
  const entries = breaks.map((each): Entry => {
    const status = statusCell(rules, breakStatus(rules, each.kind));
    return [each, [each.kind, ...status, String(each.age ?? ''), joinedNames(differingFields(rules, each))]];
  });
  const heads = ['break', 'kind', ...statusCell(rules, 'status'), 'age_days', 'fields'];
  return sideBySide(rules, heads, entries, { isMasked });
}

function proposalsCsv({ rules, proposals }: PartyFindings): Content {
  const entries = proposals.map(
    (each): Entry => [each, [each.reason, joinedNames(differingFields(rules, each))]],
  );
  return sideBySide(rules, ['proposal', 'reason', 'fields'], entries);
}

function withdrawnCsv({ rules, outcomes }: PartyFindings): Content {
  const entries = outcomes
    .flatMap(withdrawnRows)
    .map((each): Entry => [each, [each.by, each.byHand ? 'unmatched' : 'changed'], each.id]);
  return sideBySide(rules, ['withdrawal', 'by', 'reason'], entries, { hasIds: true });
}

const CLEARINGS = { offset: 'offset', writtenOff: 'written-off' };

function clearedCsv({ rules, book }: PartyFindings): Content {
  const entries = book.pairs
    .flatMap(({ clearings }) => [...clearings.values()])
    .sort((a, b) => a.ours[0]!.order - b.ours[0]!.order)
    .map(({ kind, ...rows }): Entry => [{ ...rows, theirs: [], differences: [] }, [CLEARINGS[kind]]]);
  return sideBySide(rules, ['clearing', 'kind'], entries);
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
function* sideBySide(
  rules: MatchingRules,
  heads: readonly string[],
  entries: Iterable<Entry>,
  { isMasked = true, hasIds = false } = {},
): Generator<string> {
  const { fields, shared } = rules;
  const own = [...fields.keys()].filter((field) => field !== rules.counterparty);
  const named = (prefix: string, columns: readonly number[]) =>
    columns.map((at) => prefix + fields[at]!.name);
  const columns = [...named('our_', own), ...named('their_', shared), ...(hasIds ? ['id'] : [])];
  yield csvLine([...heads, 'counterparty', 'difference', 'line', ...columns]);
  const cellsOf = rowFormatter(rules, own, isMasked ? maskedCell : formatCell);
  const nameCell = (text: string) => textCell(isMasked ? maskedRole(rules, rules.counterparty, text) : text);
  let number = 0;
  let last: string[] = [];
  let described = '';
  for (const [paired, labels, id] of entries) {
    const { counterparty, ours, theirs } = paired;
    // The exact matches with one counterparty, which are nearly all entries, share one list of labels.
    if (labels !== last) described = [...labels.map(textCell), nameCell(counterparty)].join();
    last = labels;
    const start = `${++number},${described},`;
    const end = id === undefined ? '\n' : `,${nameCell(id)}\n`;
    for (let i = 0; i < Math.max(ours.length, theirs.length); i++) {
      const difference = i === 0 ? differenceText(rules, paired, isMasked) : '';
      const cells = cellsOf(ours[i]?.values, own) + cellsOf(theirs[i], shared);
      yield `${start}${difference},${ours[i]?.line ?? ''}${cells}${end}`;
    }
  }
}

/** Returns a function that formats some of a row's `fields`. It keeps the last row's cells, since sorted rows share many. */
function rowFormatter(rules: MatchingRules, fields: readonly number[], format: typeof formatCell) {
  const cells = rules.fields.map(() => '');
  let last: SharedRow = [];
  return (row: SharedRow | undefined, columns: readonly number[]): string => {
    if (!row) return ','.repeat(columns.length);
    const isOtherCurrency = rules.currency !== null && row[rules.currency] !== last[rules.currency];
    for (const field of row === last ? [] : fields) {
      if (row[field] === last[field] && !isOtherCurrency) continue;
      const text = format(rules, row, field);
      cells[field] = `,${typeof row[field] === 'string' ? textCell(text) : text}`;
    }
    last = row;
    return columns.reduce((text, field) => text + cells[field], '');
  };
}
