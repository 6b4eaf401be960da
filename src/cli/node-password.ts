/** `concordat node password`. */

import type { Command } from 'commander';
import { findPassword } from '../host/keys/keystore.js';
import { readNode } from '../node/jobs/read-node.js';
import { withoutAbsentFiles } from '../node/service/keyring.js';
import { changePassword } from '../node/setup/password.js';
import { listed } from '../report/text/facts.js';
import { type JsonFlag, printFacts } from './output.js';
import { keystoreTerminal, readNewPassword } from './secret-input.js';

interface PasswordFlags extends JsonFlag {
  readonly config: string;
  readonly passwordFile?: string;
  readonly newPasswordFile?: string;
}

/** Adds `password` to `concordat node`. */
export function definePassword(node: Command): void {
  node
    .command('password')
    .description('Change the password of all keystores. The node must be stopped.')
    .option('--new-password-file <file>', 'read the new password from this file, instead of a prompt')
    .option('--password-file <file>', 'read the present one from this file, instead of keys.passwordFile')
    .option('--config <file>', 'the configuration of the node, or of any partition', 'node.json')
    .option('--json', 'print the result as JSON')
    .action(run);
}

async function run(flags: PasswordFlags): Promise<void> {
  const node = await readNode(flags.config);
  const { keys } = node.config;
  const keystores = await changePassword(node, async () => ({
    present: await findPassword(
      flags.passwordFile ?? withoutAbsentFiles(keys).passwordFile,
      keystoreTerminal,
    ),
    next: await readNewPassword(flags.newPasswordFile),
  }));
  const place = keys.passwordFile ?? 'the place from which the node gets it';
  printFacts(flags, { keystores }, [
    ...listed('Changed', keystores),
    ['Next', `put the new password into ${place}, start the node, and make a new backup`],
    ['Backups', 'earlier ones open with the old password; if that has leaked, rotate the keys now'],
  ]);
}
