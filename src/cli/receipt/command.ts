import type { Command } from 'commander';
import type { ReceiptFlags } from './actions.js';

const repeated = (value: string, earlier: readonly string[] = []): string[] => [...earlier, value];

/** `concordat receipt`: proof of what a sealed result says of one key. */
export function addReceipt(program: Command): void {
  program
    .command('receipt')
    .description('Prove what a sealed result says of one key.')
    .argument('[folder]', 'what reconcile wrote, or an epoch’s folder of a node', 'out')
    .requiredOption('--key <value>', 'as in reconciled.csv; once for each field of the key', repeated)
    .option('--manifest <file>', 'of that epoch (default: manifest.json in the folder)')
    .option('--absent', 'prove absence too, which without tags lets up to four neighbouring keys be guessed')
    .option(
      '--node <config>',
      'under the private profile: this running node buys the tag of a key without a row',
    )
    .option('--tag <receipt>', 'take that tag from an earlier receipt of the key instead')
    .option('--signers <file>', 'the signers.json of another bank; may be repeated', repeated)
    .option('--out <file>', 'where the receipt is written', 'receipt.json')
    .option('--json', 'print what it says as JSON')
    .action(async (folder: string, flags: ReceiptFlags) =>
      (await import('./actions.js')).issue(folder, flags),
    );
}
