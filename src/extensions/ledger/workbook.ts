/** Writes the ledger's rows as an XLSX workbook (ECMA-376). */

import { printable } from '../../report/text/printable.js';
import { throwUsageError } from '../../system/errors.js';
import { nextTurn } from '../../system/time.js';

/** The cells of one row. */
export type Cells = readonly (string | number)[];

const OOXML = 'http://schemas.openxmlformats.org';
const MAX_CELL_LENGTH = 32_767;
/** The number of rows that are encoded and compressed between two pauses. */
const ROWS_PER_TURN = 500;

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

function rowXml(cells: Cells, number: number): string {
  const xml = cells.map((cell, c) => cellXml(cell, `${String.fromCharCode(65 + c)}${number}`));
  return `<row r="${number}">${xml.join('')}</row>`;
}

const MAIN = `xmlns="${OOXML}/spreadsheetml/2006/main"`;

/** Yields the sheet in pieces. */
function* sheetXml(rows: readonly Cells[]): Generator<string> {
  yield `<worksheet ${MAIN}>\
<sheetViews><sheetView workbookViewId="0"><pane ySplit="1" topLeftCell="A2" state="frozen"/></sheetView></sheetViews>\
<sheetData>`;
  for (let first = 0; first < rows.length; first += ROWS_PER_TURN) {
    const some = rows.slice(first, first + ROWS_PER_TURN);
    yield some.map((cells, i) => rowXml(cells, first + i + 1)).join('');
  }
  yield '</sheetData></worksheet>';
}

/** Returns the pieces of each part of the workbook, by its name. */
function partsOf(rows: readonly Cells[]): Record<string, Iterable<string>> {
  const link = (type: string, target: string) =>
    `<Relationships xmlns="${OOXML}/package/2006/relationships">\
<Relationship Id="rId1" Type="${OOXML}/officeDocument/2006/relationships/${type}" Target="${target}"/></Relationships>`;
  const typed = (part: string, type: string) =>
    `<Override PartName="/xl/${part}.xml" ContentType="application/vnd.openxmlformats-officedocument.spreadsheetml.${type}+xml"/>`;
  return {
    '[Content_Types].xml': [
      `<Types xmlns="${OOXML}/package/2006/content-types">\
<Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>\
${typed('workbook', 'sheet.main')}${typed('worksheets/sheet1', 'worksheet')}</Types>`,
    ],
    '_rels/.rels': [link('officeDocument', 'xl/workbook.xml')],
    'xl/_rels/workbook.xml.rels': [link('worksheet', 'worksheets/sheet1.xml')],
    'xl/workbook.xml': [
      `<workbook ${MAIN} xmlns:r="${OOXML}/officeDocument/2006/relationships">\
<sheets><sheet name="Breaks" sheetId="1" r:id="rId1"/></sheets></workbook>`,
    ],
    'xl/worksheets/sheet1.xml': sheetXml(rows),
  };
}

/**
 * Builds a workbook with one sheet of up to 26 columns and a frozen header row.
 * @throws `USAGE_INVALID` if a sheet cannot have that many rows
 */
export async function workbook(rows: readonly Cells[]): Promise<Uint8Array> {
  if (rows.length > 2 ** 20) throwUsageError('there are more breaks than a sheet has rows: export CSV');
  const { Zip, ZipDeflate } = await import('fflate');
  const chunks: Uint8Array[] = [];
  const zip = new Zip((error, chunk) => {
    if (error) throw error;
    chunks.push(chunk);
  });

  for (const [name, pieces] of Object.entries(partsOf(rows))) {
    const part = new ZipDeflate(name);
    zip.add(part);
    part.push(Buffer.from('<?xml version="1.0" encoding="UTF-8"?>'));
    for (const piece of pieces) {
      part.push(Buffer.from(piece));
      await nextTurn();
    }
    part.push(new Uint8Array(0), true);
  }
  zip.end();
  return Buffer.concat(chunks);
}
