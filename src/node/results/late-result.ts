/**
 * Writes a result that has come after its epoch's folder. Readers may have acted on that folder, so its files
 * stay as they are. The late result has no `changes.csv`, and no later changes start from it.
 */

import { crc32 } from 'node:zlib';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { encode } from '../../crypto/encoding/encoding.js';
import type { Steps } from '../../data/steps.js';
import { notComparedIn } from '../../protocol/model/outcome/not-compared.js';
import { type ResultList, resultListCodec } from '../../protocol/model/outcome/result.js';
import { sealDocument } from '../../protocol/model/seal/documents.js';
import type { Seal } from '../../protocol/model/seal/seal.js';
import { asOutput } from '../../system/errors.js';
import { existsSync, renameSync, rmSync } from '../../system/files.js';
import { pathsIn } from '../../system/input.js';
import { jsonText } from '../../system/json-file.js';
import {
  type FileContent,
  type OutputFiles,
  replaceDirectoryInSteps,
  syncDirectory,
  temporaryBeside,
} from '../../system/output.js';
import { epochFolder, lateFolder } from './folders.js';
import { LIST_FILE, listJson, type ResultReference, WHOLE_LIST_FILE } from './list-file.js';
import type { NodeFolders } from './node-folders.js';
import { aboutEpoch } from './sealed-result.js';

/** A verified result whose base is in the node's store. */
export interface LateResult {
  readonly manifest: Manifest;
  readonly bank: string;
  /** The first epoch of the table. */
  readonly tableEpoch: number;
  readonly seal: Seal;
  readonly list: ResultList;
}

/**
 * Writes the subfolder `late` of an epoch's folder, in place of any earlier one. It appears by one rename.
 * @throws `OUTPUT_FAILED`
 */
export function* writeLateResult({ results, directory }: NodeFolders, late: LateResult): Steps {
  const first = epochFolder(results, late.seal.header.epoch);
  if (!existsSync(first)) return;
  const folder = lateFolder(first);
  const next = temporaryBeside(folder);
  yield* replaceDirectoryInSteps(next, filesOf(late, folder, directory));

  asOutput(folder, () => {
    // A crash between the two renames loses an uncertified result, which the node then fetches again.
    if (existsSync(folder)) renameSync(folder, temporaryBeside(folder));
    renameSync(next, folder);
    syncDirectory(first);
    for (const path of pathsIn(first, /^late\.tmp-/)) rmSync(path, { recursive: true });
  });
}

function filesOf(
  { manifest, bank, tableEpoch, seal, list }: LateResult,
  folder: string,
  directory: string,
): OutputFiles {
  const { epoch } = seal.header;
  const bytes = encode(resultListCodec(manifest.schema), list);
  const result: ResultReference = {
    epoch,
    base: toHex(seal.base.root),
    list: '',
    changedIn: epoch,
    ids: null,
    sketchKey: null,
    silent: [],
    isFetched: true,
    wholeList: crc32(bytes),
  };
  const notCompared = notComparedIn(manifest, seal);
  const about = {
    ...aboutEpoch(manifest, { epoch, bank, state: 'complete', isFetched: true, notCompared }),
    changesSince: null,
  };
  return new Map<string, FileContent>([
    [WHOLE_LIST_FILE, [bytes]],
    ['seal.json', jsonText(sealDocument(manifest, seal))],
    ['epoch.json', jsonText(about)],
    [LIST_FILE, listJson(folder, { directory, tableEpoch, result, previous: null })],
  ]);
}
