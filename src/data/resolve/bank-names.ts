/**
 * A bank's name among others: one that would read as several, or as more than a name, stands in quotes, as in JSON; so lists
 * that differ are written differently.
 */
export function quotedName(name: string): string {
  return /[,;:|"]|^\s|\s$|^$/.test(name) ? JSON.stringify(name) : name;
}

/** Names of banks in a sentence. */
export const listedNames = (names: readonly string[]): string => names.map(quotedName).join(', ');
