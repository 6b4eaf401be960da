import { ConcordatError } from './error.js';

/**
 * The error for an argument of the wrong type, a mistake that TypeScript would have caught. It omits the
 * value, which may be a misplaced secret.
 */
export interface ArgumentError {
  /** An argument has the wrong type, which is a bug in the calling program rather than bad data. */
  readonly code: 'ARGUMENT_WRONG_TYPE';
  /** The name of the parameter. */
  readonly argument: string;
  /** The expected type, such as `a list`. */
  readonly expected: string;
}

/** Throws the {@link ArgumentError} for a parameter. */
export function throwWrongType(argument: string, expected: string): never {
  throw new ConcordatError<ArgumentError>(
    { code: 'ARGUMENT_WRONG_TYPE', argument, expected },
    `"${argument}" is not ${expected}`,
  );
}

/** Returns whether a value is an object of any kind, including an array, and is not null or a function. */
export const isObject = (value: unknown): value is Record<PropertyKey, unknown> =>
  typeof value === 'object' && value !== null;

/** Returns whether a value is an iterable object. A string does not count. */
export const isIterable = (value: unknown): value is Iterable<unknown> =>
  isObject(value) && Symbol.iterator in value;

/**
 * Returns `value` if it is an object that has the named methods.
 * @throws {@link ArgumentError}
 */
export function expectObject<T>(value: T, argument: string, ...methods: (keyof T & string)[]): T {
  if (!isObject(value)) return throwWrongType(argument, 'an object');
  const missing = methods.find((method) => typeof value[method] !== 'function');
  return missing === undefined ? value : throwWrongType(argument, `an object with the method ${missing}`);
}

/**
 * Returns `value` if it is an array of at most `max` items. A sparse array can have 2^32 holes without using
 * memory, so pass a limit before iterating over an array whose length is otherwise unchecked.
 * @throws {@link ArgumentError}
 */
export function expectList<T extends readonly unknown[]>(value: T, argument: string, max?: number): T {
  if (!Array.isArray(value)) return throwWrongType(argument, 'a list');
  if (max !== undefined && value.length > max) return throwWrongType(argument, `a list of at most ${max}`);
  return value;
}

/**
 * Returns `value` when it is a function.
 * @throws {@link ArgumentError}
 */
export const expectFunction = <T>(value: T, argument: string): T =>
  typeof value === 'function' ? value : throwWrongType(argument, 'a function');
