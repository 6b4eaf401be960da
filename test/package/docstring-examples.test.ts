import { execFile } from 'node:child_process';
import { dirname } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { namesNeedingExamples, promisedOutput, runnableExamples } from '../../tools/api/rules.js';
import { readSurfaces } from '../../tools/api/surface.js';
import { ROOT } from '../cli/built.js';
import { transpiled } from './consumer.js';
import { docstringExamples } from './documents.js';
import { FIXTURES } from './example-fixtures.js';
import { Installed, PACKAGE } from './installed.js';

const run = promisify(execFile);

/** The examples that are whole programs. The others are fragments, which package.test.ts only type-checks. */
const programs = docstringExamples()
  .filter(({ code }) => /^import /m.test(code))
  .map((snippet, index) => ({ ...snippet, index, file: snippet.place.split(':')[0]! }));

let project: Installed;
beforeAll(() => {
  project = new Installed();
  project.link(Object.keys(PACKAGE.peerDependencies).map((name) => `node_modules/${name}`));
});
afterAll(() => project.remove());

describe('the examples in docstrings', () => {
  it('include every example that the public API requires', () => {
    const isRun = (example: string): boolean => programs.some(({ code }) => code === example);
    const notRun = readSurfaces(ROOT).flatMap((surface) =>
      namesNeedingExamples(surface)
        .filter((name) => {
          const declaration = surface.exports.get(name);
          return !declaration || !runnableExamples(declaration).some(isRun);
        })
        .map((name) => `${surface.name}: ${name}`),
    );
    expect(notRun).toEqual([]);
  });

  it('have no fixture that none of them uses', () => {
    expect(programs.map(({ file }) => file)).toEqual(expect.arrayContaining(Object.keys(FIXTURES)));
  });

  it.for(programs)(
    'print what their comments say, and exit: $place',
    async ({ code, file, index }, { skip }) => {
      const promised = promisedOutput(code);
      expect(promised, 'an example needs a line such as `console.log(1 + 1); // 2`').not.toEqual([]);
      const fixture = FIXTURES[file];
      if (fixture?.lacks) skip(`needs ${fixture.lacks}`);
      const path = project.write(`example-${index}/example.mjs`, transpiled(code));
      const surroundings = await fixture?.start(dirname(path));
      try {
        const env = { ...process.env, FORCE_COLOR: '0', ...surroundings?.env };
        // The limit kills an example that hangs, before the test's own limit abandons it.
        const { stdout } = await run(process.execPath, [path], { cwd: dirname(path), env, timeout: 100_000 });
        expect(stdout).toBe(`${promised.join('\n')}\n`);
      } finally {
        await surroundings?.stop?.();
      }
    },
  );
});
