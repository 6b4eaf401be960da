// Lets a script import a TypeScript file that is not part of the package, such as a campaign or the playground's markup.
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';

/** The bundle is written under `node_modules`, where its imports of packages resolve. */
const CACHE = resolve(import.meta.dirname, '../node_modules/.cache');

/**
 * Bundles `entry` with the project files that it imports, without checking types, and imports the result.
 *
 * @param entry absolute path of the module
 * @param plugins esbuild plugins; the mutation tests use one to replace source files
 */
export async function importTypeScript(entry, plugins = []) {
  mkdirSync(CACHE, { recursive: true });
  const folder = mkdtempSync(join(CACHE, 'concordat-'));
  const outfile = join(folder, 'bundle.mjs');
  try {
    await build({
      entryPoints: [entry],
      outfile,
      bundle: true,
      format: 'esm',
      platform: 'node',
      target: 'es2023',
      packages: 'external',
      plugins,
    });
    return await import(pathToFileURL(outfile).href);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
