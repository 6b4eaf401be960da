import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { Base } from '../../data/base/base.js';
import type { Dataset } from '../../data/records/dataset.js';
import { matchRecords } from '../datasets/share-records.js';

/** The changes that only their owners knew of when an epoch began. */
export interface News {
  /** The number of true rows that have changed since the previous epoch. */
  readonly changed: number;
  /** The number of those that the sealed table has in their new version. */
  readonly arrived: number;
}

/**
 * Compares the true tables of two consecutive epochs with the table that the second has sealed.
 * @param sealed undefined if nothing was sealed
 */
export function newsBetween(before: Dataset, after: Dataset, sealed: Base | undefined): News {
  const matches = matchRecords(after, before);
  const changed = after.subset(after.rows.filter((_, i) => matches[i]! < 0)).entries;
  const arrived = changed.filter(({ keyDigest, bytes }) => {
    const row = sealed?.find(keyDigest);
    return row && !row.isSuspended && equalBytes(row.bytes, bytes);
  });
  return { changed: changed.length, arrived: arrived.length };
}
