/** Exports the break ledger as CSV, XLSX or JSON. */

import type { SchemaPartition } from '../../data/schema/key-range.js';
import { mapInSteps } from '../../data/steps.js';
import { csvLine, joinedNames, neutralise } from '../../report/text/formats.js';
import { jsonText } from '../../system/json-file.js';
import { inTurns, nextTurn } from '../../system/time.js';
import type { BreakRow } from './ledger.js';
import { type Cells, workbook } from './workbook.js';

export const EXPORT_FORMATS = ['csv', 'xlsx', 'json'] as const;

const SCALAR_COLUMNS = [
  'id',
  'status',
  'key',
  'field',
  'class',
  'first',
  'last',
  'age',
  'cleared',
  'returns',
  'owner',
  'reason',
  'comment',
  'proposer',
  'approver',
] as const;

/**
 * Describes each side of a break: a value and the banks that hold it. The holders of a row that others lack
 * agree only that it exists, and their records may be wrong, so they are called `present`.
 * @param quote writes a value
 */
export function sideTexts(
  { field, sides }: BreakRow,
  quote: (value: string) => string = JSON.stringify,
): string[] {
  const isMissingRow = field === '(existence)' && sides.some(({ holds }) => holds === 'none');
  return sides.map(({ banks, holds, value, isUnreadable }) => {
    if (isUnreadable) return `unreadable: ${joinedNames(banks)}`;
    const word = isMissingRow && holds === 'agreed' ? 'present' : holds;
    return `${value === null ? word : quote(value)}: ${joinedNames(banks)}`;
  });
}

/**
 * Encodes breaks as a file, with pauses for a node's other work. No cell can run as a spreadsheet formula.
 * @param partition the partition whose ledger this is. The file then names it, so that it cannot pass for the
 * whole table's.
 * @throws `USAGE_INVALID` if there are more breaks than an XLSX sheet has rows
 */
export async function exportBreaks(
  breaks: readonly BreakRow[],
  format: (typeof EXPORT_FORMATS)[number],
  partition?: SchemaPartition,
): Promise<Uint8Array> {
  // The caller may have spent this turn on listing the breaks.
  await nextTurn();
  if (format === 'json') return Buffer.from(jsonText({ version: 1, partition, breaks }));
  const header = [...SCALAR_COLUMNS, 'sides', 'advice', ...(partition ? ['partition'] : [])];
  const cellsOf = (row: BreakRow): Cells => [
    ...SCALAR_COLUMNS.map((name) => row[name] ?? ''),
    sideTexts(row).join(' | '),
    row.advice ?? '',
    ...(partition ? [partition.index] : []),
  ];
  const rows = [header, ...(await inTurns(mapInSteps(breaks, cellsOf)))];
  if (format === 'xlsx') return workbook(rows);
  const lineOf = (cells: Cells): string => csvLine(cells.map((cell) => neutralise(String(cell))));
  return Buffer.from((await inTurns(mapInSteps(rows, lineOf))).join(''));
}
