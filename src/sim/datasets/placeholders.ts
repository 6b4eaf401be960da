/** Puts placeholders into the datasets of simulated banks, and takes them out. */

import { toHex } from '../../crypto/encoding/bytes.js';
import type { Dataset } from '../../data/records/dataset.js';
import { mergeRecords } from '../../data/records/merge.js';
import { RecordStore } from '../../data/records/record-store.js';
import { placeholderOf } from '../../data/schema/placeholder.js';
import { keyDigest } from '../../data/schema/record.js';
import type { Value } from '../../data/schema/value.js';

/** A placeholder that a bank claims. */
export interface PlaceholderClaim {
  /** A record in schema order, of which only the key is read. */
  readonly values: readonly Value[];
  /** The index in the placeholder. An honest bank uses its own. */
  readonly bank: number;
}

/**
 * Returns a plain dataset with these placeholders instead of its records of the same keys. Of several claims on
 * one key, the last counts. No limit applies.
 */
export function claimingPlaceholders(dataset: Dataset, claims: readonly PlaceholderClaim[]): Dataset {
  if (claims.length === 0) return dataset;
  const { schema } = dataset;
  const keyed = claims.map((claim) => ({ ...claim, key: keyDigest(schema, claim.values) }));
  const added = new RecordStore(schema);
  for (const { values, bank, key } of new Map(keyed.map((claim) => [toHex(claim.key), claim])).values()) {
    added.add(placeholderOf(schema, values, bank), key);
  }
  return mergeRecords(dataset.update({ removed: keyed.map(({ key }) => key) }), added);
}

/** Returns a dataset without its placeholders. It decodes every record. */
export function withoutPlaceholders(dataset: Dataset): Dataset {
  const readable = dataset.rows.filter((row) => !dataset.store.entry(row).isPlaceholder);
  return readable.length === dataset.size ? dataset : dataset.subset(readable);
}
