import { Argument, type Command } from 'commander';
import { unlessRefused } from '../../crypto/encoding/error.js';
import { counted } from '../../report/text/numbers.js';
import { bankNames } from '../../sources/bank-tables.js';
import { inferSchema, type ProposedSchema } from '../../sources/inference/infer.js';
import { readSample, type TableSample } from '../../sources/inference/read-sample.js';
import {
  BANK_STATEMENT_SCHEMAS,
  bankStatementSchema,
} from '../../sources/readers/bank-statements/schemas.js';
import { readJsonText } from '../../system/input.js';
import { jsonText } from '../../system/json-file.js';
import { expectFile, expectNew, PUBLIC_FILE, writeFiles, writeNewFiles } from '../../system/output.js';
import { names, wholeNumber } from '../options.js';
import { type JsonFlag, printLines } from '../output.js';
import { inputFiles } from '../wildcard.js';

/** `concordat schema`: writes a first schema file, inferred from samples or ready-made. */
export function define(command: Command): void {
  const add = (name: string, description: string, target = 'this new file'): Command =>
    command
      .command(name)
      .description(description)
      .option('--out <schema.json>', `write the schema to ${target} (default: print it)`)
      .option('--json', 'print the schema even with --out');
  add(
    'infer',
    'Infer a schema. It cannot be used until you answer its questions.',
    'this file, which is new or still has questions',
  )
    .argument('<file...>', 'one sample for each bank, from any kind of source', inputFiles)
    .option('--key <column,…>', 'the columns that identify a row (default: propose some)', names)
    .option('--name <name>', 'name of the schema', 'records')
    .option(
      '--rows <n>',
      'rows to sample from each file; the others are only searched for values that do not fit',
      wholeNumber(1, 1_000_000),
      10_000,
    )
    .action(infer);
  add('ready', 'Write a ready-made schema for bank statements.')
    .addArgument(new Argument('<name>', 'the schema').choices(BANK_STATEMENT_SCHEMAS))
    .action((name: string, flags: SchemaFlags) => {
      output(bankStatementSchema(name), flags, [`Written to ${flags.out}.`]);
    });
}

interface SchemaFlags extends JsonFlag {
  readonly out?: string;
}

interface InferFlags extends SchemaFlags {
  readonly key?: readonly string[];
  readonly name: string;
  readonly rows: number;
}

async function infer(files: readonly string[], flags: InferFlags): Promise<void> {
  const { out } = flags;
  const draft = out === undefined ? null : draftAt(out);
  if (out !== undefined && draft === null) expectNew(out);

  const samples: TableSample[] = [];
  for (const [i, bank] of bankNames(files).entries()) {
    samples.push(await readSample(bank, files[i]!, flags.rows, samples));
  }
  const proposed = inferSchema(flags.name, samples, flags.key);

  const lines = [
    ...proposed.questions.map(
      ({ about, question, also }, i) =>
        `${i + 1}. ${about}${also ? ` and ${also.length} more` : ''}: ${question}`,
    ),
    '',
    `${out} has these ${counted(proposed.questions.length, 'question')}, and is refused until you have answered and deleted each one.`,
  ];
  if (out === undefined || draft === null) return output(proposed, flags, lines);

  // Questions tell the user to infer again, so a draft is replaced. It is kept, because it may already have some answers.
  const kept = `${out}.replaced`;
  writeFiles(
    new Map([
      [kept, draft],
      [out, jsonText(proposed)],
    ]),
  );
  printLines(flags, proposed, [...lines, `The earlier draft is now ${kept}.`]);
}

/** Returns the text of a schema file that still has questions, or null if there is no such file at `path`. */
function draftAt(path: string): string | null {
  expectFile(path);
  const file = unlessRefused(() => readJsonText(path));
  const questions = (file?.json as Partial<ProposedSchema> | null | undefined)?.questions;
  return file && Array.isArray(questions) && questions.length > 0 ? file.text : null;
}

/** Prints the schema, or with `--out` writes it and prints `lines`. */
function output(schema: object, { out, json = false }: SchemaFlags, lines: readonly string[]): void {
  if (out !== undefined) writeNewFiles([{ path: out, text: jsonText(schema), mode: PUBLIC_FILE }]);
  printLines({ json: json || out === undefined }, schema, lines);
}
