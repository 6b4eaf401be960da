import { equalOrAbsent } from '../../crypto/encoding/bytes.js';
import type { ReconcileRequest } from '../conflict/reconcile-request.js';
import { WITNESS } from '../oprf/witnessed.js';
import { keyDigest, recordDigest } from '../records/record.js';

/** A witness that came with another bank's record and is sure to be true, for `WitnessCache.add`. */
export interface Learnt {
  /** The plain digest of a key or a record, 32 bytes. */
  readonly digest: Uint8Array;
  /** 32 bytes. */
  readonly witness: Uint8Array;
}

/** The witnesses of versions that this bank lacks and more than f hold: an honest bank has checked them against the key. */
export function learntIn({ schema, faults, versions, local }: ReconcileRequest): Learnt[] {
  return [...versions].flatMap(([row, entries]) =>
    entries.flatMap((entry, v) => {
      if (!entry?.witnesses || equalOrAbsent(local.get(row)?.digest ?? null, entry.digest)) return [];
      if (row.column.filter((version) => version === v + 1).length <= faults) return [];
      return [
        { digest: keyDigest(schema, entry.values), witness: entry.witnesses.slice(0, WITNESS) },
        { digest: recordDigest(schema, entry.bytes), witness: entry.witnesses.slice(WITNESS) },
      ];
    }),
  );
}
