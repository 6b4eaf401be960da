import { readManifest } from '../../../consortium/manifest/documents.js';
import { loadSuite } from '../../../consortium/manifest/load-suite.js';
import { decode, encode } from '../../../crypto/encoding/encoding.js';
import { checkEvidence } from './evidence.js';
import { type Evidence, evidenceCodec, evidenceName } from './format.js';

/**
 * Encodes evidence as bytes, to store it or to pass it to somebody who checks it with {@link verifyEvidence}.
 * Evidence of bad slices contains the records that the accused bank dispersed.
 *
 * @category Receipts and evidence
 * @experimental
 */
export function encodeEvidence(evidence: Evidence): Uint8Array {
  return encode(evidenceCodec, evidence);
}

/**
 * Verifies evidence that a bank is Byzantine, offline. It cannot be forged against a bank that follows the
 * protocol and keeps its keys and its write-ahead log.
 *
 * @param manifest parsed JSON of any shape, such as that of `manifest.json`
 * @param evidence the result of {@link encodeEvidence}, from any source
 * @returns the name of the faulty bank, and the kind of fault as reports name it, such as `two-commitments`
 * @throws `EVIDENCE_INVALID` or an `ENCODING_…` code if the bytes prove nothing; the errors of
 * {@link loadManifest}
 * @category Receipts and evidence
 * @experimental
 */
export async function verifyEvidence(
  manifest: unknown,
  evidence: Uint8Array,
): Promise<{ readonly accused: string; readonly kind: string }> {
  const suite = await loadSuite();
  const verified = readManifest(manifest, suite);
  const decoded = decode(evidenceCodec, evidence);
  checkEvidence(verified, decoded, suite);
  return { accused: verified.banks[decoded.accused]!.id, kind: evidenceName(decoded) };
}
