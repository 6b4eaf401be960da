/**
 * The mark by which the id of a new key states its owner, in a table that has owners.
 *
 * A leader must know the owner of a key that it does not hold. The last bytes of the id say it, because data roots
 * group ids by their first bits. After the bit that marks a row of the base comes a flag, and if that is set, the
 * owner's index in the manifest in eight bits. A false mark makes the id of another key: no honest bank holds it,
 * and no record can be opened under it.
 *
 * The ids of the base's rows have no mark, because every bank can read their keys.
 */

import { littleEndian32 } from '../../../crypto/hashes/siphash.js';
import { KEY_ID_LENGTH, lanesToBytes } from './sketch-key.js';

/** The flag in the last lane of an id, and the position of the index below it. */
const OWNED = 1 << 30;
const INDEX_SHIFT = 22;
/** The bits of that lane that are a hash of the key, whoever owns it. */
const HASH_BITS = (1 << INDEX_SHIFT) - 1;
const LAST_LANE = KEY_ID_LENGTH - 4;

/** Returns the last lane of a new key's id, with the mark of this owner or of none. */
export const markedLane = (lane: number, owner: number | undefined): number =>
  owner === undefined ? lane & ~OWNED : (lane & HASH_BITS) | OWNED | (owner << INDEX_SHIFT);

/** Returns a copy of a new key's id or sketch item, with the mark of this owner or of none. */
export function marked(item: Uint8Array, owner: number | undefined): Uint8Array {
  const copy = Uint8Array.from(item);
  const lane = markedLane(littleEndian32(item, LAST_LANE), owner);
  copy.set(lanesToBytes(Uint32Array.of(lane), 0, 4), LAST_LANE);
  return copy;
}

/** Returns the owner that the id of a new key states. A Byzantine bank can state an index that nobody has. */
export function statedOwner(id: Uint8Array): number | undefined {
  const lane = littleEndian32(id, LAST_LANE);
  return lane & OWNED ? (lane >>> INDEX_SHIFT) & 0xff : undefined;
}
