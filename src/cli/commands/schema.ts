import { Argument, type Command } from 'commander';
import { counted } from '../../report/text/numbers.js';
import { bankNames } from '../../sources/bank-tables.js';
import { inferSchema } from '../../sources/inference/infer.js';
import { readSamples } from '../../sources/inference/read-sample.js';
import {
  BANK_STATEMENT_SCHEMAS,
  bankStatementSchema,
} from '../../sources/readers/bank-statements/schemas.js';
import { jsonText } from '../../system/json-file.js';
import { expectNew, PUBLIC_FILE, writeNewFiles } from '../../system/output.js';
import { type EncodingFlag, encodingOption } from '../encoding-flag.js';
import { repeated, wholeNumber } from '../options.js';
import { type JsonFlag, printLines } from '../output.js';
import { inputFiles } from '../wildcard.js';

/** `concordat schema`: writes a first schema file, inferred from samples or ready-made. */
export function define(command: Command): void {
  const add = (name: string, description: string): Command =>
    command
      .command(name)
      .description(description)
      .option('--out <schema.json>', 'write the schema to this new file (default: print it)')
      .option('--json', 'print the schema even with --out');
  add('infer', 'Infer a schema. It cannot be used until you answer its questions.')
    .argument('<file...>', 'one sample for each bank, from any kind of source', inputFiles)
    .option('--key <column,…>', 'the columns that identify a row (default: propose some)', repeated)
    .option('--name <name>', 'name of the schema', 'records')
    .option(
      '--rows <n>',
      'rows to sample from each file; the others are only searched for values that do not fit',
      wholeNumber(1, 1_000_000),
      10_000,
    )
    .addOption(encodingOption())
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

interface InferFlags extends SchemaFlags, EncodingFlag {
  readonly key?: readonly string[];
  readonly name: string;
  readonly rows: number;
}

async function infer(files: readonly string[], flags: InferFlags): Promise<void> {
  if (flags.out !== undefined) expectNew(flags.out);
  const samples = await readSamples(bankNames(files), files, flags.rows, flags);
  const proposed = inferSchema(flags.name, samples, flags.key);
  output(proposed, flags, [
    ...proposed.questions.map(
      ({ about, question, also }, i) =>
        `${i + 1}. ${about}${also ? ` and ${also.length} more` : ''}: ${question}`,
    ),
    '',
    `${flags.out} has these ${counted(proposed.questions.length, 'question')}, and is refused until you have answered and deleted each one.`,
  ]);
}

/** Prints the schema, or with `--out` writes it and prints `lines`. */
function output(schema: object, { out, json = false }: SchemaFlags, lines: readonly string[]): void {
  if (out !== undefined) writeNewFiles([{ path: out, text: jsonText(schema), mode: PUBLIC_FILE }]);
  printLines({ json: json || out === undefined }, schema, lines);
}
