import { readdirSync } from 'node:fs';
import { join } from 'node:path';

const FOLDER = join(import.meta.dirname, 'releases');

/** The folders that `node test/formats/main.mjs` has written, one for each release. */
export const RELEASES = readdirSync(FOLDER).map((version) => ({ version, folder: join(FOLDER, version) }));
