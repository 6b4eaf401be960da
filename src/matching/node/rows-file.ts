/**
 * The file from which a program gets a period's rows with their exact values, which the CSV files escape and mask.
 * Each line is a JSON object with a checksum, and has one entry of one list of a `PeriodResult`.
 */

import { join } from 'node:path';
import * as v from 'valibot';
import { matchingRules } from '../../data/matching-rules/compile.js';
import { formatDay } from '../../data/schema/date.js';
import { toRow } from '../../data/schema/row.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Value } from '../../data/schema/value.js';
import { readChecksummed, withChecksum } from '../../node/ledger/files.js';
import { inputError } from '../../system/errors.js';
import { readInput } from '../../system/input.js';
import { leavesOf } from '../core/matcher/candidates.js';
import type { PairResultDocument } from '../core/pair/document.js';
import { jsonCells, pairedRows } from '../core/rows.js';
import { passName } from '../report/counts.js';
import {
  differingFields,
  matchId,
  type PairedRows,
  type PartyFindings,
  withdrawnRows,
} from '../report/party-period.js';
import { linesOf } from '../report/proofs-file.js';
import type { PeriodResult } from './period-types.js';

/** The name of the file. It holds sensitive values, and is never served over HTTP. */
export const ROWS_FILE = 'rows.jsonl';

const LISTS = ['results', 'matches', 'withdrawals', 'proposals', 'breaks'] as const;
type List = (typeof LISTS)[number];

const rowsShape = v.optional(v.array(v.array(v.nullable(v.union([v.string(), v.boolean()])))));
const lineShape = v.object({
  list: v.picklist(LISTS),
  entry: v.looseObject({}),
  ours: rowsShape,
  theirs: rowsShape,
});

function lineOf<L extends List>(list: L, facts: Partial<PeriodResult[L][number]>, rows?: PairedRows): string {
  const entry = rows ? { ...facts, counterparty: rows.counterparty } : facts;
  const ours = rows?.ours.map(({ values }) => jsonCells(values));
  return `${withChecksum(JSON.stringify({ list, entry, ours, theirs: rows?.theirs.map(jsonCells) }))}\n`;
}

/** Generates the lines of {@link ROWS_FILE}. The matches are numbered as in `matched.csv`. */
export function* rowLines(
  findings: PartyFindings,
  results: readonly PairResultDocument[],
): Generator<string> {
  for (const result of results) yield lineOf('results', result);
  let number = 0;
  for (const outcome of findings.outcomes) {
    const { rules, counterparty, period } = outcome;
    for (const each of withdrawnRows(outcome))
      yield lineOf('withdrawals', { id: each.id, by: each.by }, each);
    for (const [leaf, match] of leavesOf(outcome.matches)) {
      const id = matchId(counterparty, { period, leaf });
      const entry = { number: ++number, id, kind: match.kind, pass: passName(rules, match) };
      yield lineOf('matches', entry, pairedRows(rules, outcome, match));
    }
  }
  for (const each of findings.proposals)
    yield lineOf('proposals', { differences: differingFields(findings.rules, each) }, each);
  for (const each of findings.breaks) {
    // A gap has no row. A program learns of it from the period's verdict.
    if (each.kind === 'missing-statement') continue;
    const differences = differingFields(findings.rules, each);
    yield lineOf('breaks', { kind: each.kind, since: formatDay(BigInt(each.since)), differences }, each);
  }
}

/**
 * Reads the file in a reading's folder. The results are not verified.
 * @throws `INPUT_UNREADABLE`
 */
export function readRows(schema: Schema, folder: string): Pick<PeriodResult, List> {
  const file = join(folder, ROWS_FILE);
  const { fields, shared } = matchingRules(schema);
  const valueAt = (cell: string | boolean | null = null, field: number): Value => {
    const { type } = fields[field]!;
    if (typeof cell !== 'string' || type === 'string' || type === 'enum') return cell;
    return /^-?\d+$/.test(cell) ? BigInt(cell) : inputError(file, 'a number is damaged');
  };
  const typed = (rows: (string | boolean | null)[][], isShared: boolean) =>
    rows.map((row) => {
      const isKnown = (field: number): boolean => !isShared || shared.includes(field);
      const values = fields.map((_, field) => (isKnown(field) ? valueAt(row[field], field) : undefined));
      return toRow(schema, values);
    });
  const lists = Object.fromEntries(LISTS.map((list) => [list, [] as object[]])) as Record<List, object[]>;
  const bytes = readInput(file, Number.POSITIVE_INFINITY);
  if (bytes.lastIndexOf(0x0a) < bytes.length - 1) inputError(file, 'it is truncated');
  for (const text of linesOf(bytes)) {
    const { list, entry, ours, theirs } = readChecksummed(lineShape, file, text);
    const rows = ours && theirs && { ours: typed(ours, list === 'withdrawals'), theirs: typed(theirs, true) };
    lists[list].push({ ...entry, ...rows });
  }
  // The checksums show that each entry is as `lineOf` took it.
  return lists as Pick<PeriodResult, List> & typeof lists;
}
