import { expectList } from '../../errors/argument.js';
import { type Ristretto, refuse, Scalars, SMALL_SCALAR } from './ristretto.js';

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
  return group.sum(powers, commitments);
}

/** Returns the Lagrange coefficients at 0 as fractions of integers. */
function fractionsOf(holders: readonly number[]): { numerator: bigint; denominator: bigint }[] {
  const coordinates = Array.from(expectList(holders, 'holders', MAX_HOLDERS), coordinateOf);
  if (coordinates.length === 0 || new Set(coordinates).size < coordinates.length) {
    refuse({ code: 'OPRF_BAD_SHAPE', argument: 'holders' });
  }
  return coordinates.map((own) => {
    let numerator = 1n;
    let denominator = 1n;
    for (const other of coordinates) {
      if (other === own) continue;
      numerator *= other;
      denominator *= other - own;
    }
    return { numerator, denominator };
  });
}

/**
 * Returns the Lagrange coefficient at 0 for each of `holders`, which must be distinct. Σ coefficient·share is
 * the OPRF key.
 * @throws `OprfError` `OPRF_BAD_SHAPE`
 */
export const lagrange = (holders: readonly number[]): bigint[] =>
  fractionsOf(holders).map(({ numerator, denominator }) =>
    Scalars.div(Scalars.create(numerator), Scalars.create(denominator)),
  );

function gcd(a: bigint, b: bigint): bigint {
  while (b !== 0n) [a, b] = [b, a % b];
  return a < 0n ? -a : a;
}

/**
 * Returns a function that interpolates one element of each holder at 0. Among few holders, the coefficients
 * are small integers over a common denominator. It then needs at most one multiplication, in place of one for
 * each holder.
 * @throws `OprfError` `OPRF_BAD_SHAPE`
 */
export function interpolator(
  group: Ristretto,
  holders: readonly number[],
): (elements: Uint8Array[]) => Uint8Array {
  const fractions = fractionsOf(holders);
  let common = 1n;
  for (const { numerator, denominator } of fractions) {
    common *= denominator / gcd(common * numerator, denominator);
  }
  if (common < 0n) common = -common;
  const integers = fractions.map(({ numerator, denominator }) => (common * numerator) / denominator);
  const isScaled = common > 1n && integers.every((each) => -SMALL_SCALAR < each && each < SMALL_SCALAR);
  const coefficients = isScaled ? integers.map((each) => Scalars.create(each)) : lagrange(holders);
  if (!isScaled) return (elements) => group.sum(coefficients, elements);
  const inverse = Scalars.inv(common);
  return (elements) => group.sum([inverse], [group.sum(coefficients, elements)]);
}
