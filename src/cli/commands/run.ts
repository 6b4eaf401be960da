import { readFileSync } from 'node:fs';
import { Command, CommanderError } from 'commander';
import { exitCodeOf, failureLine } from '../../report/terminal/failure.js';
import { addSpar } from '../attack/command.js';
import { addBreaks } from '../breaks/command.js';
import { addDecide } from '../decide/decide.js';
import { addLog } from '../log/command.js';
import { addNode } from '../node/command.js';
import { addPlayground } from '../playground/command.js';
import { addReceipt } from '../receipt/command.js';
import { addRotate } from '../rotate/command.js';
import { addSchema } from '../schema/command.js';
import { addSigner } from '../signer/command.js';
import { addCeremony } from './ceremony.js';
import { addCheck } from './check.js';
import { addCompare } from './compare.js';
import { addKeygen } from './keygen.js';
import { addManifest } from './manifest.js';
import { addReconcile } from './reconcile.js';
import { addReveal } from './reveal.js';
import { addSign } from './sign.js';
import { addSimulate } from './simulate.js';
import { addVerify } from './verify.js';

/** Adds one command to the program. */
type AddCommand = (program: Command) => void;

/** Every command by its name, in the order in which help lists them. */
const COMMANDS: Readonly<Record<string, AddCommand>> = {
  reconcile: addReconcile,
  check: addCheck,
  schema: addSchema,
  simulate: addSimulate,
  decide: addDecide,
  compare: addCompare,
  playground: addPlayground,
  verify: addVerify,
  receipt: addReceipt,
  keygen: addKeygen,
  ceremony: addCeremony,
  manifest: addManifest,
  reveal: addReveal,
  sign: addSign,
  node: addNode,
  breaks: addBreaks,
  rotate: addRotate,
  signer: addSigner,
  log: addLog,
  spar: addSpar,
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
  for (const add of Object.values(COMMANDS)) add(program);
  try {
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
  const text = readFileSync(new URL('../../../package.json', import.meta.url), 'utf8');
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
