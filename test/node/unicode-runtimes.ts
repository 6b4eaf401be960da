/** Two versions of Node.js whose Unicode tables differ, and a name that they normalise differently. */

import { execFileSync } from 'node:child_process';
import { expect } from 'vitest';

export const OLDER = process.env.OLDER_UNICODE_NODE!;
export const NEWER = process.env.NEWER_UNICODE_NODE ?? process.execPath;
export const RUNTIMES: Record<string, string> = { north: NEWER, south: NEWER, east: OLDER, west: OLDER };
/** Unicode 17 assigns the first mark, and orders it after the second. */
export const NAME = 'Zo\u1acf\u0316';
const REORDERED = 'Zo\u0316\u1acf';
export const SCHEMA = {
  name: 'names',
  version: 1,
  absence: 'abstain',
  key: ['account'],
  fields: { account: { type: 'string' }, name: { type: 'string' } },
};

/** Checks that only the newer runtime reorders the marks of the name. */
export function expectDifferentTables(): void {
  const normaliseOn = (runtime: string) =>
    String(execFileSync(runtime, ['-p', `'${NAME}'.normalize('NFC')`])).trim();
  expect(normaliseOn(OLDER), 'OLDER_UNICODE_NODE must lack Unicode 17').toBe(NAME);
  expect(normaliseOn(NEWER), 'NEWER_UNICODE_NODE must have Unicode 17').toBe(REORDERED);
}
