// Finds the packages in a bundle, and the licences that must be shipped with it.
import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

const ROOT = resolve(import.meta.dirname, '..');

/** Returns the folders of the packages in the only output of an esbuild run. */
export function bundledPackages(metafile) {
  const packages = Object.keys(Object.values(metafile.outputs)[0].inputs)
    .flatMap((input) => /^[^(]*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(input) ?? [])
    .map((folder) => resolve(ROOT, folder));
  return [...new Set(packages)];
}

/** Returns the name, the version and the licence of the package in a folder. */
export function licenceOf(folder) {
  const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const file = readdirSync(folder).find((each) => /^licen[cs]e/i.test(each));
  return `${name} ${version}\n\n${file ? readFileSync(join(folder, file), 'utf8') : license}`.replaceAll(
    '\r',
    '',
  );
}
