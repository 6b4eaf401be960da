import { expectList } from '../encoding/argument.js';
import { type Ristretto, refuse, Scalars } from './ristretto.js';
import { expectGroup } from './voprf.js';

/** The maximum number of shareholders. */
export const MAX_HOLDERS = 1024;

/** Returns the x-coordinate of a holder's share. The OPRF key is at 0. */
const coordinateOf = (holder: number): bigint =>
  Number.isInteger(holder) && holder >= 0 && holder < MAX_HOLDERS
    ? BigInt(holder + 1)
    : refuse({ code: 'OPRF_BAD_SHAPE', argument: 'holder' });

/**
 * Computes a holder's public share, share·G, from the Feldman commitments, of which the first is the public
 * key. Holders count from 0, and holder i has the share at x = i + 1.
 * @throws `OprfError`
 */
export function publicShare(
  group: Ristretto,
  commitments: readonly Uint8Array[],
  holder: number,
): Uint8Array {
  const x = coordinateOf(holder);
  const powers = expectList(commitments, 'commitments', MAX_HOLDERS).map((_, j) => Scalars.pow(x, BigInt(j)));
  return expectGroup(group).sum(powers, commitments);
}

/**
 * Returns the Lagrange coefficient at 0 for each of `holders`, which must be distinct. Σ coefficient·share is
 * the OPRF key.
 * @throws `OprfError` `OPRF_BAD_SHAPE`
 */
export function lagrange(holders: readonly number[]): bigint[] {
  const coordinates = Array.from(expectList(holders, 'holders', MAX_HOLDERS), coordinateOf);
  if (coordinates.length === 0 || new Set(coordinates).size < coordinates.length)
    refuse({ code: 'OPRF_BAD_SHAPE', argument: 'holders' });
  return coordinates.map((own) => {
    let numerator = 1n;
    let denominator = 1n;
    for (const other of coordinates) {
      if (other === own) continue;
      numerator = Scalars.mul(numerator, other);
      denominator = Scalars.mul(denominator, Scalars.sub(other, own));
    }
    return Scalars.div(numerator, denominator);
  });
}
