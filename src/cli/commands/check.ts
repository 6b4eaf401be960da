import type { Command } from 'commander';
import { readTableFiles, type TableReadResult } from '../../node/datasets/tables.js';
import { jsonText } from '../../report/artifacts.js';
import { failureLine } from '../../report/terminal/failure.js';
import { type Paint, paintFor } from '../../report/terminal/paint.js';
import { clipped, printable } from '../../report/terminal/printable.js';
import { drawTable } from '../../report/terminal/table.js';
import { counted, grouped } from '../../report/text/amount.js';
import { applySelection, bankNames, type RowSelection, tableFiles } from '../../sources/bank-tables.js';
import { type Dialect, PLAIN_DIALECT } from '../../sources/dialects/dialect.js';
import { readSchemaFile } from '../../sources/schema-file.js';
import type { ColumnSummary } from '../../sources/table/column-summary.js';
import type { BadRow } from '../../sources/table/table-error.js';
import { formatPosition } from '../../system/errors.js';
import { asOfOption, whereOption } from '../options.js';
import { progressOn } from '../progress.js';

/**
 * What whoever has only this help needs to read a bank's file: how a schema looks, and all that a dialect may declare
 * (test/cli/commands/check-help.test.ts keeps it whole). At most 80 columns.
 */
export const CHECK_HELP = `
A schema, of which docs/guides/schema.md has every detail:
  { "name": "payments", "version": 1, "absence": "vote", "key": ["ref"],
    "fields": {
      "ref": { "type": "string", "columns": ["Reference", "Ref. no."] },
      "booked": { "type": "date", "formats": ["d.M.yyyy"] },
      "amount": { "type": "decimal", "scale": 2 },
      "note": { "type": "string", "optional": true, "normalise": ["trim"] } } }
Types are integer, decimal, string, date, timestamp, boolean, enum. "columns"
are names that headers may have for a field.

A file that is not plain CSV in UTF-8 is declared, in bank-a.dialect.json beside
bank-a.csv, or in the schema file under "dialects": { "bank-a": { … } }:
  "delimiter": ";"          between cells; else ",". Also "\\t" and "|"
  "quote": "'"              around cells; else "\\"". null: quotes are letters
  "escape": "\\\\"            before a quote in quotes; else it is doubled
  "encoding": "utf-16"      or "windows-1252", "iso-8859-15", "shift_jis", …
  "skipLines": 2            lines before the header, such as titles
  "columns": ["ref", ""]    names of the columns, where there is no header
  "footerRows": 1           rows after the last record, such as totals
  "where": ["State != X"]   conditions that rows must meet, as --where
  "nulls": ["NULL", "-"]    words for an empty cell
  "decimal": ","            before the fraction of a number; else "."
  "thousands": "."          between thousands; else nothing. Also "," "'" " "
  "negative": ["parentheses", "trailing"]   (7) and 7- are -7
  "debits": { "amount": "Debit" }           debits have a column of their own.
                            Or marks beside the amount, as D and C:
    { "amount": { "column": "D/C", "debit": ["D"], "credit": ["C"] } }
  "impliedDecimals": { "amount": 2 }        123450 is 1234.50
  "dateFormats": ["d/M/yyyy", "dd-MMM-yy"]  days, instead of the schema's
  "dateFromMidnight": true  a date may be written as a moment at midnight
  "serialDates": true       a date may be a spreadsheet's number, as 45657
  "zone": "+01:00"          of times that state none; else they are refused
  "dropMicroseconds": true  drop what is finer than a millisecond
  "normalise": { "amount": [{ "replace": " EUR", "with": "" }] }
                            steps before those of the schema

Exit code 2 when a file or a row cannot be read.`;

interface CheckFlags extends RowSelection {
  readonly schema: string;
  readonly json?: boolean;
}

const WIDTH = 80;
/** Most faults of a column that are listed for people, and of rows as a whole; the JSON has all. */
const MAX_LISTED = 5;
/** Characters of a cell, or a name, that are shown. */
const MAX_SAMPLE = 24;

/** `concordat check`: reads banks' files as `reconcile` would, says how, and writes nothing. */
export function define(command: Command): void {
  command
    .argument(
      '<bank.csv...>',
      'one for each bank: CSV, .xlsx, .parquet, .duckdb, postgres://…#table or .source.json',
    )
    .requiredOption('--schema <schema.json>', 'what a record is')
    .addOption(asOfOption())
    .addOption(whereOption())
    .option('--json', 'print what was found as JSON')
    .addHelpText('after', CHECK_HELP)
    .action(run);
}

async function run(files: readonly string[], flags: CheckFlags): Promise<void> {
  const banks = bankNames(files);
  const source = readSchemaFile(flags.schema);
  const progress = progressOn(process.stderr);
  const readings = await readTableFiles(
    source.schema,
    applySelection(tableFiles(files, banks, source), source.schema, flags),
    progress.show,
  );
  progress.clear();
  process.stdout.write(
    flags.json ? jsonText(document(readings)) : page(readings, paintFor(process.stdout, process.env)),
  );
  if (readings.some(({ table }) => table === null || table.badRows.length > 0)) process.exitCode = 2;
}

function document(readings: readonly TableReadResult[]): object {
  return {
    version: 1,
    files: readings.map(({ bank, file, dialect, declaredIn, table, failure }) => ({
      bank,
      file,
      dialect: asDeclared(dialect),
      declaredIn,
      error: table === null ? failureLine(failure) : null,
      records: table?.dataset.size ?? null,
      columns: table?.columns ?? [],
      notices: table?.notices ?? [],
      badRows: table?.badRows ?? [],
    })),
  };
}

function page(readings: readonly TableReadResult[], paint: Paint): string {
  const lines = readings.flatMap((reading) => [...fileLines(reading, paint), '']);
  const failed = readings.filter(({ table }) => table === null).length;
  const bad = readings.reduce((sum, { table }) => sum + (table?.badRows.length ?? 0), 0);
  const verdict =
    failed + bad === 0
      ? `${counted(readings.length, 'file')} read without a fault`
      : [
          ...(failed > 0 ? [`${counted(failed, 'file')} cannot be read`] : []),
          ...(bad > 0 ? [`${counted(bad, 'row')} cannot be read`] : []),
        ].join(', ');
  return `${[...lines, verdict].join('\n')}\n`;
}

function fileLines({ file, dialect, declaredIn, table, failure }: TableReadResult, paint: Paint): string[] {
  const title = paint.bold(printable(file));
  if (table === null) return [title, `  ${failureLine(failure)}`];
  const { badRows, columns, dataset, notices } = table;
  const said = notices.map((notice) => printable(notice.slice(file.length + 2)));
  return [
    `${title}: ${counted(dataset.size, 'record')}${badRows.length > 0 ? `, ${counted(badRows.length, 'bad row')}` : ''}`,
    `  ${declaredIn === null && !/\.csv$/i.test(file) ? 'nothing declared' : dialectLine(dialect, declaredIn)}`,
    ...drawTable(
      [
        { title: 'field', align: 'left' },
        { title: 'column', align: 'left' },
        { title: 'values', align: 'right' },
        { title: 'empty', align: 'right' },
        { title: 'bad', align: 'right' },
        { title: 'as written → as read', align: 'left', shrinks: true },
      ],
      columns.map((column) => columnCells(column)),
      WIDTH,
      paint,
    ),
    ...said.map((notice) => `  note: ${notice}`),
    ...badLines(badRows).map((line) => `  ${line}`),
  ];
}

function columnCells({ field, column, values, empty, bad, samples }: ColumnSummary): { text: string }[] {
  const shown = samples.map(({ text, value }) => {
    const [written, read] = [clipped(text, MAX_SAMPLE), clipped(value, MAX_SAMPLE)];
    return value === text ? written : `${written} → ${value === '' ? '(none)' : read}`;
  });
  return [
    { text: clipped(field, MAX_SAMPLE) },
    { text: clipped(column ?? '(none)', MAX_SAMPLE) },
    { text: grouped(values) },
    { text: grouped(empty) },
    { text: grouped(bad) },
    { text: shown.join(', ') },
  ];
}

/** The first faults of each column, and of rows as a whole: a column that fails throughout must not hide the others. */
function badLines(rows: readonly BadRow[]): string[] {
  const faultsOf = new Map<string | null, string[]>();
  for (const { file, line, more, ...first } of rows)
    for (const { column, reason } of [first, ...more]) {
      const faults = faultsOf.get(column) ?? [];
      if (faults.length === 0) faultsOf.set(column, faults);
      faults.push(printable(`${formatPosition(file, line, column)}: ${reason}`));
    }
  return [...faultsOf].flatMap(([column, faults]) => {
    const rest = faults.length - MAX_LISTED;
    const where = column === null ? 'rows' : `column ${JSON.stringify(column)}`;
    return [
      ...faults.slice(0, MAX_LISTED),
      ...(rest > 0 ? [printable(`and ${grouped(rest)} more of ${where}, in --json`)] : []),
    ];
  });
}

/** A dialect as JSON has it; its maps would be empty objects there. */
const asDeclared = (dialect: Dialect): object =>
  JSON.parse(
    JSON.stringify(dialect, (_, value) => (value instanceof Map ? Object.fromEntries(value) : value)),
  );

function dialectLine(dialect: Dialect, declaredIn: string | null): string {
  if (declaredIn === null) return 'plain CSV, nothing declared';
  const declared = Object.entries(asDeclared(dialect)).filter(
    ([member, value]) =>
      member !== 'where' && JSON.stringify(value) !== JSON.stringify(PLAIN_DIALECT[member as keyof Dialect]),
  );
  const members = declared.map(([member, value]) => `${member} ${JSON.stringify(value)}`);
  return printable(`as declared in ${declaredIn}: ${members.join(', ') || 'nothing beside plain CSV'}`);
}
