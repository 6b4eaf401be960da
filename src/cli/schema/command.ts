import { Argument, type Command } from 'commander';
import { STATEMENT_SCHEMAS } from '../../sources/statements/schemas.js';
import { wholeNumber } from '../terminal/options.js';
import type { InferFlags, SchemaFlags } from './actions.js';

/** `concordat schema`: a schema file to begin with. */
export function addSchema(program: Command): void {
  const schema = program
    .command('schema')
    .description('Propose a schema from samples, or write a ready one.');
  const add = (name: string, description: string): Command =>
    schema
      .command(name)
      .description(description)
      .option('--out <schema.json>', 'write it there, never over a file (default: print it)')
      .option('--json', 'print it also with --out');
  add('infer', 'Propose a schema. It cannot be used until its questions are settled.')
    .argument('<file...>', 'a sample of each bank, of any source')
    .option('--name <name>', 'of the schema', 'records')
    .option('--rows <n>', 'how many of each file are looked at', wholeNumber(1, 1_000_000), 10_000)
    .action(async (files: string[], flags: InferFlags) => (await import('./actions.js')).infer(files, flags));
  add('ready', 'Write a schema for camt.053 and MT940 statements.')
    .addArgument(new Argument('<name>', 'which').choices(STATEMENT_SCHEMAS))
    .action(async (name: string, flags: SchemaFlags) => (await import('./actions.js')).ready(name, flags));
}
