import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  ambiguityProblems,
  budgetProblems,
  exampleProblems,
  importProblems,
  publicDeclarations,
  stabilityProblems,
  tagProblems,
  tutorialProblems,
} from '../../tools/api/rules.js';
import { type Declaration, readSurfaces, type Surface, unexportedBehind } from '../../tools/api/surface.js';
import { build, ROOT } from '../cli/built.js';
import { blocksOf, markdownFiles, textOf } from './documents.js';
import { SamplePackage } from './sample-package.js';

/** Returns the code of a program, or that of all blocks of a page. */
const codeOf = (file: string): string =>
  file.endsWith('.md')
    ? blocksOf(textOf(file))
        .map(({ code }) => code)
        .join('\n')
    : textOf(file);

describe('the public API', () => {
  let surfaces: Surface[];
  beforeAll(() => {
    build({ types: true });
    surfaces = readSurfaces(ROOT);
  });

  const problems = (check: (surface: Surface, all: readonly Surface[]) => string[]): string[] =>
    surfaces.flatMap((surface) => check(surface, surfaces).map((problem) => `${surface.name}: ${problem}`));

  it('has at most 55 names in the root and 350 in all, 200 of them stable, and 30 types that cannot be imported', () => {
    expect(budgetProblems(surfaces)).toEqual([]);
  });

  it('gives each name one meaning', () => {
    expect(ambiguityProblems(surfaces)).toEqual([]);
  });

  it('gives every name one stability and a described category', () => {
    expect(problems(tagProblems)).toEqual([]);
  });

  it('exposes nothing experimental in a stable signature', () => {
    expect(problems(stabilityProblems)).toEqual([]);
  });

  it('has every name that a document or an example imports', () => {
    const examples = readdirSync(join(ROOT, 'examples'), { recursive: true, encoding: 'utf8' })
      .filter((name) => /\.m[jt]s$/.test(name))
      .map((name) => join('examples', name));
    const found = [...markdownFiles(), ...examples].flatMap((file) =>
      importProblems(codeOf(file), surfaces).map((problem) => `${file}: ${problem}`),
    );
    expect(found).toEqual([]);
  });

  it('hides no member of the reports that the command line prints as JSON', () => {
    const files = [...publicDeclarations(surfaces)]
      .map(({ file }) => file)
      .filter((file) => file.startsWith('src/report/'));
    expect(files).toContain('src/report/model/report.ts');
    expect([...new Set(files)].filter((file) => textOf(file).includes('@internal'))).toEqual([]);
  });

  it('has only stable names in the code of the README, of the tutorials and of their examples', () => {
    const pages = markdownFiles().filter((file) => /^(README|docs.tutorials)/.test(file));
    const examples = pages
      .filter((file) => file !== 'README.md')
      .flatMap((file) => textOf(file).match(/examples\/[\w/-]+\.m[jt]s/g) ?? []);
    expect(examples).toContain('examples/embedded/setup.mjs');
    const found = [...pages, ...examples, 'examples/lifecycle/main.mts'].flatMap((file) =>
      tutorialProblems(codeOf(file), surfaces).map((problem) => `${file}: ${problem}`),
    );
    expect(found).toEqual([]);
  });

  it('has a runnable example on every function and class of the root, on every stable function of verify, crypto and sim, and on the main names of each subpath', () => {
    expect(problems(exampleProblems)).toEqual([]);
  });
});

const ROOT_ENTRY = `
/**
 * @module sample
 * @categoryDescription Shapes
 * Things with corners.
 */
import type { Hidden, Trial } from './other.js';
export type { Trial } from './other.js';
/** @stable @category Shapes */
export interface Leaky { readonly inner: Hidden }
/** @stable @category Shapes */
export interface Honest {
  /** @experimental */
  readonly inner: Hidden;
}
/** @category Shapes */
export type Untagged = string;
/** @stable @experimental @category Shapes */
export type Both = string;
/** @stable */
export type Uncategorised = string;
/** @stable @category Colours */
export type Undescribed = string;
/**
 * @example
 * \`\`\`ts
 * import { shown } from 'sample';
 * console.log(shown()); // 1
 * \`\`\`
 * @stable @category Shapes
 */
export declare function shown(): number;
/**
 * @example
 * \`\`\`ts
 * import { silent } from 'sample';
 * silent();
 * \`\`\`
 * @stable @category Shapes
 */
export declare const silent: () => number;
`;

const OTHER = `
/** @experimental @category Shapes */
export interface Trial { readonly size: number }
type Deeper = readonly Trial[];
export interface Hidden { readonly trials: Deeper }
`;

const SUBPATH_ENTRY = `
/** @packageDocumentation */
export type { Trial } from './other.js';
/** @stable @category Shapes */
export * as tools from './tools.js';
`;

const FUNCTIONS = `
/** @stable */
export declare function plain(): void;
/** @stable */
export declare const arrow: () => void;
/** @stable */
export declare const alias: typeof plain;
/** @experimental */
export declare function trial(): void;
/** @stable */
export declare const LIMIT: number;
`;

const UNIONS = `
/** @experimental */
export type ExperimentalShape = 'star';
/** @experimental */
export type Trial = 'moon';
/** @stable */
export type Marked = 'square' | ExperimentalShape;
/** @stable */
export type Unmarked = 'square' | Trial;
/** @stable */
export type List = ExperimentalShape[];
`;

describe('the rules for the public API', () => {
  const sample = new SamplePackage(['index', 'extra']);
  let surfaces: Surface[];
  beforeAll(() => {
    sample.declare('index', ROOT_ENTRY);
    sample.declare('other', OTHER);
    sample.declare('extra', SUBPATH_ENTRY);
    sample.declare('tools', 'export declare const LIMIT: number;');
    surfaces = readSurfaces(sample.root);
  });
  afterAll(() => sample.remove());

  it('count types and members of namespaces, and a re-exported declaration once', () => {
    expect([...surfaces[1]!.exports.keys()]).toEqual(['Trial', 'tools', 'tools.LIMIT']);
    expect(publicDeclarations(surfaces).size).toBe(11);
  });

  it('find the unexported types behind public signatures', () => {
    expect(unexportedBehind(publicDeclarations(surfaces)).map(({ name }) => name)).toEqual([
      'Hidden',
      'Deeper',
    ]);
  });

  it('find missing and contradictory tags', () => {
    expect(surfaces.flatMap((surface) => tagProblems(surface, surfaces)).sort()).toEqual([
      'Both needs exactly one of @stable and @experimental',
      'Uncategorised needs a @category',
      'Undescribed is in the category "Colours", which needs a @categoryDescription',
      'Untagged needs exactly one of @stable and @experimental',
      'the first comment needs @module sample/extra',
      'tools is in the category "Shapes", which needs a @categoryDescription',
      'tools.LIMIT needs exactly one of @stable and @experimental',
    ]);
  });

  it('find an experimental type behind unexported ones, unless the member is marked', () => {
    expect(stabilityProblems(surfaces[0]!)).toEqual([
      'Leaky is stable but exposes an experimental name: Leaky > Hidden > Deeper > Trial',
    ]);
  });

  it('accept an experimental case of a stable union only if its name says so', ({ onTestFinished }) => {
    const other = new SamplePackage(['index']);
    onTestFinished(() => other.remove());
    other.declare('index', UNIONS);
    expect(stabilityProblems(readSurfaces(other.root)[0]!)).toEqual([
      'Unmarked is stable but exposes an experimental name: Unmarked > Trial',
      'List is stable but exposes an experimental name: List > ExperimentalShape',
    ]);
  });

  it('find the imported names that their entry point does not export', () => {
    const code = `
      import { shown as seen, type Hidden } from 'sample';
      import { tools, shown } from 'sample/extra';
      import { Trial } from 'sample/other';
      import { join } from 'node:path';`;
    expect(importProblems(code, surfaces)).toEqual([
      'Hidden is not public',
      'shown is not public',
      'Trial is not public',
    ]);
  });

  it('find the experimental names and members that a tutorial uses', () => {
    expect(tutorialProblems("import { shown, type Honest } from 'sample';", surfaces)).toEqual([]);
    expect(tutorialProblems("import { shown, type Trial } from 'sample'; honest.inner;", surfaces)).toEqual([
      'Trial is experimental',
      'Honest.inner is experimental',
    ]);
  });

  it('do not accept an example that promises no output', () => {
    expect(exampleProblems(surfaces[0]!)).toEqual([expect.stringMatching(/^silent needs an @example/)]);
  });

  it('require an example on each stable function of verify, crypto and sim, also on a constant in a namespace', ({
    onTestFinished,
  }) => {
    const other = new SamplePackage(['index']);
    onTestFinished(() => other.remove());
    other.declare('index', "export * as tools from './tools.js';");
    other.declare('tools', FUNCTIONS);
    const surface = readSurfaces(other.root)[0]!;
    const lackingIn = (name: string): string[] =>
      exampleProblems({ ...surface, name }).flatMap(
        (problem) => /^tools\.(\w+) needs/.exec(problem)?.[1] ?? [],
      );
    for (const name of ['concordat/verify', 'concordat/crypto', 'concordat/sim'])
      expect(lackingIn(name), name).toEqual(['plain', 'arrow', 'alias']);
    expect(lackingIn('concordat/node')).toEqual([]);
  });

  it('allow exactly 30 types that cannot be imported', () => {
    const leaky = surfaces[0]!.exports.get('Leaky')!;
    const hidden = [...leaky.mentions][0]!;
    const hiding = (length: number): Surface => {
      const mentions = new Set(
        Array.from({ length }, () => ({ ...hidden, mentions: new Set<Declaration>() })),
      );
      return { name: 'sample', docstring: '', exports: new Map([['Leaky', { ...leaky, mentions }]]) };
    };
    expect(budgetProblems([hiding(30)])).toEqual([]);
    expect(budgetProblems([hiding(31)])).toEqual([
      'public signatures use 31 types that cannot be imported, more than 30',
    ]);
  });

  it('find a name with two meanings, even if one is not exported, and accept a re-export', () => {
    expect(ambiguityProblems(surfaces)).toEqual([]);
    const namesake = { ...surfaces[0]!.exports.get('Trial')!, name: 'Hidden', file: 'src/third.ts' };
    const third = { name: 'sample/third', docstring: '', exports: new Map([['Hidden', namesake]]) };
    expect(ambiguityProblems([...surfaces, third])).toEqual([
      'Hidden has several meanings: in src/third.ts and src/other.ts',
    ]);
  });

  it('allow exactly the budgets', () => {
    const trial = surfaces[0]!.exports.get('Trial')!;
    const shown = surfaces[0]!.exports.get('shown')!;
    const sized = (name: string, length: number, model = shown): Surface => ({
      name,
      docstring: '',
      exports: new Map(Array.from({ length }, (_, i) => [`name${i}`, { ...model }])),
    });
    expect(budgetProblems([sized('sample', 55), sized('sample/extra', 295, trial)])).toEqual([]);
    expect(budgetProblems([sized('sample', 56), sized('sample/extra', 295, trial)])).toEqual([
      'the root has 56 names, more than 55',
      'the package has 351 names, more than 350',
    ]);
    expect(budgetProblems([sized('sample', 1), sized('sample/extra', 199)])).toEqual([]);
    expect(budgetProblems([sized('sample', 2), sized('sample/extra', 199)])).toEqual([
      '201 names are stable, more than 200',
    ]);
  });
});
