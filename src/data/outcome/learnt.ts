import { equalOrAbsent } from '../../crypto/encoding/bytes.js';
import { OPRF_ELEMENT_LENGTH } from '../oprf/wire-record.js';
import { keyDigest, recordDigest } from '../records/record.js';
import type { ReconcileRequest } from './request.js';

/** A witness that came with another bank's record and is sure to be true, for `OprfElementCache.add`. */
export interface LearnedElement {
  /** The plain digest of a key or a record, 32 bytes. */
  readonly digest: Uint8Array;
  /** 32 bytes. */
  readonly oprfElement: Uint8Array;
}

/** The witnesses of versions that this bank lacks and more than f hold: an honest bank has checked them against the key. */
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
