import { readFileSync } from 'node:fs';
import { Command, CommanderError } from 'commander';
import { exitCodeOf, failureLine } from '../report/terminal/failure.js';

/** A row of the table of commands. */
interface CommandEntry {
  readonly summary: string;
  /** Imports the command's file, whose `define` adds its arguments, options, subcommands and action. */
  load(): Promise<{ define(command: Command): void }>;
}

/**
 * Every command, in the order in which the help lists them. A command's file is imported only when the command is named, so
 * that `--help` and `--version` load none of the library.
 */
const COMMANDS: Readonly<Record<string, CommandEntry>> = {
  reconcile: {
    summary: 'Reconcile the banks’ copies of a table, one file for each bank.',
    load: () => import('./commands/reconcile.js'),
  },
  check: {
    summary: 'Show how reconcile would read each file; writes nothing.',
    load: () => import('./commands/check.js'),
  },
  schema: {
    summary: 'Infer a schema from sample files, or write a ready-made one.',
    load: () => import('./commands/schema.js'),
  },
  simulate: {
    summary: 'Simulate a consortium with generated data and Byzantine banks.',
    load: () => import('./commands/simulate.js'),
  },
  decide: {
    summary: 'Simulate a vote among banks to approve or reject a question.',
    load: () => import('./commands/decide.js'),
  },
  compare: {
    summary: 'Measure the protocols side by side, with and without faults.',
    load: () => import('./commands/compare.js'),
  },
  playground: {
    summary: 'Watch a simulated consortium under attack, in a browser.',
    load: () => import('./commands/playground.js'),
  },
  verify: {
    summary: 'Verify a seal, a receipt, a decision or an audit log offline.',
    load: () => import('./commands/verify.js'),
  },
  receipt: {
    summary: 'Write a proof of what a sealed result says about one key.',
    load: () => import('./commands/receipt.js'),
  },
  keygen: {
    summary: 'Generate a bank’s encrypted keystore and its public-key file.',
    load: () => import('./commands/keygen.js'),
  },
  ceremony: {
    summary: 'Run the trusted setup for zero-knowledge proofs of statistics.',
    load: () => import('./commands/ceremony.js'),
  },
  manifest: {
    summary: 'Propose the manifest of a consortium, or assemble the signed one.',
    load: () => import('./commands/manifest.js'),
  },
  reveal: {
    summary: 'Check a proposal and reveal this bank’s share of the genesis seed.',
    load: () => import('./commands/reveal.js'),
  },
  sign: {
    summary: 'Sign the manifest, once all banks have revealed their shares.',
    load: () => import('./commands/sign.js'),
  },
  node: { summary: 'Set up, check and run the node of one bank.', load: () => import('./commands/node.js') },
  breaks: {
    summary: 'List, assign, resolve and override a bank’s breaks across epochs.',
    load: () => import('./commands/breaks.js'),
  },
  rotate: {
    summary: 'Replace a bank’s keys, or all OPRF key shares, while nodes run.',
    load: () => import('./commands/rotate.js'),
  },
  signer: {
    summary: 'Hold a bank’s keys and voting rules in a separate process.',
    load: () => import('./commands/signer.js'),
  },
  log: {
    summary: 'Verify or compact a bank’s write-ahead log and history.',
    load: () => import('./commands/log.js'),
  },
  attack: {
    summary: 'Attack your own staging consortium as a Byzantine member.',
    load: () => import('./commands/attack.js'),
  },
};

const EXIT_CODES = `
Exit codes:
  0  done
  1  a guarantee was violated, agreement was not reached, a seal, evidence or
     manifest does not verify, or a result is beyond --max-breaks or --fail-on
  2  bad usage or unreadable input
Above 128 a signal stopped it, and stderr says whether anything was written.`;

/**
 * Runs the command line. Failures are told as one line on stderr.
 * @param args the arguments after the program's name
 * @returns the exit code, see {@link EXIT_CODES}
 */
export async function run(args: readonly string[]): Promise<number> {
  const program = new Command('concordat')
    .description('Byzantine fault-tolerant reconciliation of the records that banks hold in common.')
    .version(version(), '--version', 'print the version')
    .exitOverride()
    .configureOutput({ outputError: () => {}, writeErr: () => {} })
    .addHelpText('afterAll', EXIT_CODES);
  for (const [name, { summary }] of Object.entries(COMMANDS)) program.command(name).description(summary);
  const named = args.find((arg) => Object.hasOwn(COMMANDS, arg));
  const command = program.commands.find((each) => each.name() === named);
  try {
    if (command) (await COMMANDS[command.name()]!.load()).define(command);
    await program.parseAsync(args, { from: 'user' });
    return typeof process.exitCode === 'number' ? process.exitCode : 0;
  } catch (error) {
    if (error instanceof CommanderError && error.exitCode === 0) return 0;
    const [line, code] =
      error instanceof CommanderError ? [usageLine(error, args), 2] : [failureLine(error), exitCodeOf(error)];
    process.stderr.write(`concordat: ${line}\n`);
    return code;
  }
}

/** The version of the package that this is in. */
function version(): string {
  const text = readFileSync(new URL('../../package.json', import.meta.url), 'utf8');
  return (JSON.parse(text) as { version: string }).version;
}

/** What commander found wrong, and where it is told how it is right, on one line. */
function usageLine(error: CommanderError, args: readonly string[]): string {
  if (error.code === 'commander.help' && args[0] === 'schema')
    return 'infer or ready must follow; see `concordat schema --help`';
  if (error.code === 'commander.help' && args[0] === 'log')
    return 'verify or compact must follow; see `concordat log --help`';
  if (error.code === 'commander.help' && args[0] === 'ceremony')
    return 'start, contribute, verify or finish must follow; see `concordat ceremony --help`';
  if (error.code === 'commander.help' && args[0] === 'rotate')
    return 'start, approve, refresh, deal, sign or install must follow; see `concordat rotate --help`';
  if (error.code === 'commander.help' && args[0] === 'signer')
    return 'run or enrol must follow; see `concordat signer --help`';
  if (error.code === 'commander.help')
    return `${args.length === 0 ? 'no command is given' : `there is no help on ${JSON.stringify(args.at(-1))}`}; \`concordat --help\` lists them`;
  const wrong = error.message
    .replace(/^error: /, '')
    .replaceAll(/\s*\n\s*/g, ' ')
    .replace(/\.$/, '');
  const known = Object.hasOwn(COMMANDS, args[0] ?? '') ? `${args[0]} ` : '';
  return `${wrong}; see \`concordat ${known}--help\``;
}
