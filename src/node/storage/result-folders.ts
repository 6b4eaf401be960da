// Names and lists the folders in which a node keeps the results of its epochs.

import { basename, join } from 'node:path';
import { existsSync } from '../../system/files.js';
import { pathsIn } from '../../system/input.js';

/** Returns the folder for an epoch's results. */
export const epochFolder = (results: string, epoch: number): string =>
  join(results, String(epoch).padStart(6, '0'));

/** Returns the subfolder for a result that has come after its epoch's folder was written. */
export const lateFolder = (folder: string): string => join(folder, 'late');

/** Returns the late subfolder of an epoch's folder if there is one, and otherwise that folder itself. */
export function bestFolder(folder: string): string {
  const late = lateFolder(folder);
  return existsSync(late) ? late : folder;
}

/** Returns the folder that keeps the seals of pruned epochs, and what the ledger needs of them. */
export const sealsFolder = (results: string): string => join(results, 'seals');

/** Returns the folder that has an epoch's seal now, whether or not the epoch is pruned. */
export function folderWithSeal(results: string, epoch: number): string {
  const folder = epochFolder(results, epoch);
  return existsSync(folder) ? folder : epochFolder(sealsFolder(results), epoch);
}

/** Returns the result folders of all epochs, oldest first. A running node asks its `ResultIndex` instead. */
export const epochFolders = (results: string): string[] => pathsIn(results, /^\d{6,15}$/);

/** Returns the epochs whose folders {@link epochFolder} finds, in ascending order. */
export const epochsIn = (results: string): number[] =>
  pathsIn(results, /^(\d{6}|[1-9]\d{6,14})$/).map((folder) => Number(basename(folder)));

/** Returns the epochs that have a folder, pruned or not, in ascending order. */
export function sealedEpochs(results: string): number[] {
  return [...new Set([sealsFolder(results), results].flatMap(epochsIn))].sort((a, b) => a - b);
}
