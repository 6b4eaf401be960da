import type { Manifest } from '../../consortium/manifest/manifest.js';
import { fromHex } from '../../crypto/encoding/bytes.js';
import { verifyOprfEvidence } from '../../protocol/oprf/evidence.js';
import { oprfProtocolError } from '../../protocol/oprf/oprf.js';

/** The `format` of an evidence file. The string is part of the on-disk format. */
const FORMAT = 'concordat-tag-evidence';

/**
 * Verifies the untrusted JSON of an evidence file, and returns the fault that it proves.
 * @throws `OPRF_NOT_PROVEN`, or an encoding error
 */
export function checkOprfEvidence(manifest: Manifest, json: unknown): { accused: string; kind: string } {
  const { format, version, evidence, ...others } = (json ?? {}) as Record<string, unknown>;
  if (format !== FORMAT || version !== 1 || typeof evidence !== 'string' || Object.keys(others).length > 0)
    oprfProtocolError('OPRF_NOT_PROVEN', 'this is not a file of OPRF evidence');
  const { server, fault } = verifyOprfEvidence(manifest, fromHex(evidence, 'evidence'));
  return { accused: manifest.banks[server]!.id, kind: fault };
}
