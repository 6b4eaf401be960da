// The files of a whole table, from the outcomes of its partitions. They have the order that one node would give them.

import { joinBytes, utf8 } from '../../crypto/encoding/bytes.js';
import type { Schema } from '../../data/schema/schema.js';
import { storedRows } from '../../protocol/outcome/result.js';
import { type KeyedText, sortTexts } from '../../system/external-sort.js';
import { breakSortKey, keySortKey } from '../model/break-order.js';
import { nameOutcome, type ReportedOutcome } from '../model/outcome-details.js';
import { breakLine, breaksCsv } from './breaks-csv.js';
import { explainJsonl } from './result-texts.js';
import { reconciledCsv, TABLE_FILE, tableStyleOf } from './table-csv.js';

/** Returns the outcome of each partition. An outcome need be readable only until the next one is taken. */
type Outcomes = () => Iterable<ReportedOutcome>;

const named = (outcome: ReportedOutcome) => nameOutcome(outcome.base.format.schema, outcome);

function* joinedTable(schema: Schema, outcomes: Outcomes): Generator<string> {
  let marksUnresolved = false;
  for (const { list } of outcomes()) marksUnresolved ||= Boolean(tableStyleOf(list).marksUnresolved);
  function* rows() {
    for (const outcome of outcomes()) yield* storedRows(outcome);
  }
  yield* reconciledCsv(schema, rows(), { marksUnresolved });
}

function* joinedBreaks(outcomes: Outcomes, reportOf: string, list: 'breaks' | 'unmaskedBreaks') {
  function* lines(): Generator<KeyedText> {
    for (const outcome of outcomes())
      for (const each of named(outcome)[list] ?? [])
        yield { key: breakSortKey(each), text: utf8(breakLine(each, { reportOf })) };
  }
  yield* breaksCsv([]);
  yield* sortTexts(lines());
}

function* explanationLines(outcomes: Outcomes): Generator<KeyedText> {
  for (const outcome of outcomes()) {
    const { schema, explanations } = named(outcome);
    for (const each of explanations)
      yield { key: keySortKey(each.key), text: joinBytes([...explainJsonl(schema, [each])].map(utf8)) };
  }
}

/** Returns `reconciled.csv`, `breaks.csv` and `explain.jsonl` of a bank. Each is written with one partition in memory at a time. */
export function joinedFiles(schema: Schema, outcomes: Outcomes, bank: string, hasUnmaskedBreaks: boolean) {
  const files = new Map<string, Iterable<string>>([
    [TABLE_FILE, joinedTable(schema, outcomes)],
    ['breaks.csv', joinedBreaks(outcomes, bank, 'breaks')],
    ['explain.jsonl', sortTexts(explanationLines(outcomes))],
  ]);
  if (hasUnmaskedBreaks) files.set('breaks-unmasked.csv', joinedBreaks(outcomes, bank, 'unmaskedBreaks'));
  return files;
}
