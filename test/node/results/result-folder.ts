import { resolve } from 'node:path';
import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { readListFile } from '../../../src/node/results/list-file.js';
import { RowStore } from '../../../src/node/results/row-store.js';
import { throwInputError } from '../../../src/system/errors.js';

/** Opens the store to which a folder refers, without checking the folder. The caller must close it. */
export function openResultFolder(folder: string, manifest: Manifest) {
  const file = readListFile(folder) ?? throwInputError(folder, 'it has no list');
  return { file, results: new RowStore(manifest, resolve(folder, file.directory), file.tableEpoch) };
}
