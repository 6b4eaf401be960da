import { type Command, Option } from 'commander';
import { maxKdfCostOption, toldAsJson } from '../../node/keys/bank-files.js';
import { PASSWORD_HELP } from '../../node/keys/secret-input.js';
import { lostShareOption, newKeyOption } from '../tag-key/options.js';
import { bankName, wholeNumber } from '../terminal/options.js';

/** `concordat rotate`: a successor of the manifest in which one bank has other keys. */
export function addRotate(program: Command): void {
  const rotate = program
    .command('rotate')
    .description('Give one bank new keys, or all new shares, while the nodes go on.')
    .addHelpText('after', '\nRun in the folder of the node. docs/guides/rotate-keys.md has the steps.');
  const inFolder = (name: string, description: string): Command =>
    rotate
      .command(name)
      .description(description)
      .option('--manifest <file>', 'the manifest of the founding', 'manifest.json')
      .option('--successors <folder>', 'the node’s folder of successors', 'successors')
      .option('--shares <folder>', 'the node’s shares of the key of tags', 'shares');
  const step = (
    name: 'start' | 'approve' | 'refresh' | 'deal' | 'sign' | 'install',
    description: string,
  ): Command =>
    inFolder(name, description)
      .argument('<folder>', 'the public files of this rotation')
      .requiredOption('--keystore <file>', 'the keys that this bank will have afterwards')
      .option('--password-file <file>', 'the password is in this file')
      .addOption(maxKdfCostOption())
      .option('--json', 'print what was done as JSON')
      .addHelpText('after', PASSWORD_HELP)
      .action((folder, flags) =>
        toldAsJson(flags.json, async () => (await import('./steps.js'))[name](folder, flags)),
      );
  step('start', 'The bank with new keys asks for them.')
    .requiredOption('--bank <name>', 'its name', bankName)
    .option('--old <file>', 'the keystore that it has now, of the same password')
    .addOption(new Option('--lost', 'it has that keystore no more').conflicts('old'))
    .addOption(newKeyOption());
  step('approve', 'Each other bank approves.')
    .requiredOption('--fingerprint <hex>', 'as that bank told it, not by way of the folder')
    .option('--lost', 'approve although the old key has not signed')
    .addOption(lostShareOption());
  step('refresh', 'In place of both, each bank asks for new shares of the key of tags only.')
    .addOption(newKeyOption())
    .addOption(lostShareOption());
  step('deal', 'Under the private profile, each bank deals.');
  step('sign', 'Each bank signs the next manifest.');
  step('install', 'Each bank hands it to its node.').requiredOption(
    '--epoch <E>',
    'its first epoch: the same at all, and not begun',
    wholeNumber(1, 10 ** 15 - 1),
  );
  inFolder('erase', 'A bank with a signer erases its old shares afterwards.')
    .requiredOption('--bank <name>', 'its name', bankName)
    .option('--json', 'print the files that were erased as JSON')
    .action(async (flags) => (await import('./steps.js')).erase(flags));
}
