import { fromHex, toHex } from '../../crypto/encoding/bytes.js';
import type { Dataset } from '../../data/records/dataset.js';
import { decodeRecord, formatKey } from '../../data/records/record.js';
import { maskedKey } from '../../data/schema/sensitive.js';
import type { Manifest } from '../../protocol/consortium/manifest.js';
import { verifyTagEvidence } from '../../protocol/tags/evidence.js';
import { taggingError } from '../../protocol/tags/party.js';
import { jsonText } from '../files/artifacts.js';
import { csvLine, neutral } from '../files/csv-text.js';

const FORMAT = 'concordat-tag-evidence';

/** The file of a false answer. It has nothing of any record, and no word that could not be checked. */
export const tagEvidenceText = (evidence: Uint8Array): string =>
  jsonText({ format: FORMAT, version: 1, evidence: toHex(evidence) });

/** What the JSON of such a file, of any shape, proves. @throws `TAGGING_NOT_PROVEN`, or an encoding error */
export function checkTagEvidence(
  manifest: Manifest,
  json: unknown,
): { accused: string; kind: string; epoch: number } {
  const { format, version, evidence } = (json ?? {}) as Record<string, unknown>;
  if (format !== FORMAT || version !== 1 || typeof evidence !== 'string')
    taggingError('TAGGING_NOT_PROVEN', 'this is not what a node writes of a false answer');
  const { server, fault, epoch } = verifyTagEvidence(manifest, fromHex(evidence, 'evidence'));
  return { accused: manifest.banks[server]!.id, kind: fault, epoch };
}

/** `left-out.csv`: the keys of the records in these places, masked as those of breaks are. */
export function leftOutCsv({ schema, store, rows }: Dataset, places: Uint32Array): Iterable<string> {
  return {
    *[Symbol.iterator]() {
      yield csvLine(['key']);
      for (const place of places)
        yield csvLine([
          neutral(maskedKey(schema, formatKey(schema, decodeRecord(schema, store.bytes(rows[place]!))))),
        ]);
    },
  };
}
