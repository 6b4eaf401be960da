/**
 * The records of disclosures in a backup. They are in the `history` beside each write-ahead log, which a
 * restored node must not continue. So the archive has them in `state/disclosures`, which no node opens.
 */

import { basename, join, posix } from 'node:path';
import { existsSync, statSync } from '../../system/files.js';
import { pathsIn } from '../../system/input.js';
import { storeFolderNames } from '../storage/state-version.js';

/** The name of that folder within the state folder. */
export const DISCLOSURES_FOLDER = 'disclosures';

const lastNumberIn = (path: string): number => Number(/\d+$/.exec(path)?.[0]);

/**
 * Returns a node's histories, each with its name below the archive's state folder. Those of one manifest are
 * numbered from the oldest, so a history keeps its name when it is restored, or set aside with a lost log.
 */
export function disclosureFiles(directory: string): { path: string; name: string }[] {
  const folder = join(directory, DISCLOSURES_FOLDER);
  const nameOf = (file: string): string => posix.join(DISCLOSURES_FOLDER, file);
  const restored = pathsIn(folder, /^from-\d+\.history-\d+$/);
  const files = restored.map((path) => ({ path, name: nameOf(basename(path)) }));

  for (const store of storeFolderNames(directory)) {
    const prefix = `${store}.history-`;
    const lastRestored = restored.findLast((path) => basename(path).startsWith(prefix));
    let number = lastRestored ? lastNumberIn(lastRestored) : 0;
    const setAside = pathsIn(join(directory, store), /^history\.lost-\d+$/);
    for (const path of [...setAside, join(directory, store, 'history')]) {
      if (existsSync(path)) files.push({ path, name: nameOf(`${prefix}${++number}`) });
    }
  }
  // An empty one has no records, and would be restored as a file that `node check` takes for a loss.
  return files.filter(({ path }) => statSync(path, { throwIfNoEntry: false })?.size);
}
