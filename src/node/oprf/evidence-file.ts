import { fromHex, toHex } from '../../crypto/encoding/bytes.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { verifyOprfEvidence } from '../../protocol/oprf/evidence.js';
import { oprfProtocolError } from '../../protocol/oprf/oprf.js';
import { jsonText } from '../../report/artifacts.js';

const FORMAT = 'concordat-tag-evidence';

/** The file of a false answer. It has nothing of any record, and no word that could not be checked. */
export const oprfEvidenceJson = (evidence: Uint8Array): string =>
  jsonText({ format: FORMAT, version: 1, evidence: toHex(evidence) });

/** What the JSON of such a file, of any shape, proves. @throws `OPRF_NOT_PROVEN`, or an encoding error */
export function checkOprfEvidence(manifest: Manifest, json: unknown): { accused: string; kind: string } {
  const { format, version, evidence } = (json ?? {}) as Record<string, unknown>;
  if (format !== FORMAT || version !== 1 || typeof evidence !== 'string')
    oprfProtocolError('OPRF_NOT_PROVEN', 'this is not what a node writes of a false answer');
  const { server, fault } = verifyOprfEvidence(manifest, fromHex(evidence, 'evidence'));
  return { accused: manifest.banks[server]!.id, kind: fault };
}
