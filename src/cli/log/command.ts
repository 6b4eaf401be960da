import type { Command } from 'commander';
import type { LogFlags } from './actions.js';

/** `concordat log`: the files in which a bank keeps what it signed and what was sealed. */
export function addLog(program: Command): void {
  const log = program.command('log').description('Check or prune the log and history of a bank.');
  const add = (name: string, description: string): Command =>
    log
      .command(name)
      .description(description)
      .argument('<folder>', 'has the files log and history, such as state/from-0')
      .requiredOption('--manifest <file>', 'the manifest that they were written under')
      .requiredOption('--bank <name>', 'this bank’s name in it')
      .option('--json', 'print what was found as JSON');
  const action = async (folder: string, flags: LogFlags) =>
    (await import('./actions.js')).inspect(folder, flags);
  add('verify', 'Check every record, seal and checkpoint; changes nothing.').action(action);
  add('compact', 'Verify, then drop old seals and records of disclosures; stop the node first.')
    .requiredOption('--keep <epochs>', 'how many of the last ones stay, from 2')
    .action(action);
}
