/**
 * The file from which a program gets a period's rows with their exact values, which the CSV files escape and mask.
 * Each line is a JSON list for one match or break, and the matches are in the order of `matched.csv`.
 */

import { join } from 'node:path';
import * as v from 'valibot';
import { matchingRules } from '../../data/schema/matching/compile.js';
import { toRow } from '../../data/schema/row.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Value } from '../../data/schema/value.js';
import { parseJsonAs } from '../../node/ledger/files.js';
import { inputError } from '../../system/errors.js';
import { readInput } from '../../system/input.js';
import { BREAK_KINDS, type ItemBreak } from '../core/open-items.js';
import { reconcilingMatches } from '../core/pair/body.js';
import { MATCH_KINDS, type PairOutcome } from '../core/types.js';
import { type PairedRows, pairedRows, passName } from '../report/party-period.js';
import type { PeriodResult } from './period-types.js';

/** The name of the file. It holds sensitive values, and is never served over HTTP. */
export const ROWS_FILE = 'rows.jsonl';

const rowsShape = v.array(v.array(v.nullable(v.union([v.string(), v.boolean()]))));
const pairedShape = [v.string(), v.array(v.string()), rowsShape, rowsShape] as const;
const lineShape = v.union([
  v.strictTuple([v.literal('match'), v.picklist(MATCH_KINDS), v.string(), ...pairedShape]),
  v.strictTuple([v.literal('break'), v.picklist(BREAK_KINDS), v.number(), ...pairedShape]),
]);

/** Generates the lines of {@link ROWS_FILE}. */
export function* rowLines(
  schema: Schema,
  outcomes: readonly PairOutcome[],
  breaks: readonly ItemBreak[],
): Generator<string> {
  const rules = matchingRules(schema);
  const cells = (row: readonly Value[]) =>
    row.map((value) => (typeof value === 'bigint' ? String(value) : value));
  const line = (
    head: readonly unknown[],
    { counterparty, differences, ours, theirs }: PairedRows,
  ): string => {
    const names = differences.map((field) => schema.fields[field]!.name);
    const own = ours.map(({ values }) => cells(values));
    return `${JSON.stringify([...head, counterparty, names, own, theirs.map(cells)])}\n`;
  };
  for (const outcome of outcomes)
    for (const match of reconcilingMatches(outcome))
      yield line(['match', match.kind, passName(rules, match)], pairedRows(rules, outcome, match));
  for (const each of breaks) yield line(['break', each.kind, each.since], each);
}

/**
 * Reads the matches and breaks in a period's folder.
 * @throws `INPUT_UNREADABLE`
 */
export function readRows(schema: Schema, folder: string): Pick<PeriodResult, 'matches' | 'breaks'> {
  const file = join(folder, ROWS_FILE);
  const { fields, shared } = matchingRules(schema);
  const valueAt = (cell: string | boolean | null = null, field: number): Value => {
    const { type } = fields[field]!;
    if (typeof cell !== 'string' || type === 'string' || type === 'enum') return cell;
    return /^-?\d+$/.test(cell) ? BigInt(cell) : inputError(file, 'a number is damaged');
  };
  const matches: PeriodResult['matches'][number][] = [];
  const breaks: PeriodResult['breaks'][number][] = [];
  const decoder = new TextDecoder();
  const bytes = readInput(file, Number.POSITIVE_INFINITY);
  for (let start = 0; start < bytes.length; ) {
    const end = bytes.indexOf(0x0a, start);
    if (end < 0) inputError(file, 'it is truncated');
    const line = parseJsonAs(lineShape, decoder.decode(bytes.subarray(start, end)), file);
    start = end + 1;
    const [, , , counterparty, differences, own, other] = line;
    const ours = own.map((row) =>
      toRow(
        schema,
        fields.map((_, field) => valueAt(row[field], field)),
      ),
    );
    const theirs = other.map((row) =>
      toRow(
        schema,
        fields.map((_, field) => (shared.includes(field) ? valueAt(row[field], field) : undefined)),
      ),
    );
    if (line[0] === 'match')
      matches.push({ number: matches.length + 1, kind: line[1], pass: line[2], counterparty, ours, theirs });
    else breaks.push({ kind: line[1], since: line[2], differences, counterparty, ours, theirs });
  }
  return { matches, breaks };
}
