// Bundles the built command line for the tests that start it dozens of times. Such a process would spend most of its time on
// loading 800 modules, and on the arithmetic that cached-crypto.ts caches. test/cli/main.test.ts, the tests of the guides in
// test/package and tools/harness run dist/ as it is shipped.
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, renameSync } from 'node:fs';
import { join, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import * as esbuild from 'esbuild';
import { build, ROOT } from '../cli/built.js';
import { PACKAGE } from '../package/installed.js';
import { withCachedCrypto } from './cached-crypto.js';
import { V8_FLAGS } from './v8-flags.js';

const DIST = join(ROOT, 'dist', sep);
const FOLDER = join(process.env.CONCORDAT_TEST_RUN!, 'cli');

/** The programs of dist/ that are bundled, by their names in the bundle. */
const PROGRAMS = {
  main: 'cli/main.js',
  command: 'cli/worker.js',
  oprf: 'node/oprf/worker.js',
  partition: 'node/temporal/job-process.js',
};

/** Returns a module of dist/ that still finds the files beside it, and starts the bundled programs. */
function relocated(path: string): string {
  let code = readFileSync(path, 'utf8').replaceAll('import.meta.url', JSON.stringify(pathToFileURL(path)));
  for (const [name, program] of Object.entries(PROGRAMS))
    code = code.replaceAll(`builtProgram("${program}")`, `new URL('./${name}.mjs', import.meta.url)`);
  if (path === join(DIST, PROGRAMS.main)) {
    const tune = `process.getBuiltinModule('node:v8').setFlagsFromString('${V8_FLAGS.join(' ')}');`;
    code = code.replace(/^#!.*/, tune);
  }
  return withCachedCrypto(code, path) ?? code;
}

async function bundle(): Promise<void> {
  build();
  const outdir = mkdtempSync(`${FOLDER}-`);
  const load = ({ path }: esbuild.OnLoadArgs) =>
    path.startsWith(DIST) ? { contents: relocated(path) } : null;
  await esbuild.build({
    entryPoints: Object.entries(PROGRAMS).map(([out, program]) => ({ out, in: join(DIST, program) })),
    outdir,
    outExtension: { '.js': '.mjs' },
    bundle: true,
    splitting: true,
    platform: 'node',
    format: 'esm',
    mainFields: ['module', 'main'],
    external: Object.keys(PACKAGE.peerDependencies),
    // CommonJS packages load the modules of Node.js with `require`.
    banner: { js: 'const require = (name) => process.getBuiltinModule(name);' },
    plugins: [{ name: 'relocate', setup: ({ onLoad }) => onLoad({ filter: /dist/ }, load) }],
    logLevel: 'error',
  });
  try {
    renameSync(outdir, FOLDER);
  } catch (error) {
    // Another test file may have finished the same bundle first.
    if (!existsSync(FOLDER)) throw error;
  }
}

if (!existsSync(FOLDER)) await bundle();

/** The path of the bundled command line. */
export const BUNDLED_CLI = join(FOLDER, 'main.mjs');

/** Runs the bundled command line in `cwd`, for commands that must run at the same time. Rejects if the command fails. */
export const concurrently = (cwd: string, ...args: readonly string[]) =>
  promisify(execFile)(process.execPath, [BUNDLED_CLI, ...args], { cwd });
