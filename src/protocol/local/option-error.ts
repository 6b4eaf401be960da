import { ConcordatError } from '../../crypto/encoding/error.js';

/** The error for an option that was refused. */
export type OptionError = {
  readonly code: 'OPTION_INVALID';
  /** The name of the option. */
  readonly option: string;
  /** The problem, phrased to follow the option's name. */
  readonly reason: string;
};

/** Throws an {@link OptionError}. */
export function optionError(option: string, reason: string): never {
  throw new ConcordatError<OptionError>({ code: 'OPTION_INVALID', option, reason }, `${option} ${reason}`);
}

/** Refuses options that are not in `known`. A misspelt option would otherwise silently get its default. */
export function expectKnownOptions<O extends object>(
  options: O,
  known: Readonly<Record<keyof O, true>>,
): void {
  for (const name of Object.keys(options))
    if (!Object.hasOwn(known, name))
      optionError(name, `is not an option; the options are ${Object.keys(known).join(', ')}`);
}

/** Returns `value` if it is a whole number from `min` to `max`, and throws an {@link OptionError} otherwise. */
export function integerOption(option: string, value: number, min: number, max: number): number {
  if (!Number.isSafeInteger(value) || value < min || value > max)
    optionError(option, `is ${value}, not a whole number from ${min} to ${max}`);
  return value;
}

/** Returns `value` if it is one of `choices`, and throws an {@link OptionError} otherwise. */
export function choiceOption<T extends string>(option: string, value: T, choices: readonly T[]): T {
  if (!choices.includes(value))
    optionError(option, `is ${JSON.stringify(value)}, not one of ${choices.join(', ')}`);
  return value;
}
