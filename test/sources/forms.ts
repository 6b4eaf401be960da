import { writeFileSync } from 'node:fs';
import type { DuckDBConnection } from '@duckdb/node-api';
import { strToU8, zipSync } from 'fflate';
import type { SourceRow } from '../../src/sources/index.js';
import { openSource, type Source, type SourceOptions } from '../../src/sources/index.js';

/** All rows of a source, which is closed. */
export async function drained(source: Source, wanted?: number[]): Promise<SourceRow[]> {
  const rows: SourceRow[] = [];
  try {
    for await (const batch of source.batches(wanted && new Set(wanted))) rows.push(...batch);
  } finally {
    await source.close();
  }
  return rows;
}

export const rowsOf = async (name: string, options?: SourceOptions, wanted?: number[]) =>
  drained(await openSource(name, options), wanted);

export async function inDuckdb<T>(
  path: string,
  use: (connection: DuckDBConnection) => Promise<T>,
): Promise<T> {
  // Most users of this file need no DuckDB, so its large native library is loaded only here.
  const { DuckDBInstance } = await import('@duckdb/node-api');
  const instance = await DuckDBInstance.create(path, { threads: '1' });
  const connection = await instance.connect();
  try {
    return await use(connection);
  } finally {
    connection.closeSync();
    instance.closeSync();
  }
}

const quoted = (text: string | null, mark: string): string =>
  text === null ? '' : mark + text.replaceAll(mark, mark + mark) + mark;
const literal = (text: string | null): string => quoted(text, "'") || 'NULL';

/** The cell that holds a value of an SQL type: a number with the 17 digits of its double, as Excel writes it. */
export function cellOf(type: string, text: string | null): string {
  if (text === null) return '<c/>';
  if (type === 'boolean') return `<c t="b"><v>${Number(text === 'true')}</v></c>`;
  if (type === 'time') return `<c s="3"><v>${Date.parse(`1970-01-01T${text}Z`) / 86_400_000}</v></c>`;
  const style = { date: 1, timestamptz: 2, timestamp: 2 }[type] ?? 0;
  const days = Date.parse(type === 'timestamp' ? `${text}Z` : text) / 86_400_000 + 25_569;
  const number = style === 0 ? Number(text) : days - Number(days < 61);
  if (type !== 'text' && Number.isFinite(number) && (style === 0 || (number > 0 && !/\.\d{4}/.test(text))))
    return `<c s="${style}"><v>${number.toPrecision(17)}</v></c>`;
  const escaped = text
    .replaceAll('_x', '_x005F_x')
    .replaceAll('\r', '_x000D_')
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;');
  return `<c t="inlineStr"><is><t xml:space="preserve">${escaped}</t></is></c>`;
}

const letters = (i: number): string =>
  (i < 26 ? '' : letters(Math.floor(i / 26) - 1)) + String.fromCharCode(65 + (i % 26));
export const sheetOf = (rows: string[][]): string =>
  `<worksheet><sheetData>${rows.map((cells, row) => `<row r="${row + 1}">${cells.map((cell, i) => cell.replace('<c', `<c r="${letters(i)}${row + 1}"`)).join('')}</row>`).join('')}</sheetData></worksheet>`;

/** The style of the first number format that is passed to {@link writeWorkbook}. */
export const FIRST_CUSTOM_STYLE = 4;

/** The parts of a workbook that few tests need. */
export interface WorkbookExtras {
  /** The attributes of the element `calcPr`. */
  readonly calculation?: string;
  /** The XML of further sheets, by their names. */
  readonly otherSheets?: Readonly<Record<string, string>>;
}

/** A workbook around the XML of one sheet and of its shared strings, with the codes of further number formats. */
export function writeWorkbook(
  path: string,
  sheet: string,
  level: 0 | 1 = 0,
  strings = '',
  formats: readonly string[] = [],
  { calculation = '', otherSheets = {} }: WorkbookExtras = {},
): string {
  const codes = formats.map(
    (code, i) => `<numFmt numFmtId="${164 + i}" formatCode="${code.replaceAll('"', '&quot;')}"/>`,
  );
  const styles = [0, 14, 22, 21, ...formats.map((_, i) => 164 + i)].map((id) => `<xf numFmtId="${id}"/>`);
  const base = 'http://schemas.openxmlformats.org/officeDocument/2006/relationships';
  const relations = (targets: object) =>
    `<Relationships>${Object.entries(targets)
      .map(([type, target]) => `<Relationship Id="${type}" Type="${base}/${type}" Target="${target}"/>`)
      .join('')}</Relationships>`;
  const others = Object.keys(otherSheets);
  const entries = others.map((name, i) => `<sheet name="${name}" sheetId="${i + 2}" r:id="${name}"/>`);
  const parts = {
    ...Object.fromEntries(others.map((name) => [`xl/${name}.xml`, otherSheets[name]!])),
    '_rels/.rels': relations({ officeDocument: 'xl/workbook.xml' }),
    'xl/_rels/workbook.xml.rels': relations({
      worksheet: 'worksheets/sheet1.xml',
      styles: 'styles.xml',
      sharedStrings: 'strings.xml',
      ...Object.fromEntries(others.map((name) => [name, `${name}.xml`])),
    }),
    'xl/workbook.xml': `<workbook xmlns:r="${base}"><sheets><sheet name="Book" sheetId="1" r:id="worksheet"/>${entries.join('')}</sheets><calcPr ${calculation}/></workbook>`,
    'xl/styles.xml': `<styleSheet><numFmts>${codes.join('')}</numFmts><cellXfs>${styles.join('')}</cellXfs></styleSheet>`,
    'xl/strings.xml': `<sst>${strings}</sst>`,
    'xl/worksheets/sheet1.xml': sheet,
  };
  writeFileSync(
    path,
    zipSync(Object.fromEntries(Object.entries(parts).map(([name, xml]) => [name, strToU8(xml)])), { level }),
  );
  return path;
}

/** A table as texts, with the SQL type of each column by its name. */
export interface TestTable {
  readonly types: Record<string, string>;
  readonly rows: (string | null)[][];
}

export const creation = (table: string, { types, rows }: TestTable): string =>
  `CREATE TABLE ${table} (${Object.entries(types).map((column) => column.join(' '))}); INSERT INTO ${table} VALUES ${rows.map((row) => `(${row.map(literal)})`)}`;

/** Writes a dataset in the form that the name ends in. */
export async function writeTable(path: string, sample: TestTable): Promise<string> {
  const [names, types] = [Object.keys(sample.types), Object.values(sample.types)];
  const rows = [names, ...sample.rows];
  if (path.endsWith('.csv'))
    writeFileSync(path, rows.map((row) => `${row.map((text) => quoted(text, '"'))}\r\n`).join(''));
  else if (path.endsWith('.xlsx'))
    writeWorkbook(
      path,
      sheetOf(rows.map((row, line) => row.map((text, i) => cellOf(line === 0 ? 'text' : types[i]!, text)))),
    );
  else if (path.endsWith('.duckdb')) await inDuckdb(path, (db) => db.run(creation('book', sample)));
  else
    await inDuckdb(':memory:', (db) =>
      db.run(`${creation('book', sample)}; COPY book TO ${literal(path)} (ROW_GROUP_SIZE 2048)`),
    );
  return path;
}
