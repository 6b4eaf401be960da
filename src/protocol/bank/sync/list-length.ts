/**
 * Bounds the list of a sealed result. A bank holds a list in memory until it can verify it, so a Byzantine
 * peer must not make it take more than the epoch could have made.
 */

import { MAX_PAYLOAD } from '../../../consortium/manifest/payload-size.js';
import { MAX_INTEGER_BYTES } from '../../../data/schema/field.js';
import { longestRecord } from '../../../data/schema/record.js';
import type { Schema } from '../../../data/schema/schema.js';
import { MAX_ANSWER_BYTES } from '../../model/outcome/function-call.js';
import type { Seal } from '../../model/seal/seal.js';

/** An upper bound on the bytes of a list beside its items. */
const LIST_HEAD_BYTES = 256;
/** The bytes of an item beside its fields: a key digest or an OPRF element, and a flag. */
const ITEM_BYTES = 33;
/** The bytes that a listed field may have beside a copied value: two flags, and a number that a rule made. */
const FIELD_BYTES = 4 + MAX_INTEGER_BYTES;

/** Returns a bound on the items of a list. Each is a key of the conflict table, which the seal counts. */
export const maxItems = ({ totals }: Seal): number => totals.settled + totals.disputed + totals.unvouched;

/**
 * Returns a bound on the bytes of a list. A listed row may combine the fields of all versions of its key.
 * Each version is in an input's payload, in the base, or in the reconcile function's answer.
 * @param longestBaseRecord the bytes of the longest record in the seal's base, which keeps each listed key's
 * earlier row
 */
export function maxListLength(schema: Schema, seal: Seal, longestBaseRecord: number): number {
  const items = maxItems(seal);
  const inputs = seal.header.inputs.length;
  const overhead = LIST_HEAD_BYTES + items * (ITEM_BYTES + FIELD_BYTES * schema.fields.length);

  const allowedBySchema = items * (inputs + 1) * longestRecord(schema);
  const disclosed = inputs * MAX_PAYLOAD + (seal.resolution ? MAX_ANSWER_BYTES : 0);
  return overhead + Math.min(allowedBySchema, disclosed + items * longestBaseRecord);
}
