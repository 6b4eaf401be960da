/**
 * The change of a manifest for matching. It is the consortium's `Reconfiguration`, whose epoch only numbers the manifests.
 * It needs no seal, because each pair result names its own manifest and its own parent.
 */

import type { DocumentError } from '../../consortium/manifest/documents.js';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import {
  checkReconfiguration,
  decodeReconfiguration,
  RECONFIGURATION_FORMAT,
  type Reconfiguration,
} from '../../consortium/reconfiguration/reconfiguration.js';
import type { Suite } from '../../consortium/signing/suite.js';
import { fromHex } from '../../crypto/encoding/bytes.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { expectDocumentVersion } from '../../crypto/encoding/versions.js';

function malformed(reason: string): never {
  throw new ConcordatError<DocumentError>(
    { code: 'DOCUMENT_MALFORMED', document: 'reconfiguration', reason },
    reason,
  );
}

function readSuccession(document: unknown, suite: Suite): Reconfiguration {
  expectDocumentVersion(document);
  const { format, version, succession } = (document ?? {}) as Record<string, unknown>;
  if (format !== RECONFIGURATION_FORMAT || version !== 1 || typeof succession !== 'string')
    malformed('it is not a reconfiguration file');
  const reconfiguration = decodeReconfiguration(fromHex(succession, 'succession'), suite);
  if (!reconfiguration.successor.schema.matching) malformed('its manifest has no matching rules');
  return reconfiguration;
}

/**
 * Verifies the untrusted JSON of a file `N.succession.json` under the manifest that it replaces.
 * @throws `DocumentError`, `ReconfigurationError`, or the error of an invalid manifest
 */
export function followSuccession(inForce: Manifest, document: unknown, suite: Suite): Reconfiguration {
  const reconfiguration = readSuccession(document, suite);
  checkReconfiguration(inForce, reconfiguration, suite);
  return reconfiguration;
}

/**
 * Verifies such documents, given in any order, and returns a trusted manifest and its successors, oldest first.
 * @throws the errors of {@link followSuccession}
 */
export function manifestsAfter(trusted: Manifest, documents: readonly unknown[], suite: Suite): Manifest[] {
  const manifests = [trusted];
  const changes = documents.map((document) => readSuccession(document, suite));
  for (const change of changes.sort((a, b) => a.epoch - b.epoch)) {
    checkReconfiguration(manifests.at(-1)!, change, suite);
    manifests.push(change.successor);
  }
  return manifests;
}
