// Settings that select files by their paths raise no error when a move leaves them behind: the rule just stops applying.
// tools/check-layers.mjs checks its own lists, and the tests of mutations check the files of those.
import { existsSync, readdirSync, statSync } from 'node:fs';
import { join, posix, sep } from 'node:path';
import { expect, it } from 'vitest';
import knip from '../../knip.config.js';
import { SUBJECTS } from '../../tools/stryker/subjects.mjs';
import vitest from '../../vitest.config.js';
import { ROOT } from '../cli/built.js';
import { CACHED_MODULES } from '../runner/cached-crypto.js';
import { LONGEST } from '../runner/sequencer.js';
import { textOf } from './documents.js';

/** Returns one pattern for each alternative in braces. Alternative extensions stay together. */
function alternativesOf(pattern: string): string[] {
  const braces = /(?<!\.)\{(.*?)\}/.exec(pattern);
  if (!braces) return [pattern];
  return braces[1]!.split(',').flatMap((choice) => alternativesOf(pattern.replace(braces[0], choice)));
}

/** Returns whether a path exists, or a glob matches a path. */
function selectsAnything(pattern: string): boolean {
  const wildcard = pattern.search(/[*{]/);
  if (wildcard < 0) return existsSync(join(ROOT, pattern));
  const folder = pattern.slice(0, pattern.lastIndexOf('/', wildcard));
  if (!statSync(join(ROOT, folder), { throwIfNoEntry: false })) return false;
  return readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' }).some((name) =>
    posix.matchesGlob(`${folder}/${name.replaceAll(sep, '/')}`, pattern),
  );
}

const unmatched = (patterns: readonly string[]): string[] =>
  patterns.flatMap(alternativesOf).filter((pattern) => !selectsAnything(pattern));

const settingsIn = (file: string) => JSON.parse(textOf(file));
const { include = [], thresholds = {} } = vitest.test!.coverage!;

it.each<[string, readonly string[]]>([
  [
    'the linter’s overrides',
    settingsIn('biome.json').overrides.flatMap(({ includes }: { includes: string[] }) => includes),
  ],
  ['knip', [...knip.entry, ...knip.project]],
  ['TypeDoc’s entry points', settingsIn('typedoc.json').entryPoints],
  ['the build of the benchmarks', settingsIn('tsconfig.bench.json').include],
  ['the coverage report', include],
  ['the thresholds of coverage', Object.keys(thresholds)],
  ['Stryker’s subjects', Object.values(SUBJECTS).flatMap(({ sources, tests }) => [...sources, ...tests])],
  ['the cache of cryptography', CACHED_MODULES.map((name) => `src/crypto/${name}.ts`)],
  ['the tests that start first', LONGEST],
  ['the files whose line ends Git keeps', textOf('.gitattributes').match(/^\S+(?= -text$)/gm) ?? []],
])('every path of %s selects a file', (_, patterns) => {
  expect(patterns).not.toEqual([]);
  expect(unmatched(patterns)).toEqual([]);
});

it('notices a missing folder, a glob without a match, and one missing alternative', () => {
  expect(unmatched(['src/moved/**', 'src/host/*.rs', 'src/{index,moved}.ts', 'src/host/*.{rs,ts}'])).toEqual([
    'src/moved/**',
    'src/host/*.rs',
    'src/moved.ts',
  ]);
});
