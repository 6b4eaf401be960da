// Bundles the built command line for the tests that start it dozens of times. Such a process would spend most of its time on
// compiling 800 modules, and on the arithmetic that cached-crypto.ts caches. test/cli/main.slow.test.ts, the tests of the guides in
// test/package and tools/harness run dist/ as it is shipped.
import { execFile, execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import * as esbuild from 'esbuild';
import { vi } from 'vitest';
import * as thread from '../../src/system/thread.js';
import { build, ROOT } from '../cli/built.js';
import { PACKAGE } from '../package/installed.js';
import { withCachedCrypto } from './cached-crypto.js';

const DIST = join(ROOT, 'dist', sep);
const FOLDER = join(process.env.CONCORDAT_TEST_RUN!, 'cli');
const LOADER = join(import.meta.dirname, 'precompiled.cjs');
const LAZY_WIDTH = join(import.meta.dirname, 'lazy-string-width.cjs');

/** The programs of dist/ that are bundled, by their names in the bundle. */
const PROGRAMS = {
  main: 'cli/main.js',
  command: 'cli/worker.js',
  oprf: 'node/oprf/worker.js',
  function: 'node/reconciliation/function-process.js',
  partition: 'extensions/temporal/job-process.js',
};

type Program = keyof typeof PROGRAMS;

/** The programs in each script. Those that start often and need few modules have small scripts of their own. */
const SCRIPTS: Readonly<Record<string, readonly Program[]>> = {
  'commands.cjs': ['main', 'command', 'partition'],
  'oprf.cjs': ['oprf'],
  'function.cjs': ['function'],
};

/** A bundle's folder, and the dist/ of the build that it holds, with a final separator. */
interface Variant {
  readonly folder: string;
  readonly dist: string;
}

/** Returns the URL of the file that starts a bundled program. */
const launcherOf = (name: string, folder = FOLDER): URL => pathToFileURL(join(folder, `${name}.mjs`));

/** Moves a program's statements into the function `start`, because a script cannot await outside a function. */
function asFunction(code: string): string {
  const imports = /^import [^;]+;/gm;
  const statements = code.replace(/^#!.*/, '').replaceAll(imports, '');
  return `${code.match(imports)!.join('\n')}\nexport async function start() {${statements}}`;
}

/** Returns a module of dist/ that still finds the files beside it, and starts the bundled programs. */
function relocated(path: string, { folder, dist }: Variant): string {
  let code = readFileSync(path, 'utf8');
  code = code.replaceAll('import.meta.url', JSON.stringify(pathToFileURL(path)));
  code = code.replace('"string-width"', JSON.stringify(LAZY_WIDTH));
  for (const [name, program] of Object.entries(PROGRAMS)) {
    code = code.replaceAll(
      `builtProgram("${program}")`,
      `new URL(${JSON.stringify(launcherOf(name, folder))})`,
    );
    if (path === join(dist, program)) code = asFunction(code);
  }
  return withCachedCrypto(code, path) ?? code;
}

/** Returns one script for precompiled.cjs with these programs. A module is still evaluated only when it is imported. */
async function bundledScript(names: readonly Program[], variant: Variant): Promise<string> {
  const load = ({ path }: esbuild.OnLoadArgs) =>
    path.startsWith(variant.dist) ? { contents: relocated(path, variant) } : null;
  const choices = names.map(
    (name) => `if (program === '${name}') module.exports = require('./${PROGRAMS[name]}');`,
  );
  const { outputFiles } = await esbuild.build({
    stdin: { contents: choices.join('\n'), resolveDir: variant.dist },
    write: false,
    bundle: true,
    platform: 'node',
    format: 'cjs',
    mainFields: ['module', 'main'],
    external: Object.keys(PACKAGE.peerDependencies),
    minifyWhitespace: true,
    legalComments: 'none',
    lineLimit: 200,
    plugins: [{ name: 'relocate', setup: ({ onLoad }) => onLoad({ filter: /dist/ }, load) }],
    logLevel: 'error',
  });
  // A script that is loaded from bytecode cannot import by itself.
  return outputFiles[0]!.text.replaceAll(/\bimport\(/g, 'importModule(');
}

/** Writes a script, its bytecode and the launchers of its programs. */
async function writeScript(
  outdir: string,
  file: string,
  names: readonly Program[],
  variant: Variant,
): Promise<void> {
  writeFileSync(join(outdir, file), await bundledScript(names, variant));
  execFileSync(process.execPath, [LOADER, join(outdir, file)]);
  for (const name of names) {
    const launcher = [
      "import { createRequire } from 'node:module';",
      `const { run } = createRequire(import.meta.url)(${JSON.stringify(LOADER)});`,
      `await run(...${JSON.stringify([join(variant.folder, file), name])});`,
    ];
    writeFileSync(join(outdir, `${name}.mjs`), launcher.join('\n'));
  }
}

/** Bundles the command line into a new folder, where `main.mjs` starts it. */
export async function bundle(variant: Variant): Promise<void> {
  const { folder } = variant;
  build();
  const outdir = mkdtempSync(`${folder}-`);
  for (const [file, names] of Object.entries(SCRIPTS)) await writeScript(outdir, file, names, variant);
  try {
    renameSync(outdir, folder);
  } catch (error) {
    // Another test file may have finished the same bundle first.
    if (!existsSync(folder)) throw error;
  }
}

if (!existsSync(FOLDER)) await bundle({ folder: FOLDER, dist: DIST });

/** The path of the bundled command line. */
export const BUNDLED_CLI = join(FOLDER, 'main.mjs');

/** Makes the code in this process start the bundled programs, until the returned spy is restored. Only `.isolated` files can do so. */
export function startBundledPrograms() {
  const { builtProgram } = thread;
  return vi.spyOn(thread, 'builtProgram').mockImplementation((path) => {
    const name = Object.entries(PROGRAMS).find(([, program]) => program === path)?.[0];
    return name ? launcherOf(name) : builtProgram(path);
  });
}

/** Runs the bundled command line in `cwd`, for commands that must run at the same time. Rejects if the command fails. */
export const concurrently = (cwd: string, ...args: readonly string[]) =>
  promisify(execFile)(process.execPath, [BUNDLED_CLI, ...args], { cwd });
