// `npm run check -- [PATH…]`: the check for a small change. It runs lint and types, and then the golden traces, the encodings,
// the generated pages and the tests under each PATH. Long tests and browser tests are left out.
//
// It exits with 2 if a PATH has no such tests, because vitest would pass over that PATH in silence.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';

const ROOT = resolve(import.meta.dirname, '..');

/** The tests that show whether a change has altered the protocol's behaviour, its bytes or a generated page. */
const ALWAYS_RUN = [
  'test/sim/simulate/golden.slow.test.ts',
  'test/formats/encodings.slow.test.ts',
  'test/tools/generated-pages.slow.test.ts',
];

const testFiles = readdirSync(join(ROOT, 'test'), { recursive: true })
  .filter((name) => name.endsWith('.test.ts') && !name.endsWith('.browser.test.ts'))
  .map((name) => join('test', name));

/** Returns a path from the project's root, and ends the process unless a test file's path begins with it. */
function expectTests(path, folder) {
  const fromRoot = relative(ROOT, resolve(folder, path));
  if (testFiles.some((file) => file.startsWith(fromRoot))) return join('.', fromRoot);

  console.error(`check: ${path} has no fast or slow tests.`);
  console.error('Name a file or folder under test/, whose folders mirror those of src/.');
  process.exit(2);
}

/** Runs a program in the project's root, and returns whether it succeeded. */
async function succeeds(program, args, options = {}) {
  const [status] = await once(spawn(program, args, { cwd: ROOT, stdio: 'inherit', ...options }), 'close');
  return status === 0;
}

// A shell finds npm on every platform.
const runScript = (name) => succeeds(`npm run --silent ${name}`, [], { shell: true });

const paths = [
  ...ALWAYS_RUN.map((path) => expectTests(path, ROOT)),
  // npm changes to the project's root, and keeps the folder in which the command was typed in INIT_CWD.
  ...process.argv.slice(2).map((path) => expectTests(path, process.env.INIT_CWD ?? '.')),
];

// These steps run side by side. The tests wait for them, because some have time limits.
const steps = ['lint', 'typecheck', 'build'];
const outcomes = await Promise.all(steps.map(runScript));
const failed = steps.filter((_, i) => !outcomes[i]);
if (failed.length > 0) {
  console.error(`check: ${failed.join(' and ')} failed, so no tests were run.`);
  process.exit(1);
}

const vitest = ['node_modules/vitest/vitest.mjs', 'run', '--project=!browser', '--tags-filter=not long'];
process.exitCode = (await succeeds(process.execPath, [...vitest, ...paths])) ? 0 : 1;
