/**
 * The file from which a program gets a period's rows with their exact values, which the CSV files escape and mask.
 * Each line is a JSON object for one result, match, withdrawal, proposal or break, and the matches are in the order of `matched.csv`.
 */

import { join } from 'node:path';
import * as v from 'valibot';
import { matchingRules } from '../../data/matching-rules/compile.js';
import type { MatchingRules } from '../../data/matching-rules/rules.js';
import { formatDay } from '../../data/schema/date.js';
import { toRow } from '../../data/schema/row.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Value } from '../../data/schema/value.js';
import { readChecksummed, withChecksum } from '../../node/ledger/files.js';
import { inputError } from '../../system/errors.js';
import { readInput } from '../../system/input.js';
import type { Book } from '../core/book/book.js';
import { BREAK_KINDS, type ItemBreak } from '../core/book/types.js';
import { reconcilingMatches } from '../core/pair/body.js';
import { type PairResultDocument, pairResultDocument } from '../core/pair/document.js';
import type { CoSignedPair } from '../core/pair/result.js';
import { otherSide, pairedRows, sharedRow } from '../core/rows.js';
import { MATCH_KINDS } from '../core/types.js';
import { type PairedRows, passName } from '../report/party-period.js';
import type { PeriodResult } from './period-types.js';

/** The name of the file. It holds sensitive values, and is never served over HTTP. */
export const ROWS_FILE = 'rows.jsonl';

const rowsShape = v.array(v.array(v.nullable(v.union([v.string(), v.boolean()]))));
const paired = { counterparty: v.string(), ours: rowsShape, theirs: rowsShape };
const differences = v.array(v.string());
const lineShape = v.variant('type', [
  v.object({
    type: v.literal('result'),
    document: v.custom<PairResultDocument>((value) => v.is(v.object({ consortiumId: v.string() }), value)),
  }),
  v.object({
    type: v.literal('match'),
    id: v.string(),
    kind: v.picklist(MATCH_KINDS),
    pass: v.string(),
    ...paired,
  }),
  v.object({
    type: v.literal('withdrawal'),
    id: v.string(),
    by: v.picklist(['us', 'them', 'both']),
    ...paired,
  }),
  v.object({ type: v.literal('proposal'), differences, ...paired }),
  v.object({
    type: v.literal('break'),
    kind: v.picklist(BREAK_KINDS),
    since: v.string(),
    differences,
    ...paired,
  }),
]);

const lineOf = (entry: v.InferOutput<typeof lineShape>): string => `${withChecksum(JSON.stringify(entry))}\n`;
const cells = (row: readonly Value[]) =>
  row.map((value) => (typeof value === 'bigint' ? String(value) : value));
const pairedCells = ({ counterparty, ours, theirs }: PairedRows) => ({
  counterparty,
  ours: ours.map(({ values }) => cells(values)),
  theirs: theirs.map(cells),
});

/** Generates the lines of {@link ROWS_FILE}. */
export function* rowLines(
  book: Book,
  signed: readonly CoSignedPair[],
  rulesOf: (pair: CoSignedPair) => MatchingRules,
  breaks: readonly ItemBreak[],
): Generator<string> {
  for (const pair of signed) yield* resultLines(rulesOf(pair), pair);
  const described = (each: PairedRows) => ({
    differences: each.differences.map((field) => book.rules.fields[field]!.name),
    ...pairedCells(each),
  });
  for (const each of book.proposals()) yield lineOf({ type: 'proposal', ...described(each) });
  for (const each of breaks)
    yield lineOf({
      type: 'break',
      kind: each.kind,
      since: formatDay(BigInt(each.since)),
      ...described(each),
    });
}

function* resultLines(rules: MatchingRules, pair: CoSignedPair): Generator<string> {
  const { outcome } = pair;
  const { counterparty, side } = outcome;
  const turned = (rows: readonly (readonly Value[])[]) =>
    rows.map((row) => cells(sharedRow(rules, row, side)));
  yield lineOf({ type: 'result', document: pairResultDocument(rules, pair) });
  for (const each of outcome.withdrawn) {
    const rows = { counterparty, ours: turned(each[side]), theirs: turned(each[otherSide(side)]) };
    yield lineOf({
      type: 'withdrawal',
      id: `${counterparty}/${each.period}/${each.leaf}`,
      by: each.by,
      ...rows,
    });
  }
  for (const [leaf, match] of reconcilingMatches(outcome).entries()) {
    const rows = pairedCells(pairedRows(rules, outcome, match));
    yield lineOf({
      type: 'match',
      id: `${counterparty}/${outcome.period}/${leaf}`,
      kind: match.kind,
      pass: passName(rules, match),
      ...rows,
    });
  }
}

type Lists = {
  [K in 'results' | 'matches' | 'withdrawals' | 'proposals' | 'breaks']: PeriodResult[K][number][];
};

/**
 * Reads the file in a reading's folder. The results are not verified.
 * @throws `INPUT_UNREADABLE`
 */
export function readRows(schema: Schema, folder: string): Lists {
  const file = join(folder, ROWS_FILE);
  const { fields, shared } = matchingRules(schema);
  const valueAt = (cell: string | boolean | null = null, field: number): Value => {
    const { type } = fields[field]!;
    if (typeof cell !== 'string' || type === 'string' || type === 'enum') return cell;
    return /^-?\d+$/.test(cell) ? BigInt(cell) : inputError(file, 'a number is damaged');
  };
  const typed = (rows: v.InferOutput<typeof rowsShape>, isShared: boolean) =>
    rows.map((row) =>
      toRow(
        schema,
        fields.map((_, field) =>
          !isShared || shared.includes(field) ? valueAt(row[field], field) : undefined,
        ),
      ),
    );
  const lists: Lists = { results: [], matches: [], withdrawals: [], proposals: [], breaks: [] };
  const decoder = new TextDecoder();
  const bytes = readInput(file, Number.POSITIVE_INFINITY);
  for (let start = 0; start < bytes.length; ) {
    const end = bytes.indexOf(0x0a, start);
    if (end < 0) inputError(file, 'it is truncated');
    const line = readChecksummed(lineShape, file, decoder.decode(bytes.subarray(start, end)));
    start = end + 1;
    if (line.type === 'result') {
      lists.results.push(line.document);
      continue;
    }
    const { counterparty } = line;
    const rows = {
      counterparty,
      ours: typed(line.ours, line.type === 'withdrawal'),
      theirs: typed(line.theirs, true),
    };
    if (line.type === 'match')
      lists.matches.push({
        number: lists.matches.length + 1,
        id: line.id,
        kind: line.kind,
        pass: line.pass,
        ...rows,
      });
    else if (line.type === 'withdrawal') lists.withdrawals.push({ id: line.id, by: line.by, ...rows });
    else if (line.type === 'proposal') lists.proposals.push({ differences: line.differences, ...rows });
    else lists.breaks.push({ kind: line.kind, since: line.since, differences: line.differences, ...rows });
  }
  return lists;
}
