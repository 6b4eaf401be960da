// `npm run build`: compiles src/ incrementally into dist/, deletes output whose source is gone, and bundles
// the playground and the chart library.
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, rmdirSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, posix, resolve } from 'node:path';

const ROOT = resolve(import.meta.dirname, '..');

/** Entries of dist/ that have no source in src/: the compiler's cache, the bundles, and the lock of tests that build. */
const WITHOUT_SOURCE = new Set([
  'build.tsbuildinfo',
  'playground',
  'report/html/chart-library.js',
  '.building',
]);

function hasSource(output) {
  const stem = /^(.+)\.(?:d\.ts|js)$/.exec(output)?.[1];
  return stem !== undefined && ['ts', 'js'].some((type) => existsSync(join(ROOT, 'src', `${stem}.${type}`)));
}

/** Deletes stale files and empty folders under this folder of dist/. The compiler leaves them, and `npm pack` would ship them. */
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

const tsc = createRequire(import.meta.url).resolve('typescript/bin/tsc');
const { status } = spawnSync(process.execPath, [tsc, '-p', 'tsconfig.build.json'], {
  cwd: ROOT,
  stdio: 'inherit',
});
if (status !== 0) process.exit(status ?? 1);
removeStaleOutput('');
// This import is dynamic because the bundler's script imports from dist/.
await import('./playground/build.mjs');
