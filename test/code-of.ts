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
