import { unlessRefused } from '../../errors/error.js';
import { readSeal } from '../../protocol/model/seal/documents.js';
import { configurationAt } from '../../protocol/model/seal/reconfiguration-document.js';
import type { Seal } from '../../protocol/model/seal/seal.js';
import { readJson } from '../../system/input.js';
import type { ConsortiumConfiguration } from '../service/reconfiguration.js';
import { bestSealFile, folderWithSeal } from '../storage/result-folders.js';
import type { ResultWriter } from './result-writer.js';

/**
 * Returns a node's seal of an epoch, or null if it is missing or damaged. A seal that the operator has copied
 * counts as missing, because the node would otherwise vouch for whatever its source has sent.
 * @param folder the node's folder of results
 */
export function ownSealAt(
  consortium: ConsortiumConfiguration,
  folder: string,
  writer: Pick<ResultWriter, 'unwrittenAt' | 'hasCopiedSeal'>,
  epoch: number,
): Seal | null {
  const unwritten = writer.unwrittenAt(epoch);
  if (unwritten) return unwritten.seal;
  if (writer.hasCopiedSeal(epoch)) return null;
  const { manifest } = configurationAt(consortium, epoch);
  return unlessRefused(() => readSeal(readJson(bestSealFile(folderWithSeal(folder, epoch))), manifest));
}
