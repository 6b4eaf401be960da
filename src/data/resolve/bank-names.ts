import { MAX_NAME_BYTES } from '../schema/field.js';
import { labelProblem } from '../schema/field-check.js';

/** Returns why a text cannot be a bank's name, or null. Names appear in reports and in the names of files. */
export function bankNameProblem(name: string): string | null {
  if (name === '') return 'is empty';
  if (/[\p{Cc}\p{Cf}]/u.test(name))
    return "has a character that cannot be seen, and would read as another bank's";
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
