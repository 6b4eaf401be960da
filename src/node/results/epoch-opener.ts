/**
 * Opens a stored epoch. A mistaken restore can put any file of one epoch into the folder of another, and each
 * would be valid by itself. The seal, the details and the list are therefore each checked against the epoch
 * that was asked for.
 */

import { basename, dirname, join, resolve } from 'node:path';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { Suite } from '../../consortium/signing/suite.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { sealDocument } from '../../protocol/model/seal/documents.js';
import { type Configuration, configurationAt } from '../../protocol/model/seal/reconfiguration-document.js';
import { checkSeal, type Seal } from '../../protocol/model/seal/seal.js';
import { asInput, throwInputError } from '../../system/errors.js';
import { existsSync } from '../../system/files.js';
import { epochOfName } from '../storage/epoch-names.js';
import { EPOCH_FILE, type EpochDetails, readEpochFile, throwOtherEpoch } from './epoch-file.js';
import { bestFolder, epochFolder, lateFolder, SEAL_FILE } from './folders.js';
import type { SealRefusal } from './kept-seals.js';
import * as keptSeals from './kept-seals.js';
import { LIST_FILE, type ListFile, readListFile } from './list-file.js';
import type { NodeFolders } from './node-folders.js';
import { ResultRows } from './result-rows.js';

/** A folder whose seal is that of its epoch. */
interface SealedFolder {
  readonly epoch: number;
  /** The manifest that was in force in the epoch. */
  readonly manifest: Manifest;
  readonly seal: Seal;
  readonly folder: string;
  /** Whether this result came after the epoch's folder was written. */
  readonly isLate: boolean;
}

/** A result of which the bank did not have the rows, or had other rows than the sealed ones. */
interface RowlessResult extends SealedFolder {
  readonly state: 'seal-only' | 'differs';
  readonly details: EpochDetails;
}

/** A result that refers to the sealed rows. The store may still have lost them, which only reading shows. */
export interface CompleteResult extends SealedFolder {
  readonly state: 'complete';
  readonly details: EpochDetails;
  readonly list: ListFile;
  readonly rows: ResultRows;
}

/** An epoch that has a folder. */
export type FolderResult = RowlessResult | CompleteResult;

/**
 * Opens the stored epochs of a node, which may run meanwhile. It verifies the signatures of each seal, because
 * checking rows against a root shows nothing unless the banks signed that root.
 *
 * An epoch without a folder gives null. Methods throw `INPUT_UNREADABLE` if a file is damaged, lost or of another
 * epoch, and `VERSION_UNSUPPORTED`.
 */
export class EpochOpener {
  /** The encoding of the last seal that has verified. A program may ask for many receipts of one epoch. */
  #lastVerified: string | null = null;

  constructor(
    private readonly node: NodeFolders,
    private readonly latest: () => Configuration,
    private readonly suite: Suite,
    private readonly refuseSeal: SealRefusal = asInput,
  ) {}

  /** Returns the best that the node has of an epoch, which is its late result if there is one. */
  open(epoch: number): FolderResult | null {
    return this.#openIn(bestFolder(epochFolder(this.node.results, epoch)), epoch);
  }

  /** Returns an epoch as its folder was first written. Its changes, and those of later epochs, rely on that. */
  openFirst(epoch: number): FolderResult | null {
    return this.#openIn(epochFolder(this.node.results, epoch), epoch);
  }

  /** Verifies the seal of {@link open}, if the epoch has a folder. Another file may be damaged. */
  checkSeal(epoch: number): void {
    const folder = bestFolder(epochFolder(this.node.results, epoch));
    if (existsSync(folder)) this.#verifiedIn(folder, epoch);
  }

  #openIn(folder: string, epoch: number): FolderResult | null {
    return existsSync(folder) ? readResult(this.#verifiedIn(folder, epoch), this.node.directory) : null;
  }

  #verifiedIn(folder: string, epoch: number): SealedFolder {
    const { manifest } = configurationAt(this.latest(), epoch);
    const sealed = readSealedFolder(folder, epoch, manifest, this.refuseSeal);
    const { canonical } = sealDocument(manifest, sealed.seal);
    if (canonical !== this.#lastVerified) {
      this.refuseSeal(join(folder, SEAL_FILE), () => checkSeal(manifest, sealed.seal, this.suite));
      this.#lastVerified = canonical;
    }
    return sealed;
  }
}

/**
 * Like {@link EpochOpener.open}, for a command that is given only the epoch's folder. The name of that folder
 * says which epoch it must have. Under any other name, such as that of a link, it may have any.
 * Returns null if it is neither a node's folder of one epoch nor its late subfolder.
 */
export function openEpochFolder(
  given: string,
  manifest: Manifest,
  suite: Suite,
  refuseSeal: SealRefusal,
): FolderResult | null {
  const signs = [join(given, EPOCH_FILE), join(given, LIST_FILE), lateFolder(given)];
  if (!signs.some((sign) => existsSync(sign))) return null;
  const path = resolve(given);
  const epoch = epochOfName(basename(isLateFolder(path) ? dirname(path) : path));
  const sealed = readSealedFolder(bestFolder(given), epoch, manifest, refuseSeal);
  refuseSeal(join(sealed.folder, SEAL_FILE), () => checkSeal(manifest, sealed.seal, suite));
  return readResult(sealed, null);
}

const isLateFolder = (path: string): boolean => path === lateFolder(dirname(path));

/** Reads the seal in a folder, and verifies no signature. */
export function readSealedFolder(
  folder: string,
  epoch: number | null,
  manifest: Manifest,
  refuseSeal?: SealRefusal,
): SealedFolder {
  const seal = keptSeals.readFile(join(folder, SEAL_FILE), epoch, manifest, refuseSeal);
  const isLate = isLateFolder(resolve(folder));
  return { epoch: seal.header.epoch, manifest, seal, folder, isLate };
}

/**
 * Reads the files beside a folder's seal.
 * @param directory the node's state folder, or null for the one that the list names
 */
export function readResult(sealed: SealedFolder, directory: string | null): FolderResult {
  const { epoch, folder } = sealed;
  const details = readEpochFile(folder, epoch);
  const state = details.state ?? throwInputError(join(folder, EPOCH_FILE), 'it has no valid "state"');
  if (state !== 'complete') return { ...sealed, state, details };

  const list = readListOf(sealed);
  const rows = new ResultRows(sealed, directory ?? resolve(folder, list.directory), list);
  return { ...sealed, state, details, list, rows };
}

/** Reads a folder's list, and checks that it belongs to the seal beside it. */
function readListOf({ epoch, seal, folder, isLate }: SealedFolder): ListFile {
  const list =
    readListFile(folder) ?? throwInputError(folder, `it has no rows, because it lacks ${LIST_FILE}`);
  const file = join(folder, LIST_FILE);
  const { result } = list;
  // The seal does not cover the breaks, so the root would not tell two epochs with the same table apart.
  if (result.epoch !== epoch) throwOtherEpoch(file, result.epoch, epoch);
  if (result.base !== toHex(seal.base.root)) throwInputError(file, 'its rows are not the sealed ones');
  if (isLate !== (result.wholeList !== undefined)) {
    throwInputError(file, `it belongs ${isLate ? 'beside' : 'in'} the subfolder late`);
  }
  return list;
}
