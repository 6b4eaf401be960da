// The files of a whole table, from the outcomes of its partitions. They have the order that one node would
// give them.

import { utf8 } from '../../crypto/encoding/bytes.js';
import type { Schema } from '../../data/schema/schema.js';
import { storedRows } from '../../protocol/model/outcome/result.js';
import { type KeyedText, sortTexts } from '../../system/external-sort.js';
import { breakSortKey, keySortKey } from '../model/break-order.js';
import { nameOutcome } from '../model/outcome-details.js';
import type { PartitionOutcomes } from '../model/whole-table.js';
import { breakLine, breaksCsv } from './breaks-csv.js';
import { explainJsonl } from './result-texts.js';
import { reconciledCsv, TABLE_FILE, tableStyleOf } from './table-csv.js';

function* joinedTable(schema: Schema, outcomes: PartitionOutcomes): Generator<string> {
  let marksUnresolved = false;
  for (const { outcome } of outcomes()) {
    marksUnresolved ||= Boolean(tableStyleOf(outcome.list).marksUnresolved);
  }
  function* rows() {
    for (const { outcome } of outcomes()) yield* storedRows(outcome);
  }
  yield* reconciledCsv(schema, rows(), { marksUnresolved });
}

function* joinedBreaks(outcomes: PartitionOutcomes, reportOf: string, list: 'breaks' | 'unmaskedBreaks') {
  function* lines(): Generator<KeyedText> {
    for (const { manifest, outcome } of outcomes()) {
      for (const each of nameOutcome(manifest.schema, outcome)[list] ?? []) {
        yield { key: breakSortKey(each), text: utf8(breakLine(each, { reportOf })) };
      }
    }
  }
  yield* breaksCsv([]);
  yield* sortTexts(lines());
}

function* explanationLines(outcomes: PartitionOutcomes): Generator<KeyedText> {
  for (const { manifest, outcome } of outcomes()) {
    const { schema, explanations } = nameOutcome(manifest.schema, outcome);
    for (const each of explanations) {
      yield { key: keySortKey(each.key), text: utf8([...explainJsonl(schema, [each])].join('')) };
    }
  }
}

/**
 * Returns `reconciled.csv`, `breaks.csv` and `explain.jsonl` of a bank. Each is written with one partition in
 * memory at a time.
 */
export function joinedFiles(
  schema: Schema,
  outcomes: PartitionOutcomes,
  bank: string,
  hasUnmaskedBreaks: boolean,
) {
  const files = new Map<string, Iterable<string>>([
    [TABLE_FILE, joinedTable(schema, outcomes)],
    ['breaks.csv', joinedBreaks(outcomes, bank, 'breaks')],
    ['explain.jsonl', sortTexts(explanationLines(outcomes))],
  ]);
  if (hasUnmaskedBreaks) files.set('breaks-unmasked.csv', joinedBreaks(outcomes, bank, 'unmaskedBreaks'));
  return files;
}
