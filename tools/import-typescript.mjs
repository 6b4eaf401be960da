// Lets a script import a TypeScript file that is not part of the package, such as a campaign or the playground's markup.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { context } from 'esbuild';

/** The bundle is written under `node_modules`, where its imports of packages resolve. */
const CACHE = resolve(import.meta.dirname, '../node_modules/.cache');

/** Lets the module that inlines a report's scripts find them beside its source. */
const pageScripts = {
  name: 'page-scripts',
  setup: ({ onLoad }) =>
    onLoad({ filter: /report.html.scripts\.ts$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8').replaceAll('import.meta.url', JSON.stringify(pathToFileURL(path))),
      loader: 'ts',
    })),
};

/**
 * Returns a function that imports a module repeatedly. Each call bundles it with the project files that it imports, without
 * checking types, and imports a new copy of the result. Only the files that have changed are parsed again. The bundler
 * keeps the process alive until a call with `isLast`.
 *
 * @param entry absolute path of the module
 * @param plugins esbuild plugins; the mutation tests use one to replace source files
 */
export async function typeScriptLoader(entry, plugins = []) {
  const bundler = await context({
    entryPoints: [entry],
    write: false,
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'es2023',
    packages: 'external',
    plugins: [...plugins, pageScripts],
  });
  async function load({ isLast = false } = {}) {
    const { outputFiles } = await bundler.rebuild().finally(() => isLast && bundler.dispose());
    mkdirSync(CACHE, { recursive: true });
    const folder = mkdtempSync(join(CACHE, 'concordat-'));
    try {
      const file = join(folder, 'bundle.mjs');
      writeFileSync(file, outputFiles[0].contents);
      return await import(pathToFileURL(file).href);
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  }
  return load;
}

/** Imports a module once. The parameters are those of {@link typeScriptLoader}. */
export async function importTypeScript(entry, plugins = []) {
  const load = await typeScriptLoader(entry, plugins);
  return load({ isLast: true });
}
