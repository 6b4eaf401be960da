import { readManifest } from './documents.js';
import { loadSuite } from './load-suite.js';
import type { Manifest } from './manifest.js';

/**
 * Reads a manifest from its JSON document, and verifies every key and signature in it. That shows that the
 * banks which it lists signed it, and not who they are: take the document from a source that you trust.
 *
 * @param document parsed JSON of any shape, such as that of `manifest.json`
 * @throws a `ConcordatError` with a code: `DOCUMENT_…` or `ENCODING_…` for a malformed document, and
 * `MANIFEST_…` or `BLS_…` for an invalid manifest
 * @category Manifests and seals
 * @experimental
 */
export async function loadManifest(document: unknown): Promise<Manifest> {
  return readManifest(document, await loadSuite());
}
