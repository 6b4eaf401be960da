import { isObject } from '../errors/argument.js';
import { ConcordatError } from '../errors/error.js';
import type { Schema } from './schema/schema.js';
import { didYouMean } from './schema/spelling.js';

/** The error for an option that was refused. */
export type OptionError = {
  /** The value of `option` is not allowed. */
  readonly code: 'OPTION_INVALID';
  /** The name of the option. */
  readonly option: string;
  /** The problem, phrased to follow the option's name. */
  readonly reason: string;
};

/** Throws an {@link OptionError}. */
export function throwOptionError(option: string, reason: string): never {
  throw new ConcordatError<OptionError>({ code: 'OPTION_INVALID', option, reason }, `${option} ${reason}`);
}

/**
 * Refuses options that are not in `known`. A misspelt option would otherwise silently get its default. An
 * option that is marked `internal` is accepted, but never suggested.
 */
export function expectKnownOptions<O extends object>(
  options: O,
  known: Readonly<Record<keyof O, true | 'internal'>>,
): void {
  if (!isObject(options) || Array.isArray(options)) throwOptionError('options', 'is not an object');
  const names = Object.keys(known).filter((name) => known[name as keyof O] === true);
  for (const name of Object.keys(options)) {
    if (!Object.hasOwn(known, name)) {
      throwOptionError(
        name,
        `is not an option${didYouMean(name, names) || `; the options are ${names.join(', ')}`}`,
      );
    }
  }
}

/**
 * Returns `schema` if it is one. A definition looks much like a schema, so it is easily passed in its place.
 */
export function expectSchema<S extends Schema>(schema: S): S {
  if (!Array.isArray(schema?.keyIndexes)) {
    throwOptionError('schema', 'is not a schema; defineSchema or parseSchema creates one');
  }
  return schema;
}

/** Returns the option `signal` if it is undefined or an `AbortSignal`. */
export function signalOption(signal: AbortSignal | undefined): AbortSignal | undefined {
  if (signal !== undefined && typeof signal?.throwIfAborted !== 'function') {
    throwOptionError('signal', 'is not an AbortSignal');
  }
  return signal;
}

/**
 * Returns `value` if it is a whole number from `min` to `max`, and throws an {@link OptionError} otherwise.
 */
export function integerOption(option: string, value: number, min: number, max: number): number {
  if (!Number.isSafeInteger(value) || value < min || value > max) {
    throwOptionError(option, `is ${value}, not a whole number from ${min} to ${max}`);
  }
  return value;
}

/** Returns `value` if it is one of `choices`, and throws an {@link OptionError} otherwise. */
export function choiceOption<T extends string>(option: string, value: T, choices: readonly T[]): T {
  if (!choices.includes(value)) {
    throwOptionError(option, `is ${JSON.stringify(value)}, not one of ${choices.join(', ')}`);
  }
  return value;
}

/**
 * Returns the index of the bank that an option names.
 * @throws `OPTION_INVALID` if there is no such bank
 */
export function bankIndexOf(banks: readonly { id: string }[], id: string, option: string): number {
  const index = banks.findIndex((bank) => bank.id === id);
  if (index < 0) {
    throwOptionError(option, `names "${id}", which is none of ${banks.map((bank) => bank.id).join(', ')}`);
  }
  return index;
}
