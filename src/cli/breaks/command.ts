import type { Command } from 'commander';
import { maxKdfCostOption, toldAsJson } from '../../node/keys/bank-files.js';
import { choice, wholeNumber } from '../terminal/options.js';
import type * as Actions from './actions.js';

/** `concordat breaks`: the breaks of all epochs in a node's results. The node may run meanwhile. */
export function addBreaks(program: Command): void {
  const breaks = program
    .command('breaks')
    .description('Work a bank’s breaks off over epochs, with signatures.');
  const bare = (name: keyof typeof Actions, args: string, description: string): Command => {
    const command = breaks
      .command(`${name} ${args}`.trim())
      .description(description)
      .option('--json', 'print JSON');
    return command.action(async () => {
      const flags = command.opts<Actions.BreaksFlags>();
      const actions = await import('./actions.js');
      await toldAsJson(flags.json, () => actions[name](flags, command.args));
    });
  };
  const add: typeof bare = (...what) =>
    bare(...what).option('--config <file>', 'the node’s configuration', 'node.json');
  const listing: typeof bare = (...what) =>
    add(...what)
      .addOption(
        choice('--status <status>', 'only these', ['open', 'proposed', 'overridden', 'resolved', 'cleared']),
      )
      .option('--owner <name>', 'only those of this person')
      .option('--min-age <epochs>', 'only those so old or older', wholeNumber(1));
  const personal: typeof bare = (...what) =>
    add(...what)
      .requiredOption('--key <file>', 'your own private key')
      .option('--comment <text>', 'kept with your signature; never masked');
  const asBank: typeof bare = (...what) =>
    add(...what)
      .option('--keystore <file>', 'the bank’s, where the node has a signer')
      .option('--password-file <file>', 'its password is in this file')
      .addOption(maxKdfCostOption());
  const edition: typeof bare = (...what) =>
    asBank(...what)
      .requiredOption('--out <file>', 'the next edition; one that is there is added to')
      .option('--within <epochs>', 'it is void unless sealed within so many', wholeNumber(1, 1000), 10);

  listing('list', '', 'List the breaks that are not cleared.');
  add('show', '<id>', 'Show a break: sides, promises, who did what.');
  personal('assign', '<id...>', 'Give breaks an owner.').requiredOption(
    '--to <name>',
    'a person of the policy',
  );
  personal('comment', '<id...>', 'Add a comment.');
  personal('resolve', '<id...>', 'Propose a resolution, or approve another’s.')
    .option('--reason <code>', 'propose, with this code of the schema')
    .option('--approve', 'approve, as the second person');
  personal('reopen', '<id...>', 'Reject a proposal, or undo a resolution.');
  listing('export', '<file>', 'Write the ledger as .csv, .xlsx or .json.');
  asBank('promise', '<id...>', 'Sign that the bank was wrong and will fix it.').requiredOption(
    '--by <epoch>',
    'the epoch by which it is fixed',
    wholeNumber(1),
  );
  edition('override', '<field=value...>', 'Propose to decide an unresolved key.')
    .requiredOption('--reason <code>', 'a code of the schema')
    .option('--verbatim', 'take texts that the schema would normalise')
    .option('--absent', 'decide that the key does not exist');
  edition('reverse', '<number...>', 'Propose to end overrides.');
  asBank('cosign', '<file>', 'Add the bank’s signature to overrides.')
    .option('--reverses <numbers>', 'the overrides that it ends, as 1,4')
    .option('--within <epochs>', 'refuse one that can be sealed later', wholeNumber(1, 1000), 10);
  add('adopt', '<file...>', 'Take in promises, or fully signed overrides.');
  add('verify', '', 'Check all seals and statements, offline.');
  bare('person', '<file>', 'Make a person’s key, and print its public part.');
  asBank('policy', '<file>', 'Sign who may propose and who may approve.');
}
