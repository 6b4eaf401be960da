// Lets a script that runs the built package also use a TypeScript module of test/, such as the campaigns' scenarios.
import { join, relative, resolve, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import { importTypeScript } from './import-typescript.mjs';

const ROOT = resolve(import.meta.dirname, '..');

/** An esbuild plugin that redirects imports from src/ to dist/. */
const useBuild = {
  name: 'use-build',
  setup(build) {
    build.onResolve({ filter: /^\./ }, ({ path, resolveDir }) => {
      const [folder, ...rest] = relative(ROOT, resolve(resolveDir, path)).split(sep);
      if (folder !== 'src') return undefined;
      return { path: pathToFileURL(join(ROOT, 'dist', ...rest)).href, external: true };
    });
  },
};

/**
 * Imports a module of test/. It uses the library in dist/, so it shares its classes with the calling script.
 *
 * @param path the module's path under test/
 */
export const importTestModule = (path) => importTypeScript(join(ROOT, 'test', path), [useBuild]);
