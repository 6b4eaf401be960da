import { beforeAll, describe, expect, it } from 'vitest';
import { budgetProblems, exampleProblems, stabilityProblems, tagProblems } from '../../tools/api/rules.js';
import { readSurfaces, type Surface } from '../../tools/api/surface.js';
import { build, ROOT } from '../cli/built.js';

describe('the public API', () => {
  let surfaces: Surface[];
  beforeAll(() => {
    build();
    surfaces = readSurfaces(ROOT);
  });

  const problems = (check: (surface: Surface, all: readonly Surface[]) => string[]): string[] =>
    surfaces.flatMap((surface) => check(surface, surfaces).map((problem) => `${surface.name}: ${problem}`));

  it('has at most 30 names in the root and 400 in all', () => {
    expect(budgetProblems(surfaces)).toEqual([]);
  });

  it('gives every name one stability and a described category', () => {
    expect(problems(tagProblems)).toEqual([]);
  });

  it('exposes nothing experimental in a stable signature', () => {
    expect(problems(stabilityProblems)).toEqual([]);
  });

  it('has a runnable example on every function and class of the root, and on the main names of each subpath', () => {
    expect(problems(exampleProblems)).toEqual([]);
  });
});
