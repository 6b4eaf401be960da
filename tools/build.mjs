// `npm run build`: compiles src/ into dist/ with esbuild, deletes output whose source is gone, and bundles the playground
// and the reports' scripts. It does not check types. `npm ci`, `npm pack` and an install from a git URL run it as
// the script `prepare`.
//
// It then emits the declaration files with the native TypeScript compiler. The option --no-types leaves them out, for
// the scripts that only run the JavaScript.
//
// A step whose inputs and output have not changed since its last run writes nothing. Scripts that begin with a build
// can therefore run side by side.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, posix, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { build } from 'esbuild';
import { bundle } from './bundle.mjs';
import { licenceOf } from './licences.mjs';

const ROOT = resolve(import.meta.dirname, '..');

/** Entries of dist/ that have no source in src/: the bundles, and the lock of tests that build. */
const WITHOUT_SOURCE = new Set([
  'playground',
  'report/html/chart-library.js',
  'report/html/tables-bundle.js',
  '.building',
]);

/** The files outside src/ and tools/ on which the output depends. The lock file stands for the installed packages. */
const SETTINGS = ['LICENSE', 'package.json', 'package-lock.json', 'tsconfig.json', 'tsconfig.build.json'];

/** Returns the files under a folder, sorted, as paths from the project's root. */
function filesIn(folder) {
  if (!existsSync(join(ROOT, folder))) return [];
  return readdirSync(join(ROOT, folder), { withFileTypes: true })
    .filter(({ name }) => name !== 'node_modules')
    .flatMap((entry) => {
      const name = posix.join(folder, entry.name);
      return entry.isDirectory() ? filesIn(name) : [name];
    })
    .sort();
}

/** Returns a digest of the names and contents of these files. */
function digestOf(files) {
  const hash = createHash('sha256');
  for (const name of files) {
    const content = readFileSync(join(ROOT, name));
    hash.update(`${name}\0${content.length}\0`).update(content);
  }
  return hash.digest('hex');
}

/**
 * Runs a step unless its inputs and its output are as they were after its last success.
 *
 * @param isOutput says whether the step writes a given file of dist/
 */
async function runIfStale(name, inputs, isOutput, step) {
  const stamp = join(ROOT, `node_modules/.cache/last-build-${name}`);
  // The inputs are read before the step, so that a file that is edited meanwhile causes another build.
  const inputDigest = digestOf(inputs);
  const digests = () => `${inputDigest} ${digestOf(filesIn('dist').filter(isOutput))}\n`;
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === digests()) return;
  await step();
  mkdirSync(dirname(stamp), { recursive: true });
  writeFileSync(stamp, digests());
}

function hasSource(output) {
  const stem = /^(.+)\.(?:d\.ts|js)$/.exec(output)?.[1];
  return stem !== undefined && ['ts', 'js'].some((type) => existsSync(join(ROOT, 'src', `${stem}.${type}`)));
}

/** Deletes stale files and empty folders under this folder of dist/, which `npm pack` would otherwise ship. */
function removeStaleOutput(folder) {
  for (const entry of readdirSync(join(ROOT, 'dist', folder), { withFileTypes: true })) {
    const name = posix.join(folder, entry.name);
    if (WITHOUT_SOURCE.has(name)) continue;
    const path = join(ROOT, 'dist', name);
    if (entry.isDirectory()) {
      removeStaleOutput(name);
      if (readdirSync(path).length === 0) rmdirSync(path);
    } else if (!hasSource(name)) rmSync(path);
  }
}

/** Compiles each source to one file without comments. Nothing is minified, so stack traces stay readable. */
async function emitJavaScript() {
  await build({
    absWorkingDir: ROOT,
    entryPoints: filesIn('src'),
    outbase: 'src',
    outdir: 'dist',
    // The scripts that report pages embed are shipped as they are written.
    loader: { '.js': 'copy' },
    target: 'es2023',
    charset: 'utf8',
    legalComments: 'inline',
    // With the project's `strict`, esbuild would begin every module with a needless "use strict".
    tsconfigRaw: { compilerOptions: { verbatimModuleSyntax: true, useDefineForClassFields: true } },
    logLevel: 'error',
  });
  removeStaleOutput('');
  await addCodePages();
  // Report pages embed these parts of Chart.js.
  const charts = await bundle('tools/chart-library.js');
  writeFileSync(
    join(ROOT, 'dist/report/html/chart-library.js'),
    `/*\n${charts.packages.map(licenceOf).join('\n')}*/\n${charts.text}`,
  );
  // They also embed the code that renders breaks, so that the page and its script show them alike.
  const tables = await bundle('src/report/html/tables.js');
  assert.deepEqual(tables.packages, [], 'the script for tables would need the licences of its packages');
  writeFileSync(join(ROOT, 'dist/report/html/tables-bundle.js'), tables.text);
  // This import is dynamic because the bundler's script imports from dist/.
  await import('./playground/build.mjs');
}

/**
 * Gives the decoder for browsers the code pages of DOS, which a `TextDecoder` lacks, and windows-1252, which
 * some releases of Node.js misread.
 */
async function addCodePages() {
  const { getEncodings } = await import('iconv-lite');
  const { encodingNamed } = await import('../dist/sources/encodings/encodings.js');
  const { decodeStrictly } = await import('../dist/sources/encodings/decoder.js');
  const pageOf = (encoding) => {
    const codeOf = (_, byte) => (decodeStrictly(encoding, Uint8Array.of(byte)) ?? '\ufffd').charCodeAt(0);
    return Array.from({ length: 256 }, codeOf).map((code, byte, codes) => code - (codes[byte - 1] ?? 0));
  };
  const numbered = getEncodings().filter((name) => /^(cp[478]\d\d|windows1252)$/.test(name));
  const encodings = [...numbered, 'iso-8859-1'].map(encodingNamed);
  const pages = encodings.map((encoding) => [encoding, pageOf(encoding)]);
  const file = join(ROOT, 'dist/sources/encodings/browser-decoder.js');
  writeFileSync(file, `const CODE_PAGES = new Map(${JSON.stringify(pages)});\n${readFileSync(file, 'utf8')}`);
}

function emitDeclarations() {
  const tsc = join(ROOT, 'node_modules/typescript-native/bin/tsc');
  const { status } = spawnSync(process.execPath, [tsc, '-p', 'tsconfig.build.json', '--singleThreaded'], {
    cwd: ROOT,
    stdio: 'inherit',
  });
  if (status !== 0) process.exit(status ?? 1);
  removeUnreachableDeclarations();
}

/** Deletes every declaration file that no entry point imports, directly or indirectly. */
function removeUnreachableDeclarations() {
  const { exports } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  const reachable = new Set(
    Object.values(exports).flatMap(({ types }) => (types ? [posix.normalize(types)] : [])),
  );
  // The loop also visits the files that it adds.
  for (const file of reachable) {
    const code = readFileSync(join(ROOT, file), 'utf8').replaceAll(/\/\*\*.*?\*\//gs, '');
    for (const [, stem] of code.matchAll(/(?:from |import[ (])['"](\.[^'"]+)\.js['"]/g))
      reachable.add(posix.join(posix.dirname(file), `${stem}.d.ts`));
  }
  const unreachable = filesIn('dist').filter((name) => isDeclarationOutput(name) && !reachable.has(name));
  for (const name of unreachable) rmSync(join(ROOT, name));
}

const isDeclarationOutput = (name) => name.endsWith('.d.ts');

const { values: options } = parseArgs({ options: { 'no-types': { type: 'boolean' } } });
const inputs = [...SETTINGS, ...filesIn('src')];
await runIfStale(
  'javascript',
  [...inputs, ...filesIn('tools')],
  (name) => !isDeclarationOutput(name),
  emitJavaScript,
);
if (!options['no-types']) await runIfStale('declarations', inputs, isDeclarationOutput, emitDeclarations);
