import { readdirSync } from 'node:fs';
import { join } from 'node:path';

const FOLDER = join(import.meta.dirname, 'releases');

/** Returns a text that sorts a release after its candidates, because "release" follows "rc". */
const sortKeyOf = (version: string): string => (version.includes('-') ? version : `${version}-release`);

/** The folders that `node test/formats/main.mjs` has written, one for each release, from the oldest to the newest. */
export const RELEASES = readdirSync(FOLDER)
  .sort((a, b) => sortKeyOf(a).localeCompare(sortKeyOf(b), 'en', { numeric: true }))
  .map((version) => ({ version, folder: join(FOLDER, version) }));

/** The first release with each older protocol as its newest. */
export const OLDER_PROTOCOLS = ['1.0.0', '2.0.0-rc.1', '2.0.0'].map((version, i) => ({
  protocol: 12 + i,
  folder: join(FOLDER, version),
}));

/** Returns the paths of all files in a folder and its subfolders. */
export const filesOf = (folder: string): string[] =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));

/** Returns a manifest's document with another protocol version, which follows the two bytes of the body's length. */
export function withProtocol(manifest: Record<string, string>, protocol: number) {
  const canonical = manifest.canonical!;
  return {
    ...manifest,
    canonical: canonical.slice(0, 4) + protocol.toString(16).padStart(4, '0') + canonical.slice(8),
  };
}
