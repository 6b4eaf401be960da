/**
 * Writes a seal that has come after the folders of later epochs. Its folder never has rows of its own, so that
 * no changes start from it. The rows follow as a late result.
 */

import { runOf } from '../../consortium/signing/run.js';
import type { Steps } from '../../data/steps.js';
import { notComparedIn } from '../../protocol/model/outcome/not-compared.js';
import { sealDocument } from '../../protocol/model/seal/documents.js';
import { existsSync } from '../../system/files.js';
import { jsonText } from '../../system/json-file.js';
import { type FileContent, replaceDirectoryInSteps } from '../../system/output.js';
import { runFields } from '../storage/epoch-names.js';
import { epochFolder, LATE_SEAL_FILE, sealsFolder } from './folders.js';
import type { LateResult } from './late-result.js';
import { aboutEpoch } from './sealed-result.js';

/** A verified seal. */
export type LateSeal = Pick<LateResult, 'manifest' | 'bank' | 'seal'>;

/**
 * Writes the epoch's folder, which must not exist.
 * @param isKept whether the node keeps this epoch's result. If not, the seal joins those of pruned epochs.
 * @throws `OUTPUT_FAILED`
 */
export function writeLateSeal(results: string, { manifest, bank, seal }: LateSeal, isKept: boolean): Steps {
  const { epoch } = seal.header;
  const pruned = epochFolder(sealsFolder(results), epoch);
  const files = new Map<string, FileContent>([['seal.json', jsonText(sealDocument(manifest, seal))]]);
  // If the operator has copied this seal, the ledger has listed its epoch like any other.
  if (!existsSync(pruned)) files.set(LATE_SEAL_FILE, '');
  if (!isKept) return replaceDirectoryInSteps(pruned, files);

  const notCompared = notComparedIn(manifest, seal);
  const about = {
    ...aboutEpoch(manifest, { epoch, bank, state: 'seal-only', notCompared }),
    ...runFields(runOf(seal.header)),
  };
  return replaceDirectoryInSteps(epochFolder(results, epoch), files.set('epoch.json', jsonText(about)));
}
