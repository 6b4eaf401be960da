// The shells of Windows leave wildcards to each program, so there the command line expands them in its lists
// of input files.
import { existsSync, readdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';

/** Parses one word of a list of input files. On Windows it expands `*`; elsewhere the shell has done so. */
export function inputFiles(word: string, earlier: readonly string[] = []): string[] {
  const matches = process.platform === 'win32' ? pathsMatching(word) : [];
  // A word that matches nothing is kept, because it may be a database's URL, or must be reported as missing.
  return [...earlier, ...(matches.length > 0 ? matches : [word])];
}

/**
 * Returns the existing paths that match a pattern, sorted. A `*` stands for any part of one name, and case is
 * ignored. It matches neither names that begin with a dot, nor the `~$` files that Excel keeps beside open
 * workbooks.
 */
function pathsMatching(pattern: string): string[] {
  if (!pattern.includes('*')) return existsSync(pattern) ? [pattern] : [];
  const parent = dirname(pattern);
  if (parent === pattern) return [];

  const name = basename(pattern);
  const source = name.replace(/\W/g, (character) => (character === '*' ? '.*' : `\\${character}`));
  const matcher = new RegExp(`^${name.startsWith('*') ? '(?!\\.|~\\$)' : ''}${source}$`, 'i');
  return pathsMatching(parent).flatMap((folder) =>
    namesIn(folder)
      .filter((each) => matcher.test(each))
      .map((each) => join(folder, each)),
  );
}

/**
 * Returns the sorted names in a folder. Like a shell, it finds none in a file or in a folder that it may not
 * read.
 */
function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder).sort();
  } catch {
    return [];
  }
}
