import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { type BuildOptions, build, type Metafile } from 'esbuild';
import type { Installed } from './installed.js';

/** The result of bundling a program. */
export interface Bundle {
  readonly warnings: readonly string[];
  /** The paths of all files that the program imports, directly or not, even if none of their code is kept. */
  readonly inputs: readonly string[];
  /** The written files, by name. The program itself is `main.js`. */
  readonly outputs: ReadonlyMap<string, Metafile['outputs'][string]>;
}

/** Bundles a program of a user into `outdir`, like `esbuild --bundle --minify --format=esm`, whose platform is the browser. */
export async function bundle(
  project: Installed,
  program: string,
  outdir: string,
  options: Pick<BuildOptions, 'splitting' | 'platform' | 'format' | 'external'> = {},
): Promise<Bundle> {
  const { warnings, metafile } = await build({
    entryPoints: [project.write('main.js', program)],
    bundle: true,
    minify: true,
    format: 'esm',
    ...options,
    outdir,
    absWorkingDir: outdir,
    // The project's packages are links into this checkout, where a bundler would also find undeclared ones.
    preserveSymlinks: true,
    metafile: true,
    logLevel: 'silent',
  });
  return {
    warnings: warnings.map(({ text }) => text),
    inputs: Object.keys(metafile.inputs),
    outputs: new Map(Object.entries(metafile.outputs)),
  };
}

/** Returns the sum of the files' sizes in bytes, each compressed by itself with gzip. */
export const gzippedSize = (directory: string, files: Iterable<string>): number =>
  [...files].reduce((sum, file) => sum + gzipSync(readFileSync(join(directory, file))).length, 0);
