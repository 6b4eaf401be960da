import { MAX_NAME_BYTES } from '../schema/field.js';
import { labelProblem } from '../schema/field-check.js';
import { isNfc } from '../schema/normalise.js';

const INVISIBLE = "has a character that cannot be seen, and would read as another bank's";

/** Returns why a new bank cannot have this name, or null. It uses the runtime's Unicode tables. */
export function bankNameProblem(name: string): string | null {
  if (/\p{Cf}/u.test(name)) return INVISIBLE;
  return isNfc(name) ? signedNameProblem(name) : 'is not in Unicode form C';
}

/**
 * Returns why no manifest can have a bank of this name, or null. Names appear in reports and in the names of
 * files. Every runtime gives the same verdict, because Unicode never changes the set of control characters.
 */
export function signedNameProblem(name: string): string | null {
  if (name === '') return 'is empty';
  if (/\p{Cc}/u.test(name)) return INVISIBLE;
  return /[/\\]/.test(name) ? 'has a slash' : labelProblem(name, MAX_NAME_BYTES);
}

/**
 * Formats a bank's name for a list. A name that could be misread, for example as several names, is quoted as
 * in JSON, so that different lists give different texts.
 */
export function quotedName(name: string): string {
  return /[,;:|"]|^\s|\s$|^$/.test(name) ? JSON.stringify(name) : name;
}

/** Formats bank names as a comma-separated list. */
export const listedNames = (names: readonly string[]): string => names.map(quotedName).join(', ');
