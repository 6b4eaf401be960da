import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { build } from 'esbuild';
import { bundledPackages } from './licences.mjs';

const ROOT = resolve(import.meta.dirname, '..');

/** Bundles an entry point for browsers. Returns its code, and the folders of the packages in it. */
export async function bundle(entry) {
  const { outputFiles, metafile } = await build({
    absWorkingDir: ROOT,
    entryPoints: [entry],
    bundle: true,
    minify: true,
    platform: 'browser',
    format: 'iife',
    target: 'es2023',
    metafile: true,
    write: false,
    logLevel: 'error',
  });
  const [{ text }] = outputFiles;
  assert(!/<\/?script|<\/style/i.test(text), `${entry} cannot be inlined in a page`);
  return { text, packages: bundledPackages(metafile) };
}
