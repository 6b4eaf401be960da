/** Exports the break ledger as CSV, XLSX or JSON. */

import type { SchemaPartition } from '../../data/schema/key-range.js';
import { csvLine, joinedNames, neutralise } from '../../report/text/formats.js';
import { printable } from '../../report/text/printable.js';
import { throwUsageError } from '../../system/errors.js';
import { jsonText } from '../../system/json-file.js';
import type { BreakRow } from './ledger.js';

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
  return sides.map(({ banks, holds, value }) => {
    const word = isMissingRow && holds === 'agreed' ? 'present' : holds;
    return `${value === null ? word : quote(value)}: ${joinedNames(banks)}`;
  });
}

/**
 * Encodes breaks as a file. No cell can run as a spreadsheet formula.
 * @param partition the partition whose ledger this is. The file then names it, so that it cannot pass for the
 * whole table's.
 * @throws `USAGE_INVALID` if there are more breaks than an XLSX sheet has rows
 */
export async function exportBreaks(
  breaks: readonly BreakRow[],
  format: (typeof EXPORT_FORMATS)[number],
  partition?: SchemaPartition,
): Promise<Uint8Array> {
  if (format === 'json') return Buffer.from(jsonText({ version: 1, partition, breaks }));
  const rows = [
    [...SCALAR_COLUMNS, 'sides', 'advice', ...(partition ? ['partition'] : [])],
    ...breaks.map((row) => [
      ...SCALAR_COLUMNS.map((name) => row[name] ?? ''),
      sideTexts(row).join(' | '),
      row.advice ?? '',
      ...(partition ? [partition.index] : []),
    ]),
  ];
  return format === 'xlsx'
    ? workbook(rows)
    : Buffer.from(rows.map((row) => csvLine(row.map((cell) => neutralise(String(cell))))).join(''));
}

const OOXML = 'http://schemas.openxmlformats.org';
const MAX_CELL_LENGTH = 32_767;

/** Encodes one cell. Text becomes an inline string, which is never a formula and keeps its leading zeros. */
function cellXml(cell: string | number, place: string): string {
  if (typeof cell === 'number') return `<c r="${place}"><v>${cell}</v></c>`;
  const shown = printable(cell);
  const text = (shown.length > MAX_CELL_LENGTH ? `${shown.slice(0, MAX_CELL_LENGTH - 1)}…` : shown)
    .replace(
      /_(?=x[\da-f]{4}_)|[\ufffe\uffff]/gi,
      (each) => `_x${each.charCodeAt(0).toString(16).padStart(4, '0')}_`,
    )
    .replace(/[<>&]/g, (each) => `&#${each.charCodeAt(0)};`);
  return text && `<c r="${place}" t="inlineStr"><is><t xml:space="preserve">${text}</t></is></c>`;
}

/** Builds an XLSX workbook (ECMA-376) with one sheet of up to 26 columns and a frozen header row. */
async function workbook(rows: readonly (readonly (string | number)[])[]): Promise<Uint8Array> {
  if (rows.length > 2 ** 20) throwUsageError('there are more breaks than a sheet has rows: export CSV');
  const { zipSync } = await import('fflate');
  const main = `xmlns="${OOXML}/spreadsheetml/2006/main"`;
  const link = (type: string, target: string) =>
    `<Relationships xmlns="${OOXML}/package/2006/relationships">\
<Relationship Id="rId1" Type="${OOXML}/officeDocument/2006/relationships/${type}" Target="${target}"/></Relationships>`;
  const typed = (part: string, type: string) =>
    `<Override PartName="/xl/${part}.xml" ContentType="application/vnd.openxmlformats-officedocument.spreadsheetml.${type}+xml"/>`;
  const data = rows.map(
    (row, r) =>
      `<row r="${r + 1}">${row.map((cell, c) => cellXml(cell, `${String.fromCharCode(65 + c)}${r + 1}`)).join('')}</row>`,
  );
  const parts = {
    '[Content_Types].xml': `<Types xmlns="${OOXML}/package/2006/content-types">\
<Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>\
${typed('workbook', 'sheet.main')}${typed('worksheets/sheet1', 'worksheet')}</Types>`,
    '_rels/.rels': link('officeDocument', 'xl/workbook.xml'),
    'xl/_rels/workbook.xml.rels': link('worksheet', 'worksheets/sheet1.xml'),
    'xl/workbook.xml': `<workbook ${main} xmlns:r="${OOXML}/officeDocument/2006/relationships">\
<sheets><sheet name="Breaks" sheetId="1" r:id="rId1"/></sheets></workbook>`,
    'xl/worksheets/sheet1.xml': `<worksheet ${main}>\
<sheetViews><sheetView workbookViewId="0"><pane ySplit="1" topLeftCell="A2" state="frozen"/></sheetView></sheetViews>\
<sheetData>${data.join('')}</sheetData></worksheet>`,
  };
  return zipSync(
    Object.fromEntries(
      Object.entries(parts).map(([name, xml]) => [
        name,
        Buffer.from(`<?xml version="1.0" encoding="UTF-8"?>${xml}`),
      ]),
    ),
  );
}
