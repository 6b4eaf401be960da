/**
 * The translation between claims and the conflict table. Sketches, signed digests and inclusion requests
 * describe a bank by its claims against the base. The table describes it by the versions that it holds, as if
 * there were no base. The two differ only for the keys of the base:
 *
 * | the bank             | its claim                | its holding              |
 * |----------------------|--------------------------|--------------------------|
 * | has the base's record | none                     | {@link RESERVED_DIGEST}  |
 * | lacks the key         | {@link RESERVED_DIGEST}  | none                     |
 * | has another record    | that record's digest     | that record's digest     |
 */

import { KEY_ID_LENGTH, VERSION_DIGEST_LENGTH } from '../sketch/sketch-key.js';
import type { ConflictRow } from './conflict-row.js';

/** The version digest that no record has. It is a removal in a claim, and the base's version in a holding. */
export const RESERVED_DIGEST: Uint8Array = new Uint8Array(VERSION_DIGEST_LENGTH);

/**
 * Returns whether a key id, or the sketch item that begins with it, names a row of the base and not a new
 * key.
 */
export const isBaseRowId = (id: Uint8Array): boolean => id[KEY_ID_LENGTH - 1]! >= 0x80;

/**
 * Returns whether a digest under this key id is {@link RESERVED_DIGEST}. Under a new key's id, none is
 * reserved.
 */
export const isReserved = (id: Uint8Array, digest: Uint8Array): boolean =>
  isBaseRowId(id) && digest.every((byte) => byte === 0);

/** Returns what a bank holds under a key id, given its claim on that id, or null if it lacks the key. */
export function holdingOf(id: Uint8Array, claim: Uint8Array | null): Uint8Array | null {
  if (claim === null) return isBaseRowId(id) ? RESERVED_DIGEST : null;
  return isReserved(id, claim) ? null : claim;
}

/**
 * Returns whether the inputs that have this version of a row (0 for absence) claim it, because the base
 * differs.
 */
export const isClaimed = (version: number, isInBase: boolean, baseVersion: number | undefined): boolean =>
  version === 0 ? isInBase : version !== baseVersion;

/**
 * Returns the claim of the inputs that have this version of a row (0 for absence): a version digest, null for
 * no claim, or `hidden` if the table withholds the digest.
 */
export function claimIn(row: ConflictRow, version: number): Uint8Array | null | 'hidden' {
  if (!isClaimed(version, isBaseRowId(row.id), row.baseVersion)) return null;
  return version === 0 ? RESERVED_DIGEST : (row.digests[version - 1] ?? 'hidden');
}
