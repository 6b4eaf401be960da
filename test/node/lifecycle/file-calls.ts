/** Lets a test act between the file operations of the code under test. A file that uses this must run alone. */

import { onTestFinished } from 'vitest';

/** Calls `before` ahead of each call of a function, until the test ends. */
export function wrap(
  owner: object,
  name: string,
  before: (name: string, ...args: unknown[]) => unknown,
): void {
  const functions = owner as Record<string, (...args: unknown[]) => unknown>;
  const real = functions[name]!;
  functions[name] = (...args) => {
    before(name, ...args);
    return real(...args);
  };
  onTestFinished(() => {
    functions[name] = real;
  });
}
