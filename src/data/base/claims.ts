import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { Dataset } from '../records/dataset.js';
import { keyDigest } from '../records/record.js';
import { DIGEST, entryAt } from '../records/record-store.js';
import type { Base } from './base.js';

/**
 * A bank's table, stated as its differences from a base. For every key without a claim, the bank holds the base's
 * record, or lacks the key if the base does. Against the empty base, the claims are all of the bank's records.
 */
export interface Claims {
  readonly base: Base;
  /** The records whose key the base lacks or has with another record. They may have OPRF outputs. */
  readonly records: Dataset;
  /** The numbers of the base's rows whose key the bank lacks, ascending. */
  readonly removed: Uint32Array;
}

/** Compares a whole dataset with a base. The time is proportional to both. */
export function claimsOf(base: Base, dataset: Dataset): Claims {
  if (base.summary.rows === 0) return { base, records: dataset, removed: new Uint32Array(0) };
  const isHeld = new Uint8Array(base.summary.leaves);
  const claimed = dataset.rows.filter((row) => {
    const held = base.find(plainKeyDigestAt(dataset, row));
    if (!held) return true;
    isHeld[held.number] = 1;
    return !equalBytes(held.bytes, dataset.store.bytes(row));
  });
  const removed: number[] = [];
  for (const { number } of base.rows()) if (isHeld[number] === 0) removed.push(number);
  return { base, records: dataset.subset(claimed), removed: Uint32Array.from(removed) };
}

/** Returns the plain digest of the key in a row of a dataset's storage, whether or not it has OPRF outputs. */
function plainKeyDigestAt({ schema, store, oprf }: Dataset, row: number): Uint8Array {
  if (oprf) return keyDigest(schema, entryAt(schema, store, row).values);
  const { first, keyDigests } = store.digestsAround(row);
  return keyDigests.slice(DIGEST * (row - first), DIGEST * (row - first + 1));
}
