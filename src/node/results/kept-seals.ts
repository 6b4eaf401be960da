/** Finds the seals that a node keeps for ever: in the folder of each epoch, and elsewhere once that is pruned. */

import { join } from 'node:path';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { readSeal } from '../../protocol/model/seal/documents.js';
import {
  type Configuration,
  configurationsUpTo,
} from '../../protocol/model/seal/reconfiguration-document.js';
import type { Seal } from '../../protocol/model/seal/seal.js';
import { asInput } from '../../system/errors.js';
import { existsSync } from '../../system/files.js';
import { readJson } from '../../system/input.js';
import { lastEpochInHistory } from '../storage/store.js';
import { storeFolder } from '../storage/store-folder.js';
import { throwOtherEpoch } from './epoch-file.js';
import { bestSealFile, epochFolder, folderWithSeal, SEAL_FILE, sealsFolder } from './folders.js';
import type { NodeFolders } from './node-folders.js';
import { epochsIn } from './result-index.js';

/** Runs a check of a seal's file, and rethrows its failure with the code that the caller's users expect. */
export type SealRefusal = <T>(file: string, check: () => T) => T;

/** Returns whether an epoch has a folder, or had one that was pruned. */
export const has = (results: string, epoch: number): boolean => existsSync(folderWithSeal(results, epoch));

/** Returns the epochs that have a folder, pruned or not, in ascending order. */
export function epochs(results: string): number[] {
  return [...new Set([sealsFolder(results), results].flatMap(epochsIn))].sort((a, b) => a - b);
}

/**
 * Returns the newest epoch of which a node has stored a seal. That epoch may have no folder: the folder may be
 * lost, may wait for rows that are being fetched, or may not have been written before a crash.
 * @throws `INPUT_UNREADABLE`
 */
export async function newestEpoch(
  { results, directory, bank }: NodeFolders & { readonly bank: string },
  consortium: Configuration,
): Promise<number | undefined> {
  const withFolder = epochs(results).at(-1);
  for (const { manifest, chain } of configurationsUpTo(consortium).reverse()) {
    const last = await lastEpochInHistory({ directory: storeFolder(directory, chain.epoch), manifest, bank });
    if (last !== null) return Math.max(last, withFolder ?? last);
  }
  return withFolder;
}

/** Returns the file with an epoch's seal, which may lack a certificate that came late. */
export const fileOf = (results: string, epoch: number): string =>
  join(folderWithSeal(results, epoch), SEAL_FILE);

/** Returns the file to which an operator can copy a seal that the node lacks. */
export const copiedFileOf = (results: string, epoch: number): string =>
  join(epochFolder(sealsFolder(results), epoch), SEAL_FILE);

/**
 * Reads an epoch's seal, with its certificate if the node has one. It verifies no signature.
 * @throws `INPUT_UNREADABLE`, `VERSION_UNSUPPORTED`
 */
export const readBest = (results: string, epoch: number, manifest: Manifest): Seal =>
  readFile(bestSealFile(folderWithSeal(results, epoch)), epoch, manifest);

/**
 * Reads a seal's file, and checks its form, its manifest and its epoch, but no signature.
 * @param epoch the epoch that it must be of, or null for any
 * @throws `INPUT_UNREADABLE`, `VERSION_UNSUPPORTED`, or the error of `refuseSeal`
 */
export function readFile(
  file: string,
  epoch: number | null,
  manifest: Manifest,
  refuseSeal: SealRefusal = asInput,
): Seal {
  const document = readJson(file);
  const seal = refuseSeal(file, () => readSeal(document, manifest));
  if (epoch !== null && seal.header.epoch !== epoch) throwOtherEpoch(file, seal.header.epoch, epoch);
  return seal;
}
