import { ConcordatError } from '../../crypto/encoding/error.js';

/** Why an option was refused before anything ran. */
export type OptionError = {
  readonly code: 'OPTION_INVALID';
  /** Name of the option. */
  readonly option: string;
  /** What is wrong with it, in words. */
  readonly reason: string;
};

/**
 * Refuses options that there are not: one whose name is misspelt would be taken for its default.
 * @param known every option there is
 */
export function expectKnownOptions<O extends object>(
  options: O,
  known: Readonly<Record<keyof O, true>>,
): void {
  for (const name of Object.keys(options))
    if (!Object.hasOwn(known, name))
      optionError(name, `is no option; there are ${Object.keys(known).join(', ')}`);
}

/** Throws a typed {@link OptionError}. */
export function optionError(option: string, reason: string): never {
  throw new ConcordatError<OptionError>({ code: 'OPTION_INVALID', option, reason }, `${option} ${reason}`);
}

/** The value of an option, which is a whole number within bounds. */
export function integerOption(option: string, value: number, least: number, most: number): number {
  if (!Number.isSafeInteger(value) || value < least || value > most)
    optionError(option, `is ${value}, not a whole number from ${least} to ${most}`);
  return value;
}
