import { expect } from 'vitest';
import { isConcordatError } from '../src/errors/error.js';

/**
 * Returns the code of the `ConcordatError` that an action throws, or `none` if it does not throw. Other
 * errors are rethrown.
 */
export const codeOf = (action: () => unknown): string => {
  try {
    action();
  } catch (error) {
    if (isConcordatError(error)) return error.code;
    throw error;
  }
  return 'none';
};

/** Returns a matcher of the `ConcordatError` with a code, for `toThrow`. */
export const coded = (code: string | RegExp) =>
  expect.objectContaining({
    name: 'ConcordatError',
    code: typeof code === 'string' ? code : expect.stringMatching(code),
  });
