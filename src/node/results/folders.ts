/**
 * The paths within a node's results. Only this folder and backups may import them, as the check of layers
 * enforces, because whoever composes such a path also decides what it means.
 *
 * A result that comes after its epoch's folder goes into the subfolder `late`. Whether that counts depends on
 * what is asked:
 *
 * - **The table** is that of {@link bestFolder}, for the library, `export`, `receipt`, the page and peers. A
 *   damaged late result is refused, because the first one may lack the reconcile function's output.
 * - **A seal that is kept or passed on** is that of {@link bestSealFile}, which never loses a certificate.
 * - **What happened at this bank** is in the first folder, because programs may have acted on it. That covers
 *   the changes, `results()`, the verdict on a night, the ledger's entries and the missed days.
 */

import { join } from 'node:path';
import * as v from 'valibot';
import { unlessRefused } from '../../errors/error.js';
import { systemReason, throwInputError } from '../../system/errors.js';
import { existsSync, readdirSync } from '../../system/files.js';
import { pathsIn, readJson } from '../../system/input.js';
import { epochName, epochOfName } from '../storage/epoch-names.js';

/** The name of the file with an epoch's seal. */
export const SEAL_FILE = 'seal.json';

/** The file with the ledger's observations of an epoch. Its name is part of the on-disk format. */
export const OBSERVATIONS_FILE = 'observations.json';

/** Returns the folder for an epoch's results. */
export const epochFolder = (results: string, epoch: number): string => join(results, epochName(epoch));

/** Returns the subfolder for a result that has come after its epoch's folder was written. */
export const lateFolder = (folder: string): string => join(folder, 'late');

/** Returns the late subfolder of an epoch's folder if there is one, and otherwise that folder itself. */
export function bestFolder(folder: string): string {
  const late = lateFolder(folder);
  return existsSync(late) ? late : folder;
}

const certifiedShape = v.object({ resolution: v.object({ isCertified: v.literal(true) }) });

/** Returns whether a folder has a seal with the certificate of the reconcile function's output. */
export function hasCertifiedSeal(folder: string): boolean {
  const document = unlessRefused(() => readJson(join(folder, SEAL_FILE)));
  return v.is(certifiedShape, document);
}

/**
 * Returns the path of the best seal in an epoch's folder. That is the late one only if it has the
 * certificate, because a peer may have supplied the rows without the certificate that the first seal has.
 */
export function bestSealFile(folder: string): string {
  const late = lateFolder(folder);
  return join(existsSync(late) && hasCertifiedSeal(late) ? late : folder, SEAL_FILE);
}

/**
 * The empty file that marks the folder of a seal that was fetched after later folders had been written. Its
 * name is part of the on-disk format.
 */
export const LATE_SEAL_FILE = 'late-seal';

/** Returns whether a folder's seal came so late that the ledger may have listed its epoch as missing. */
export const hasLateSeal = (folder: string): boolean => existsSync(join(folder, LATE_SEAL_FILE));

/** Returns the folder that keeps the seals of pruned epochs, and what the ledger needs of them. */
export const sealsFolder = (results: string): string => join(results, 'seals');

/** Returns the folder of the store of breaks in a node's state folder. */
export const breaksFolder = (directory: string): string => join(directory, 'breaks');

/** Returns the folder that has an epoch's seal now, whether or not the epoch is pruned. */
export function folderWithSeal(results: string, epoch: number): string {
  const folder = epochFolder(results, epoch);
  return existsSync(folder) ? folder : epochFolder(sealsFolder(results), epoch);
}

/** Returns the result folders of all epochs, oldest first. A running node asks its `ResultIndex` instead. */
export const epochFolders = (results: string): string[] => pathsIn(results, /^\d{6,15}$/);

/**
 * Lists a folder of results: the epochs that {@link epochFolder} finds, in ascending order, and all other
 * names.
 * @throws `INPUT_UNREADABLE`
 */
export function listResults(results: string): { epochs: number[]; otherNames: string[] } {
  const epochs: number[] = [];
  const otherNames: string[] = [];
  try {
    for (const name of existsSync(results) ? readdirSync(results) : []) {
      const epoch = epochOfName(name);
      if (epoch === null) otherNames.push(name);
      else epochs.push(epoch);
    }
  } catch (cause) {
    throwInputError(results, systemReason(cause));
  }
  return { epochs: epochs.sort((a, b) => a - b), otherNames };
}
