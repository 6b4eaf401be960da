/** Puts a new archive in the place of an earlier one, which is kept if the node has lost anything since. */

import { dirname } from 'node:path';
import { getOrInsert } from '../../data/maps.js';
import { ConcordatError, isConcordatError } from '../../errors/error.js';
import { counted } from '../../report/text/numbers.js';
import { asOutput, throwOutputError } from '../../system/errors.js';
import { existsSync, renameSync, statSync } from '../../system/files.js';
import { syncDirectory } from '../../system/output.js';
import { type Inventory, readInventory } from './inventory.js';
import {
  type ArchivedStores,
  type LostContents,
  lacksItsObservations,
  lostContents,
  type StoreContents,
} from './lost-contents.js';
import { lostFiles, type Present } from './lost-files.js';
import type { Snapshots } from './snapshot.js';

/** The failure of a backup that was written. */
export type BackupError =
  /** The node has lost something that its last backup had. That archive is kept, and the new one is written. */
  {
    readonly code: 'BACKUP_FOUND_LOSS';
    /** The path under which the earlier archive is kept. */
    readonly kept: string;
    /** One sentence for each loss, which begins with a name in that archive. */
    readonly lost: readonly string[];
  };

/** The fate of an earlier archive. */
export interface Replacement {
  /** The path under which it is kept, because it has what is lost or cannot be read. Otherwise null. */
  readonly kept: string | null;
  readonly lost: readonly string[];
}

/** A new archive under its temporary name, with what a comparison needs. */
export interface NewArchive extends Present {
  readonly path: string;
  /** The contents of its stores, by their names. */
  readonly contents: ReadonlyMap<string, StoreContents>;
  /** The path of each node's results on its disk. */
  readonly resultFolders: readonly string[];
}

/** The number of losses that a message lists. */
const SHOWN_LOSSES = 10;
const NOTHING: StoreContents = new Set();

/**
 * Moves a new archive to `target`. An earlier one is deleted only if the new one has all that it had.
 * @throws `OUTPUT_FAILED`, also if that is a backup of another bank; `VERSION_UNSUPPORTED`
 */
export async function replaceArchive(
  target: string,
  next: NewArchive,
  snapshots: Snapshots,
): Promise<Replacement> {
  const hasEarlier = existsSync(target) && statSync(target).size > 0;
  const earlier = hasEarlier ? await readInventory(target).catch(unlessUnreadable) : null;
  const bank = earlier?.summary.bank;
  if (earlier && bank !== next.inventory.summary.bank) {
    throwOutputError(target, `it is a backup of bank ${bank}. Choose another name`);
  }
  const lost = earlier ? await lossesSince(storesIn(target, earlier, snapshots), next) : [];
  // An archive that cannot be read to its end may still have the only copy of a file.
  const kept = hasEarlier && (!earlier || lost.length > 0) ? datedName(target) : null;

  asOutput(target, () => {
    if (kept) renameSync(target, kept);
    try {
      renameSync(next.path, target);
    } catch (error) {
      // The next backup then finds the loss again, and reports it.
      if (kept) renameSync(kept, target);
      throw error;
    }
    syncDirectory(dirname(target));
  });
  return { kept, lost };
}

/** Returns the error for a backup that has found a loss, or null if it has found none. */
export function lossError({ kept, lost }: Replacement): ConcordatError<BackupError> | null {
  if (kept === null || lost.length === 0) return null;
  const further = lost.length > SHOWN_LOSSES ? [`and ${lost.length - SHOWN_LOSSES} more`] : [];
  return new ConcordatError<BackupError>(
    { code: 'BACKUP_FOUND_LOSS', kept, lost },
    [
      `the node has lost data since its last backup: ${[...lost.slice(0, SHOWN_LOSSES), ...further].join('; ')}.`,
      `The new archive is written, and the last one is kept as ${kept}.`,
      'Check that the node’s folders are mounted.',
      'If they are, see “A backup has found a loss” in docs/guides/runbook.md',
    ].join(' '),
  );
}

function unlessUnreadable(error: unknown): null {
  if (isConcordatError(error, 'INPUT_UNREADABLE')) return null;
  throw error;
}

/** Gives access to the stores of an archive, each of which is unpacked when it is first needed. */
function storesIn(archive: string, inventory: Inventory, snapshots: Snapshots): ArchivedStores {
  const contentsByName = new Map<string, Promise<StoreContents>>();
  return {
    inventory,
    async contentsOf({ kind }, name) {
      if (!inventory.files.has(name)) return NOTHING;
      return getOrInsert(contentsByName, name, () => snapshots.contentsIn(archive, kind, name));
    },
  };
}

async function lossesSince(earlier: ArchivedStores, next: NewArchive): Promise<string[]> {
  const lost: string[] = [];
  for (const { name, problem } of await lostFiles(earlier.inventory, next)) {
    if (!(await lacksItsObservations(earlier, name))) lost.push(`${name} ${problem}`);
  }

  const present: ArchivedStores = {
    inventory: next.inventory,
    contentsOf: async (_, name) => next.contents.get(name) ?? NOTHING,
  };
  return [...lost, ...(await lostContents(earlier, present, next.resultFolders)).map(lostContentsText)];
}

function lostContentsText({ name, holds, epochs }: LostContents): string {
  const span = `${counted(epochs.length, 'epoch')}, from ${epochs[0]} to ${epochs.at(-1)}`;
  return `${name} lacks the ${holds} of ${epochs.length === 1 ? `epoch ${epochs[0]}` : span}`;
}

/** Returns a free name for an archive, with the time at which it was written: `a.2030-01-31T020000Z.tgz`. */
function datedName(archive: string): string {
  const time = statSync(archive)
    .mtime.toISOString()
    .replace(/:|\.\d+/g, '');
  const [ending = ''] = /\.(tar\.gz|tgz)$/.exec(archive) ?? [];
  const stem = `${archive.slice(0, archive.length - ending.length)}.${time}`;
  let name = stem + ending;
  for (let number = 2; existsSync(name); number++) name = `${stem}-${number}${ending}`;
  return name;
}
