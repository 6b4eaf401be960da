import { unlessRefused } from '../../errors/error.js';
import type { Configuration } from '../../protocol/model/seal/reconfiguration-document.js';
import { existsSync } from '../../system/files.js';
import { basesPath } from '../storage/store.js';
import { storeFolder, tableEpochOf } from '../storage/store-folder.js';
import { latestListFile } from './list-file.js';
import type { NodeFolders } from './node-folders.js';

/**
 * Returns a warning if the rows of the node's results were deleted with the folder of an earlier manifest.
 * That folder looks obsolete, but a successor that keeps the table goes on storing its rows there.
 */
export function lostRowsWarning(
  { directory, results }: NodeFolders,
  consortium: Configuration,
): string | null {
  const tableEpoch = tableEpochOf(consortium);
  const folder = storeFolder(directory, tableEpoch);
  if (tableEpoch === consortium.chain.epoch || existsSync(basesPath(folder))) return null;

  const latest = unlessRefused(() => latestListFile(results));
  if (latest?.tableEpoch !== tableEpoch) return null;
  return [
    `${basesPath(folder)} is missing, and it had this bank’s rows up to epoch ${latest.result.epoch}.`,
    `Never delete ${folder}, because later manifests keep their tables there too.`,
    consortium.manifest.rules.fetchesResults
      ? 'The node fetches the tables that the other banks keep.'
      : 'The node fetches the current table. For earlier ones, ask another bank to run `concordat export`.',
  ].join(' ');
}
