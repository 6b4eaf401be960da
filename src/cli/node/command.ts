import { type Command, Option } from 'commander';
import { MAX_KEYSTORE_COST, MIN_KEYSTORE_COST } from '../../crypto/keys/keystore.js';
import { PASSWORD_HELP } from '../../node/keys/secret-input.js';
import { wholeNumber } from '../terminal/options.js';

const HELP = `
Without a command it runs the node: concordat node --config node.json
docs/guides/run-a-bank.md goes from nothing to the second epoch.`;

const INIT_HELP = `
Writes this bank's public files into the exchange folder, and waits there for
those of the others, in three rounds. It may be stopped and run again. Compare
the id that it prints with every other bank before you start the node.

The profile is private, which needs "records", the number of records of the
largest bank, unless consortium.json says "profile": "shared". That file takes
every setting of \`concordat manifest\`: --tag-budget is "tagBudget", and so on.
${PASSWORD_HELP}`;

/** `concordat node`: a bank as a service. */
export function addNode(program: Command): void {
  const node = program
    .command('node')
    .description('Set up, check and run the node of one bank.')
    .addHelpText('after', HELP);
  const configured = (command: Command): Command =>
    command
      .option('--config <file>', 'the configuration', 'node.json')
      .addOption(
        new Option('--log <state>', 'where there is no log: the bank never signed, or has lost it').choices([
          'new',
          'lost',
        ]),
      );
  configured(node.command('run', { isDefault: true }))
    .description('Take part in epochs until stopped; logs are lines of JSON.')
    .addOption(new Option('--once', 'ask for one epoch, and end after it').conflicts('until'))
    .option('--until <epoch>', 'ask for epochs, and end when this one is sealed', wholeNumber(0))
    .option('--json', 'print how it ended as JSON, and the logs on stderr')
    .action(async (flags) => (await import('./actions.js')).runNode(flags));
  configured(node.command('check'))
    .description('Name every mistake of a configuration; start nothing.')
    .option('--json', 'print the mistakes as JSON')
    .action(async (flags) => (await import('./actions.js')).checkNode(flags));
  node
    .command('init')
    .description('Make keys, found the consortium, and write the configuration.')
    .argument('<consortium.json>', 'banks, addresses, schema, profile and schedule, as agreed')
    .requiredOption('--bank <name>', 'this bank’s name')
    .requiredOption('--data <source>', 'where its records will be')
    .option('--out <folder>', 'the node’s folder (default: the bank’s name)')
    .option('--exchange <folder>', 'where public files leave and arrive', 'exchange')
    .option('--listen <host:port>', 'where to listen (default: the agreed address)')
    .option('--http <host:port>', 'serve the operator’s page and metrics here')
    .option('--password-file <file>', 'the password is in this file, now and for the node')
    .option('--kdf-cost <n>', 'as of keygen', wholeNumber(MIN_KEYSTORE_COST, MAX_KEYSTORE_COST))
    .option('--json', 'print what was made as JSON')
    .addHelpText('after', INIT_HELP)
    .action(async (terms, flags) => (await import('./init.js')).initNode(terms, flags));
}
