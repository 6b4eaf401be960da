import type { Command } from 'commander';
import { wholeNumber } from '../terminal/options.js';

const HELP = `
Runs in the place of that bank's node, with its keys. What it signs stays
evidence against the bank, and some strategies make others disclose records.
\`concordat simulate --help\` lists the strategies.`;

/** `concordat spar`: a hostile member of one's own staging consortium. */
export function addSpar(program: Command): void {
  program
    .command('spar')
    .description('Be a hostile member of your own staging consortium, and report.')
    .argument('<strategy...>', 'of the simulator; several act together')
    .option('--config <file>', 'the configuration of this member’s node', 'node.json')
    .option('--staging <id>', 'the consortium’s id, to say that it is one for tests')
    .option('--epochs <n>', 'end after so many (default: when stopped)', wholeNumber(1))
    .option('--patience <seconds>', 'an epoch that takes longer fails (default: 2,000 Δ)', wholeNumber(1))
    .option('--seed <n>', 'decides its choices', wholeNumber(0), 1)
    .option('--accomplices <bank...>', 'other members that spar, with the same seed')
    .option('--trigger <json>', 'when it attacks, as in a scenario of the campaign')
    .option('--report <file>', 'where the report goes', 'spar.json')
    .option('--json', 'print the report too')
    .addHelpText('after', HELP)
    .action(async (strategies, flags) => (await import('./actions.js')).spar(strategies, flags));
}
