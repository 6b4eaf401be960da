/** `concordat node backup` and `concordat node restore`. */

import type { Command } from 'commander';
import type { BackupSummary } from '../node/backup/archive.js';
import { backUpNode } from '../node/backup/backup.js';
import { lossError } from '../node/backup/replace-archive.js';
import { restoreNode } from '../node/backup/restore.js';
import type { Fact } from '../report/text/facts.js';
import { grouped } from '../report/text/numbers.js';
import { type JsonFlag, printFacts, warn } from './output.js';

const BACKUP_HELP = `
It needs write access to the node’s folder. If the node has lost something that
the archive has, it keeps that archive under a dated name, and exits with 1.`;

/** Adds `backup` and `restore` to `concordat node`. */
export function defineBackupCommands(node: Command): void {
  node
    .command('backup')
    .description('Save the keystore, manifests, results and tables. The node may keep running.')
    .addHelpText('after', BACKUP_HELP)
    .argument('<archive>', 'the .tar.gz file to write or replace')
    .option('--config <file>', 'the node’s configuration, or the bank’s partitions.json', 'node.json')
    .option('--json', 'print the result as JSON')
    .action(backUp);
  node
    .command('restore')
    .description('Unpack a backup, and mark the write-ahead log as lost.')
    .argument('<archive>', 'the file that `concordat node backup` wrote')
    .requiredOption('--out <folder>', 'the node’s folder, which must have no state')
    .option('--json', 'print the result as JSON')
    .action(restore);
}

const summaryFacts = ({ bank, nodes }: BackupSummary): Fact[] => [
  ['Bank', bank],
  ...nodes.flatMap(({ config, consortiumId, lastEpoch }): Fact[] => [
    ['Node', config],
    ['Manifest', consortiumId],
    ['Last seal', lastEpoch === null ? 'none' : `epoch ${lastEpoch}`],
  ]),
];

async function backUp(archive: string, flags: JsonFlag & { config: string }): Promise<void> {
  const backup = await backUpNode(flags.config, archive);
  printFacts(flags, { ...backup, archive }, [
    ['Saved', `${grouped(backup.files)} files in ${archive}`],
    ...summaryFacts(backup),
    ...backup.leftOut.map((path): Fact => ['Left out', path]),
  ]);
  const loss = lossError(backup);
  if (loss) {
    warn(loss.message);
    process.exitCode = 1;
  } else if (backup.kept) warn(`the earlier archive could not be read, so it is kept as ${backup.kept}`);
  if (backup.nodes.some(({ lastEpoch }) => lastEpoch === null)) {
    warn('a node has no seal in this backup: unless it is new, check that its results folder is mounted');
  }
}

async function restore(archive: string, flags: JsonFlag & { out: string }): Promise<void> {
  const restored = await restoreNode(archive, flags.out);
  const { consent } = restored;
  printFacts(flags, { ...restored, folder: flags.out }, [
    ['Restored', `${grouped(restored.files)} files in ${flags.out}`],
    ...summaryFacts(restored),
    ...restored.missing.map((path): Fact => ['Missing', path]),
    [
      'Consent',
      consent && `suspended: to manifest ${consent.consortiumId}, which ${consent.changes.join(', ')}`,
    ],
    ['Next', 'make sure that the old node has stopped, and start this one as usual'],
  ]);
  if (consent) {
    warn(
      [
        'the backup has this bank’s consent to a change of manifest, which you may have withdrawn since, so it does not count.',
        'If that change is still pending and you want it, start the node, and repeat the command that made it.',
        `Keep ${consent.file} if the consortium needs a recovery.`,
      ].join(' '),
    );
  }
  warn(
    [
      'the write-ahead log is marked as lost, so this bank signs nothing until the others have answered it;',
      `if more than f = ${restored.faults} banks are restored at once, the consortium needs a recovery:`,
      'see docs/guides/recovery.md',
    ].join(' '),
  );
}
