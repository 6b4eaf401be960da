import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { ROOT } from '../cli/built.js';
import { mutations } from '../mutation/mutations.mjs';
import { textOf } from '../package/documents.js';
import { BOUNDS } from './bounds.js';
import { CONSTRUCTIONS } from './constructions.js';
import { CHECKS, REDUNDANT_CHECKS } from './guarantees.js';
import { checksPage } from './page.js';
import type { NamesByFile } from './types.js';

const checks = Object.values(CHECKS).flat();

/** Returns the names that their files do not contain. It throws if a file does not exist. */
function missing(lists: readonly NamesByFile[], contains: (text: string, name: string) => boolean): string[] {
  return lists.flatMap((list) =>
    Object.entries(list).flatMap(([file, names]) => {
      const text = textOf(file);
      return names.filter((name) => !contains(text, name)).map((name) => `${file}: ${name}`);
    }),
  );
}

/** Returns whether every part of a dotted name occurs in a source text, outside its comments. */
function hasName(source: string, name: string): boolean {
  const words = new Set(source.replaceAll(/^\s*(\/\/|\*|\/\*).*$/gm, '').match(/#?\w+/g));
  return name.split('.').every((part) => words.has(part));
}

/** Returns whether a title occurs in a test file, where it may be escaped or split over several strings. */
function hasTitle(source: string, title: string): boolean {
  return source
    .replaceAll("\\'", "'")
    .replaceAll(/'\s*\+\s*'/g, '')
    .includes(title);
}

describe('the list of security checks', () => {
  it('names only code that exists', () => {
    const lists = [...checks, ...REDUNDANT_CHECKS, ...BOUNDS].map(({ code }) => code);
    expect(missing(lists, hasName)).toEqual([]);
  });

  it('names only tests that exist', () => {
    const lists = [...checks, ...REDUNDANT_CHECKS].map(({ tests }) => tests);
    expect(missing(lists, hasTitle)).toEqual([]);
  });

  it('names only mutations that exist', () => {
    const known = new Set(mutations.map(({ name }) => name));
    expect(checks.flatMap((check) => check.mutations).filter((name) => !known.has(name))).toEqual([]);
  });

  it('gives every check its code, and a test or a mutation', () => {
    const isComplete = ({ code, tests, mutations: names }: (typeof checks)[number]): boolean =>
      Object.keys(code).length > 0 && Object.keys(tests).length + names.length > 0;
    expect(checks.filter((check) => !isComplete(check)).map(({ rule }) => rule)).toEqual([]);
  });

  it("names only files that exist for the project's own constructions", () => {
    const paths = CONSTRUCTIONS.flatMap(({ files, tests }) => [...files, ...tests]);
    expect(paths.filter((path) => !existsSync(join(ROOT, path)))).toEqual([]);
  });

  it('is grouped by the guarantees of the security argument', () => {
    const lines = textOf('docs/explanation/security.md').split('\n');
    expect(Object.keys(CHECKS).filter((guarantee) => !lines.includes(`## ${guarantee}`))).toEqual([]);
  });

  it('is what docs/generated/checks.md shows', () => {
    expect(textOf('docs/generated/checks.md'), 'run npm run docs:generate').toContain(checksPage());
  });
});
