/** Finds what the ledger of breaks needs of an epoch. A node keeps that for ever, also once it has pruned the epoch. */

import { join } from 'node:path';
import { existsSync } from '../../system/files.js';
import { readInput } from '../../system/input.js';
import { type FileContent, type OutputFiles, replaceDirectory } from '../../system/output.js';
import {
  bestSealFile,
  epochFolder,
  folderWithSeal,
  hasLateSeal,
  LATE_SEAL_FILE,
  OBSERVATIONS_FILE,
  SEAL_FILE,
} from './folders.js';

/** Returns the folder of the `LineStore` in which a node keeps the ledger's observations. */
export const storeFolder = (results: string): string => join(results, 'observations');

/** Returns the folder that has an epoch's {@link OBSERVATIONS_FILE} now, or null if the bank has observed nothing. */
export function folderOf(results: string, epoch: number): string | null {
  const folder = folderWithSeal(results, epoch);
  return existsSync(join(folder, OBSERVATIONS_FILE)) ? folder : null;
}

/** Returns whether an epoch's seal came so late that the ledger may have listed the epoch as missing. */
export const isSealLate = (results: string, epoch: number): boolean =>
  hasLateSeal(folderWithSeal(results, epoch));

/**
 * Writes an epoch's folder into another folder of results. It has the best seal and the given files, but no rows.
 * @throws `INPUT_UNREADABLE`, `OUTPUT_FAILED`
 */
export function copySeal(results: string, epoch: number, target: string, further: OutputFiles): void {
  const folder = folderWithSeal(results, epoch);
  const files = new Map<string, FileContent>([[SEAL_FILE, [readInput(bestSealFile(folder))]]]);
  if (hasLateSeal(folder)) files.set(LATE_SEAL_FILE, '');
  replaceDirectory(epochFolder(target, epoch), new Map([...files, ...further]));
}
