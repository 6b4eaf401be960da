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
const TIMEOUT_MS = 240_000;

/** The examples that are whole programs. The others are fragments, which package.slow.test.ts only type-checks. */
const programs = docstringExamples()
  .filter(({ code }) => /^import /m.test(code))
  .map((snippet, index) => ({ ...snippet, index, file: snippet.place.split(':')[0]! }));

let project: Installed;
beforeAll(() => {
  project = new Installed();
  project.link(Object.keys(PACKAGE.peerDependencies).map((name) => `node_modules/${name}`));
});
afterAll(() => project.remove());

type Program = (typeof programs)[number];

/** Writes an example into the directory of its source file's examples, and returns its path. */
const write = ({ code, file, index }: Program): string =>
  project.write(
    `examples-${programs.findIndex((first) => first.file === file)}/${index}.mjs`,
    transpiled(code),
  );

/**
 * Runs the examples that its arguments name, each in the directory that holds it, and prints a null character after each. The event
 * `beforeExit` shows that an example has left nothing running, so that a process of its own would have ended.
 */
const RUNNER = `
import { once } from 'node:events';
import { dirname } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';

for (const path of process.argv.splice(2)) {
  process.chdir(dirname(path));
  await import(pathToFileURL(path));
  await setImmediate();
  await once(process, 'beforeExit');
  process.stdout.write('\\0');
  // Node.js 26 would otherwise run the next example within that event, and could exit in the middle of it.
  await setImmediate();
}
`;

/**
 * Runs examples in one process, which loads the package only once, and returns the output of each.
 * @param stopAfterLines the number of printed lines after which the process gets `SIGTERM`
 */
async function outputsOf(paths: readonly string[], stopAfterLines = Infinity): Promise<string[]> {
  const args = [project.write('runner.mjs', RUNNER), ...paths];
  const env = { ...process.env, FORCE_COLOR: '0' };
  // The limit kills an example that hangs, before the test's own limit abandons it.
  const running = run(process.execPath, args, { env, timeout: TIMEOUT_MS - 20_000, killSignal: 'SIGKILL' });
  let lines = 0;
  running.child.stdout!.on('data', (text: string) => {
    lines += text.split('\n').length - 1;
    if (lines >= stopAfterLines && !running.child.killed) running.child.kill('SIGTERM');
  });
  const { stdout } = await running;
  return stdout.split('\0');
}

function expectPromisedOutput({ code, place }: Program, output: string | undefined): void {
  const promised = promisedOutput(code);
  expect(promised, 'an example needs a line such as `console.log(1 + 1); // 2`').not.toEqual([]);
  expect(output, place).toBe(`${promised.join('\n')}\n`);
}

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

  describe('that need no fixture', () => {
    const standalone = programs.filter(({ file }) => !FIXTURES[file]);
    let outputs: readonly string[];
    beforeAll(async () => {
      outputs = await outputsOf(standalone.map(write));
    }, TIMEOUT_MS);

    it.for(standalone)('print what their comments say, and exit: $place', (program) => {
      expectPromisedOutput(program, outputs[standalone.indexOf(program)]);
    });
  });

  it.for(Object.entries(FIXTURES))(
    'print what their comments say, and exit: %s',
    { timeout: TIMEOUT_MS },
    async ([file, fixture]) => {
      const examples = programs.filter((program) => program.file === file);
      const paths = examples.map(write);
      const surroundings = await fixture.start(dirname(paths[0]!));
      try {
        const promised = examples.flatMap(({ code }) => promisedOutput(code));
        const outputs = await outputsOf(paths, fixture.isService ? promised.length : undefined);
        for (const [i, example] of examples.entries()) expectPromisedOutput(example, outputs[i]);
      } finally {
        await surroundings.stop?.();
      }
    },
  );
});
