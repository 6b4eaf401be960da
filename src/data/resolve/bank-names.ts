/**
 * Formats a bank's name for a list. A name that could be misread, for example as several names, is quoted as
 * in JSON, so that different lists give different texts.
 */
export function quotedName(name: string): string {
  return /[,;:|"]|^\s|\s$|^$/.test(name) ? JSON.stringify(name) : name;
}

/** Formats bank names as a comma-separated list. */
export const listedNames = (names: readonly string[]): string => names.map(quotedName).join(', ');
