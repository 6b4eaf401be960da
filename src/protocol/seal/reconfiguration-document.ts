// The JSON document of a signed reconfiguration, which a node stores as `EPOCH.succession.json`.

import { type ChainState, genesisChain, parentOf } from '../../consortium/manifest/chain.js';
import type { DocumentError } from '../../consortium/manifest/documents.js';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import {
  decodeReconfiguration,
  RECONFIGURATION_FORMAT,
} from '../../consortium/reconfiguration/reconfiguration.js';
import type { Suite } from '../../consortium/signing/suite.js';
import { fromHex } from '../../crypto/encoding/bytes.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { expectDocumentVersion } from '../../crypto/encoding/versions.js';
import { checkSeal } from './check-seal.js';
import { ConfigurationHistory } from './configuration-history.js';
import { readSeal } from './documents.js';
import { baseAfter } from './sealed-epoch.js';

/** A manifest and the chain state of its first epoch. */
interface Configuration {
  readonly manifest: Manifest;
  readonly chain: ChainState;
}

/**
 * Verifies a reconfiguration document, and returns the configuration that follows the given one. The document has a quorum's
 * signatures and the last seal before the change, so it may come from anybody.
 * @param document parsed JSON of any shape
 * @throws `DocumentError`, `ReconfigurationError`, or the error of an invalid seal or successor manifest
 */
export function followReconfiguration(
  { manifest, chain }: Configuration,
  document: unknown,
  suite: Suite,
): Configuration {
  expectDocumentVersion(document);
  const { format, version, succession, seal: last } = (document ?? {}) as Record<string, unknown>;
  if (format !== RECONFIGURATION_FORMAT || version !== 1 || typeof succession !== 'string') {
    const reason = 'it is not a reconfiguration file';
    throw new ConcordatError<DocumentError>(
      { code: 'DOCUMENT_MALFORMED', document: 'reconfiguration', reason },
      reason,
    );
  }
  const seal = readSeal(last, manifest);
  checkSeal(manifest, seal, suite);
  const { epoch } = seal.header;
  // A successor inherits only the epoch, the parent and the base, all of which the seal's signatures cover.
  const end = {
    ...chain,
    epoch: epoch + 1,
    parent: parentOf(epoch, seal.commit.value, seal.root),
    base: baseAfter(manifest, seal),
  };
  const history = new ConfigurationHistory(manifest, suite, end);
  history.reconfigure(decodeReconfiguration(fromHex(succession, 'succession'), suite));
  return { manifest: history.manifest, chain: history.chain };
}

/**
 * Verifies reconfiguration documents, given in any order, and returns the manifest that was in force in an epoch.
 * @throws the errors of {@link followReconfiguration}
 */
export function manifestInForce(
  trusted: Manifest,
  documents: readonly unknown[],
  epoch: number,
  suite: Suite,
): Manifest {
  // The claimed epochs only decide the order. A false one makes its document fail.
  const ordered = [...documents].sort((a, b) => claimedLastEpoch(a) - claimedLastEpoch(b));
  let latest: Configuration = { manifest: trusted, chain: genesisChain(trusted) };
  let inForce = trusted;
  for (const document of ordered) {
    latest = followReconfiguration(latest, document, suite);
    if (latest.chain.epoch <= epoch) inForce = latest.manifest;
  }
  return inForce;
}

function claimedLastEpoch(document: unknown): number {
  const epoch = (document as { seal?: { epoch?: unknown } } | null)?.seal?.epoch;
  return typeof epoch === 'number' ? epoch : 0;
}
