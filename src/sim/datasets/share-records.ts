import { Dataset } from '../../data/records/dataset.js';
import { KeyIndex } from '../../data/records/key-order.js';
import { DIGEST, RecordStore } from '../../data/records/record-store.js';
import type { Schema } from '../../data/schema/schema.js';

/**
 * Copies plain datasets into one store that holds each distinct record once. The invariant checkers and the baseline
 * decode every bank's records, and banks hold mostly the same ones, so this divides that work by the number of banks.
 */
export function shareRecords(schema: Schema, datasets: readonly Dataset[]): Dataset[] {
  const shared = new RecordStore(schema);
  const byRecordDigest = new KeyIndex({
    get keyDigests() {
      return shared.digests;
    },
  });
  const rowsOfEach = datasets.map(({ store, rows }) =>
    rows.map((row) => {
      const { first, keyDigests, digests } = store.digestsAround(row);
      const at = DIGEST * (row - first);
      const known = byRecordDigest.find(digests, at);
      if (known >= 0) return known;
      const added = shared.add(store.bytes(row), keyDigests.subarray(at, at + DIGEST));
      byRecordDigest.add(added);
      return added;
    }),
  );
  return rowsOfEach.map((rows) => Dataset.ofRows(schema, shared, rows));
}
