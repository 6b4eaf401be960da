import { existsSync } from 'node:fs';
import { Argument, type Command } from 'commander';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { jsonText } from '../../report/artifacts.js';
import { printable } from '../../report/terminal/printable.js';
import { counted } from '../../report/text/amount.js';
import { bankNames, dialectBeside } from '../../sources/bank-tables.js';
import { defineDialect } from '../../sources/dialects/dialect.js';
import { inferSchema } from '../../sources/inference/infer.js';
import { csvSample, type TableSample } from '../../sources/inference/sample.js';
import { openSource } from '../../sources/open.js';
import { STATEMENT_SCHEMAS, statementSchema } from '../../sources/readers/bank-statements/schemas.js';
import { MAX_TABLE_BYTES } from '../../sources/readers/csv/read-csv.js';
import type { SourceError } from '../../sources/source-error.js';
import type { SourceRow } from '../../sources/table/source-row.js';
import { inputError } from '../../system/errors.js';
import { readInput, readJson, sizeOfInput } from '../../system/input.js';
import { expectNew, PUBLIC_FILE, writeNewFiles } from '../../system/output.js';
import { wholeNumber } from '../options.js';

/** `concordat schema`: a schema file to begin with. */
export function define(command: Command): void {
  const add = (name: string, description: string): Command =>
    command
      .command(name)
      .description(description)
      .option('--out <schema.json>', 'write it there, never over a file (default: print it)')
      .option('--json', 'print it also with --out');
  add('infer', 'Propose a schema. It cannot be used until its questions are settled.')
    .argument('<file...>', 'a sample of each bank, of any source')
    .option('--name <name>', 'of the schema', 'records')
    .option('--rows <n>', 'how many of each file are looked at', wholeNumber(1, 1_000_000), 10_000)
    .action(async (files: string[], flags: InferFlags) => infer(files, flags));
  add('ready', 'Write a schema for camt.053 and MT940 statements.')
    .addArgument(new Argument('<name>', 'which').choices(STATEMENT_SCHEMAS))
    .action(async (name: string, flags: SchemaFlags) => ready(name, flags));
}

/** Options of both commands. */
export interface SchemaFlags {
  readonly out?: string;
  readonly json?: boolean;
}

/** Those of `infer`. */
export interface InferFlags extends SchemaFlags {
  readonly name: string;
  readonly rows: number;
}

/** `concordat schema ready`. */
export function ready(name: string, flags: SchemaFlags): void {
  deliver(statementSchema(name), flags, [`Written to ${flags.out}.`]);
}

/** `concordat schema infer`. */
export async function infer(files: readonly string[], flags: InferFlags): Promise<void> {
  if (flags.out !== undefined) expectNew(flags.out);
  const samples: TableSample[] = [];
  for (const [i, bank] of bankNames(files).entries())
    samples.push(await sampleOf(bank, files[i]!, flags.rows));
  const proposed = inferSchema(flags.name, samples);
  deliver(proposed, flags, [
    ...proposed.questions.map(({ about, question }, i) => `${i + 1}. ${about}: ${question}`),
    '',
    `${flags.out} has these ${counted(proposed.questions.length, 'question')}, and is refused until each is settled and deleted.`,
  ]);
}

function deliver(schema: object, { out, json }: SchemaFlags, told: readonly string[]): void {
  const text = jsonText(schema);
  if (out !== undefined) writeNewFiles([{ path: out, text, mode: PUBLIC_FILE }]);
  process.stdout.write(
    json || out === undefined ? text : `${told.map((line) => printable(line)).join('\n')}\n`,
  );
}

async function sampleOf(bank: string, file: string, limit: number): Promise<TableSample> {
  const beside = dialectBeside(file);
  const isDeclared = existsSync(beside);
  const declared = (isDeclared ? readJson(beside) : {}) as TableSample['dialect'];
  try {
    const sample =
      /\.(csv|tsv|txt)$/i.test(file) && sizeOfInput(file) <= MAX_TABLE_BYTES
        ? csvSample({ bank, file }, readInput(file), declared, limit)
        : await sourceSample(bank, file, declared, limit);
    const doubt = `${beside} counts instead of what is proposed here. Has it all of that?`;
    return isDeclared ? { ...sample, questions: [...sample.questions, doubt] } : sample;
  } catch (cause) {
    if (!isConcordatError(cause) || 'file' in cause.detail || 'source' in cause.detail) throw cause;
    return inputError(cause.code === 'DIALECT_INVALID' ? beside : file, cause.message, {}, { cause });
  }
}

/** @param inexact columns whose types were refused: a source names one each time that it is read */
async function sourceSample(
  bank: string,
  name: string,
  dialect: TableSample['dialect'],
  limit: number,
  inexact: readonly string[] = [],
): Promise<TableSample> {
  const source = await openSource(name, { dialect: defineDialect(dialect) });
  const wanted = source.header.cells.flatMap((column, c) => (inexact.includes(column) ? [] : [c]));
  const rows: SourceRow[] = [];
  try {
    for await (const batch of source.batches(new Set(wanted))) {
      for (const row of batch) rows.push(row);
      if (rows.length > limit) break;
    }
  } catch (error) {
    if (!isConcordatError(error, 'SOURCE_COLUMN_TYPE')) throw error;
    await source.close();
    return await sourceSample(bank, name, dialect, limit, [
      ...inexact,
      (error.detail as SourceError).column!,
    ]);
  } finally {
    await source.close();
  }
  const doubts = source.notices.map((notice) => `Is this as it should be: ${notice}?`);
  return {
    bank,
    columns: source.header.cells,
    inexact,
    rows: rows.slice(0, limit),
    isComplete: rows.length <= limit,
    dialect,
    questions: doubts,
  };
}
