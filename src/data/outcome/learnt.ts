import { equalOrAbsent } from '../../crypto/encoding/bytes.js';
import { OPRF_ELEMENT_LENGTH } from '../oprf/wire-record.js';
import { keyDigest, recordDigest } from '../records/record.js';
import type { ReconcileRequest } from './request.js';

/**
 * An OPRF element that came with another bank's record and is known to be true. Pass it to
 * `OprfElementCache.add`.
 */
export interface LearnedElement {
  /** The plain digest of a key or a record, 32 bytes. */
  readonly digest: Uint8Array;
  /** The OPRF element of that digest, 32 bytes. */
  readonly oprfElement: Uint8Array;
}

/**
 * Returns the OPRF elements of the versions that this bank lacks and that more than f banks hold. At least
 * one honest bank has verified them against the OPRF key.
 */
export function learnedElementsOf({ schema, faults, versions, local }: ReconcileRequest): LearnedElement[] {
  return [...versions].flatMap(([row, entries]) =>
    entries.flatMap((entry, v) => {
      if (!entry?.oprfElements || equalOrAbsent(local.get(row)?.digest ?? null, entry.digest)) return [];
      if (row.column.filter((version) => version === v + 1).length <= faults) return [];
      return [
        {
          digest: keyDigest(schema, entry.values),
          oprfElement: entry.oprfElements.slice(0, OPRF_ELEMENT_LENGTH),
        },
        {
          digest: recordDigest(schema, entry.bytes),
          oprfElement: entry.oprfElements.slice(OPRF_ELEMENT_LENGTH),
        },
      ];
    }),
  );
}
