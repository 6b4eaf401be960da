import { manifestDocument } from '../../consortium/manifest/documents.js';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { Suite } from '../../consortium/signing/suite.js';
import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { asOutput } from '../../system/errors.js';
import { rmSync } from '../../system/files.js';
import { jsonText } from '../../system/json-file.js';
import { replaceFile } from '../../system/output.js';
import type { PartitionNode } from '../service/partition-nodes.js';
import { type ConsortiumConfiguration, consentFile, suspendedFile } from '../service/reconfiguration.js';
import { conditionFile, hasConsent } from '../service/standing-consent.js';
import { writeOnce } from './bank-files.js';

/** A bank's only node, or that of partition 0 with the nodes of the `others`. */
export interface ConsentingNodes {
  readonly successors: string;
  readonly inForce: ConsortiumConfiguration;
  readonly others: readonly PartitionNode[];
}

/**
 * Gives a bank's nodes their operator's consent to replace the manifest in force. The file whose removal
 * withdraws it for all is written last, so an interrupted command has consented for no partition. It
 * takes the place of any suspended consent.
 * @param manifests the successor of each partition, or the only one
 * @throws `OUTPUT_FAILED` if the bank consents to another manifest
 */
export function writeConsent(
  { successors, inForce, others }: ConsentingNodes,
  manifests: readonly Manifest[],
  suite: Suite,
  withdraw: (file: string) => string,
): void {
  const file = consentFile(successors, inForce);
  const conflict = `it is the consent to another manifest. Let that come into force, or ${withdraw(file)} to withdraw it`;
  const condition = { consortiumId: toHex(manifests[0]!.consortiumId), epoch: inForce.chain.epoch };
  const dropSuspended = (): void => asOutput(file, () => rmSync(suspendedFile(file), { force: true }));
  // A suspended consent relies on the files of the further partitions, which are replaced next.
  if (others.length > 0) dropSuspended();
  for (const [i, other] of others.entries()) {
    const successor = manifests[i + 1]!;
    if (equalBytes(other.inForce.manifest.consortiumId, successor.consortiumId)) continue;
    const own = consentFile(other.config.successors, other.inForce);
    if (!hasConsent(other.config, other.inForce, suite)) {
      asOutput(own, () => rmSync(own, { force: true }));
      replaceFile(conditionFile(own), jsonText(condition));
    }
    writeOnce(own, manifestDocument(successor), conflict);
  }
  writeOnce(file, manifestDocument(manifests[0]!), conflict);
  dropSuspended();
}
