/** Agreement on manual matches. Each bank lists the digests of those it has approved, and the common ones count. */

import { compareBytes, toHex } from '../../../crypto/encoding/bytes.js';
import { encode, list } from '../../../crypto/encoding/encoding.js';
import { hash } from '../../../crypto/hashes/hash.js';
import { countOccurrences, takeOccurrence } from '../../../data/maps.js';
import type { MatchingRules } from '../../../data/matching-rules/rules.js';
import { sharedRowCodec } from '../exchange/row-codec.js';
import { compareRows, SIDES } from '../rows.js';
import type { ManualMatch } from '../types.js';
import { BODY_SIZE } from './body.js';

/** The most manual matches that a bank lists for one pair and period. Any others wait for a later period. */
export const MAX_MANUAL_ACTIONS = 1024;

/** A manual match with its digest. */
export interface ListedAction {
  readonly action: ManualMatch;
  readonly digest: Uint8Array;
}

/** Returns the actions to list, in the order of their digests. A digest does not depend on the order of the rows. */
export function listActions(rules: MatchingRules, actions: readonly ManualMatch[]): ListedAction[] {
  const digestOf = (action: ManualMatch): Uint8Array => {
    const rows = list(sharedRowCodec(rules), BODY_SIZE, 'rows');
    return hash('pair-manual', ...SIDES.map((side) => encode(rows, action[side].toSorted(compareRows))));
  };
  return actions
    .map((action) => ({ action, digest: digestOf(action) }))
    .sort((a, b) => compareBytes(a.digest, b.digest))
    .slice(0, MAX_MANUAL_ACTIONS);
}

/** Returns the actions that the other bank has listed too. A digest stands for only one of several equal actions. */
export function commonActions(ours: readonly ListedAction[], theirs: readonly Uint8Array[]): ListedAction[] {
  const counts = countOccurrences(theirs.map(toHex));
  return ours.filter(({ digest }) => takeOccurrence(counts, toHex(digest)));
}
