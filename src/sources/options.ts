import { expectApplicable, type SourceTrait } from './dialects/define-dialect.js';
import type { SourceOptions } from './source.js';
import { throwSourceError } from './source-error.js';
import { selectAll } from './sql-names.js';

/**
 * Validates the time and memory limits for reading a source, and applies their defaults.
 * @throws `SOURCE_INVALID`
 */
export function limitsOf(
  name: string,
  { timeoutSeconds = 300, memoryMiB = 1024 }: SourceOptions,
): { timeoutMs: number; memoryMiB: number } {
  if (!(timeoutSeconds > 0 && timeoutSeconds <= 86_400)) {
    throwSourceError('SOURCE_INVALID', name, '"timeoutSeconds" must be above 0 and at most 86400');
  }
  if (!Number.isSafeInteger(memoryMiB) || memoryMiB < 1) {
    throwSourceError('SOURCE_INVALID', name, '"memoryMiB" must be a whole number above 0');
  }
  return { timeoutMs: Math.ceil(1000 * timeoutSeconds), memoryMiB };
}

/** The options that only some kinds of source apply. */
const SPECIFIC_OPTIONS = [
  'sheet',
  'table',
  'query',
  'password',
  'rowSecurity',
  'timeoutSeconds',
  'memoryMiB',
] as const;

/**
 * Refuses the options, and the members of the dialect, that this kind of source would ignore.
 * @throws `SOURCE_INVALID`
 */
export function expectSupportedOptions(
  name: string,
  options: SourceOptions,
  ...supported: ((typeof SPECIFIC_OPTIONS)[number] | SourceTrait)[]
): void {
  for (const member of SPECIFIC_OPTIONS) {
    if (options[member] !== undefined && !supported.includes(member)) {
      throwSourceError('SOURCE_INVALID', name, `"${member}" does not apply to this kind of source`);
    }
  }
  if (options.dialect) expectApplicable(name, options.dialect, supported);
}

/**
 * Returns the SQL query for the `table` or `query` option, or undefined if neither is set.
 * @throws `SOURCE_INVALID` if both are set
 */
export function queryOf(name: string, { table, query }: SourceOptions): string | undefined {
  if (table === undefined) return query?.trim().replace(/;$/, '');
  if (query !== undefined) throwSourceError('SOURCE_INVALID', name, 'give a table or a query, not both');
  return selectAll(table.split('.'));
}
