import { type Command, Option } from 'commander';
import { maxKdfCostOption } from '../../node/keys/bank-files.js';
import { PASSWORD_HELP } from '../../node/keys/secret-input.js';
import { wholeNumber } from '../terminal/options.js';

const withKeys = (command: Command): Command =>
  command
    .option('--keystore <file>', 'the bank’s keystore')
    .option('--password-file <file>', 'its password is in this file')
    .addOption(maxKdfCostOption())
    .option('--pkcs11 <library>', 'the PKCS#11 library of a token')
    .option('--token <label>', 'the token’s label')
    .option('--pin-file <file>', 'its PIN is in this file')
    .option('--wrapped <file>', 'the keys that the token has wrapped')
    .addHelpText('after', PASSWORD_HELP);

/** `concordat signer`: the process that holds a bank's keys. */
export function addSigner(program: Command): void {
  const signer = program
    .command('signer')
    .description('Hold a bank’s keys and voting rules apart from its host.');
  const run = signer
    .command('run')
    .description('Serve one host on a Unix socket, with a keystore or a token.')
    .requiredOption('--manifest <file>', 'the consortium’s manifest')
    .requiredOption('--bank <name>', 'this bank’s name in it')
    .requiredOption('--directory <folder>', 'where record and logs are kept')
    .requiredOption('--socket <file>', 'where to listen, in a folder of mode 0750 or 0700')
    .option('--anchor <folder>', 'a folder that is never restored from a backup')
    .option('--no-anchor', 'leave it to other banks to notice an old record')
    .addOption(
      new Option('--record <state>', 'what is to be found')
        .choices(['existing', 'new', 'lost'])
        .default('existing'),
    )
    .addOption(
      new Option('--keep-epochs <n>', 'seals kept for banks that are away')
        .argParser(wholeNumber(2))
        .default(1000)
        .conflicts('services'),
    )
    .option('--tags <folder>', 'counts and tags; one folder for all manifests')
    .option('--shares <folder>', 'of the key of tags (default: beside the keys)')
    .option('--first-share', 'the bank has had no share of this key before')
    .option('--no-first-share', 'it has, and missing counts are lost')
    .option('--services <module>', 'its default export lists the services; epochs alone without')
    .option('--json', 'print the socket as JSON once it listens');
  withKeys(run).action(async (flags) => (await import('./actions.js')).runSigner(flags));
  const enrol = signer
    .command('enrol')
    .description('Put the keys of a keystore into a token, and write --wrapped.')
    .option('--json', 'print what was written as JSON');
  withKeys(enrol).action(async (flags) => (await import('./actions.js')).enrol(flags));
}
