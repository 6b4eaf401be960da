/**
 * Finds stored files that have been emptied, as by a copy to a full disk. A running node reads few of them,
 * and takes an empty SQLite file for a new one.
 */

import { basename, join } from 'node:path';
import { statSync } from '../../system/files.js';
import { pathsIn } from '../../system/input.js';

/** The paths below each of a node's folders at which it never leaves an empty file. */
const NEVER_EMPTY = {
  results:
    /^((seals\/)?\d{6,}|missed-days|evidence|observations)\/(late\/)?([\w-]+\.json|(changes|rejects)\.csv|list\.bin|node\.sqlite)$/,
  ledger: /^(secret|journal\/\d+)\.json$/,
  directory: /^(breaks\/node\.sqlite|from-\d+\/bases|disclosures\/[^/]+)$/,
};
/** The most names that such a path has. */
const MAX_DEPTH = 3;
/** The names that are searched. A volume's `lost+found` belongs to another user. */
const OWN_NAME = /^(?!lost\+found$|.*\.tmp-)/;

/** The settings that name those folders. */
export type StoredFolder = keyof typeof NEVER_EMPTY;

/**
 * Returns the paths of the emptied files below one of a node's folders.
 * @throws `INPUT_UNREADABLE`
 */
export const emptiedFiles = (setting: StoredFolder, folder: string): string[] =>
  [...emptyFilesBelow(folder, [])]
    .filter((names) => NEVER_EMPTY[setting].test(names.join('/')))
    .map((names) => join(folder, ...names));

/**
 * Returns the paths of the write-ahead log and the history in a store's folder, if they were emptied.
 * @throws `INPUT_UNREADABLE`
 */
export const emptiedLogFiles = (store: string): string[] =>
  pathsIn(store, /^(log|history)$/).filter((path) => statSync(path, { throwIfNoEntry: false })?.size === 0);

function* emptyFilesBelow(folder: string, above: readonly string[]): Generator<string[]> {
  for (const path of pathsIn(folder, OWN_NAME)) {
    const names = [...above, basename(path)];
    // The node may have pruned it meanwhile.
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats?.isFile() && stats.size === 0) yield names;
    if (stats?.isDirectory() && names.length < MAX_DEPTH) yield* emptyFilesBelow(path, names);
  }
}
