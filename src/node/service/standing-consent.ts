/**
 * An operator's consent to a successor manifest, which is a file in the node's folder of successors. Deleting
 * the file withdraws it. Partitions must switch together, so the consent of each further partition has a
 * condition: it counts only while partition 0 consents to the same change. One file therefore gives or
 * withdraws the consent for all. A restore suspends that file, until the operator repeats the command.
 */

import { dirname, resolve } from 'node:path';
import * as v from 'valibot';
import { hexOf, integerIn } from '../../consortium/manifest/document-shapes.js';
import type { Suite } from '../../consortium/signing/suite.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { readReconfiguration } from '../../protocol/model/seal/reconfiguration-document.js';
import { asOutput } from '../../system/errors.js';
import { existsSync, renameSync } from '../../system/files.js';
import { readJsonAs } from '../../system/json-file.js';
import { syncDirectory } from '../../system/output.js';
import { type NodeConfig, readConfig } from './config.js';
import { partitionConfig } from './partition-nodes.js';
import {
  type ConsortiumConfiguration,
  consentFile,
  reconfigurationsAfter,
  suspendedFile,
} from './reconfiguration.js';

const successorShape = v.object({ consortiumId: hexOf(32) });
/** A condition names the successor of partition 0, and the first epoch of the manifest that it replaces. */
const conditionShape = v.object({ ...successorShape.entries, epoch: integerIn(0) });

/** Returns the file with the condition of a partition's consent. */
export const conditionFile = (consent: string): string =>
  consent.replace(/manifest\.json$/, 'condition.json');

/**
 * Returns whether the operator consents to replace the manifest in force.
 * @throws `INPUT_UNREADABLE`, `USAGE_INVALID`
 */
export function hasConsent(
  { manifest, successors }: Pick<NodeConfig, 'manifest' | 'successors'>,
  inForce: ConsortiumConfiguration,
  suite: Suite,
): boolean {
  const own = consentFile(successors, inForce);
  if (!existsSync(own)) return false;
  if (!existsSync(conditionFile(own))) return true;
  const { consortiumId, epoch } = readJsonAs(conditionShape, conditionFile(own));
  // The manifest is `partitions/N/manifest.json` in the bank's folder, whereas the keystore may be kept
  // elsewhere.
  const first = readConfig(partitionConfig(resolve(manifest, '../../..'), 0)).orThrow();
  const leading = consentFile(first.successors, { chain: { epoch } });
  if (existsSync(leading)) return readJsonAs(successorShape, leading).consortiumId === consortiumId;
  // Once partition 0 has switched, a withdrawal could only split the partitions.
  const next = reconfigurationsAfter(first.successors, epoch).find(({ isPlaceholder }) => !isPlaceholder);
  if (!next) return false;
  return toHex(readReconfiguration(next.json, suite).link.successor.consortiumId) === consortiumId;
}

/**
 * Suspends the consent of a node whose folder may be an old copy. That of a further partition stays, because
 * it depends on partition 0.
 * @throws `OUTPUT_FAILED`
 */
export function suspendConsent(successors: string, inForce: ConsortiumConfiguration): void {
  const file = consentFile(successors, inForce);
  if (!existsSync(file) || existsSync(conditionFile(file))) return;
  asOutput(file, () => {
    renameSync(file, suspendedFile(file));
    syncDirectory(dirname(file));
  });
}
