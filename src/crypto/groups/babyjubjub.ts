// The prime-order subgroup of Baby Jubjub (EIP-2494), on noble's curve arithmetic. Pedersen commitments and
// secret sharing use this group because the circuit, which computes in the scalar field of bn254, can add its
// points cheaply.
import type { EdwardsPoint } from '@noble/curves/abstract/edwards.js';
import { babyjubjub } from '@noble/curves/misc.js';
import { bytesToNumberBE } from '@noble/curves/utils.js';
import { throwWrongType } from '../../errors/argument.js';
import { ConcordatError } from '../../errors/error.js';
import { concatBytes, isBytes, uint64, utf8 } from '../encoding/bytes.js';
import { hash } from '../hashes/hash.js';
import { isInPrimeSubgroup } from './prime-subgroup.js';

export { ORDER, scalarFromBytes, WIDE_LENGTH } from './scalars.js';

/** The error for bytes that do not encode a point of the subgroup. */
export type GroupError = {
  /** The bytes do not encode a point of the subgroup. */
  readonly code: 'GROUP_POINT_INVALID';
  readonly reason: 'not 32 bytes' | 'not canonical, or not on the curve' | 'not in the prime-order subgroup';
};

/** A point of the prime-order subgroup of Baby Jubjub. */
export type GroupPoint = EdwardsPoint;

const { Point } = babyjubjub;
const { Fp } = Point;

/** The neutral element. */
export const ZERO: GroupPoint = Point.ZERO;

/** The length of an encoded point, in bytes. */
export const POINT_LENGTH = 32;

/**
 * Encodes a point in 32 bytes: y little-endian, with the parity of x in the highest bit, as in RFC 8032
 * §5.1.2. This differs from circomlib's `packPoint`, which sets that bit if x > p/2.
 */
export const encodePoint = (point: GroupPoint): Uint8Array =>
  isPoint(point) ? point.toBytes() : throwWrongType('point', 'a point of Baby Jubjub');

/** Whether `value` is a point object of this curve. Accepts any value. */
export const isPoint = (value: unknown): value is GroupPoint => value instanceof Point;

/**
 * Decodes and validates a point. It rejects y ≥ p, a sign bit with x = 0, a y that has no x, and any point
 * with a component of order 2, 4 or 8. Otherwise an element would have several encodings, and a commitment
 * could be shifted by a small-order point that vanishes when multiplied by 8.
 * @throws {@link GroupError} `GROUP_POINT_INVALID`.
 */
export function decodePoint(bytes: Uint8Array): GroupPoint {
  const refuse = (reason: GroupError['reason']): never => {
    throw new ConcordatError<GroupError>(
      { code: 'GROUP_POINT_INVALID', reason },
      `not a group element: ${reason}`,
    );
  };
  if (!isBytes(bytes) || bytes.length !== POINT_LENGTH) return refuse('not 32 bytes');
  let point: GroupPoint;
  try {
    point = Point.fromBytes(bytes, false);
  } catch {
    return refuse('not canonical, or not on the curve');
  }
  return isInPrimeSubgroup(point) ? point : refuse('not in the prime-order subgroup');
}

/**
 * Hashes a public label to a point whose discrete logarithm to any other point is unknown, by try and
 * increment.
 *
 * For counter = 0, 1, …, it reduces the 64 bytes
 * `hash('generator', label, counter, 0) ‖ hash('generator', label, counter, 1)`, big-endian, modulo p to get
 * y. The counter takes 8 bytes and the last part one. For the first y that has an x, it takes the point with
 * even x and multiplies it by the cofactor 8; if that gives the neutral element, it continues. The running
 * time depends on the label.
 */
export function hashToGroup(label: string): GroupPoint {
  // UTF-8 encoding would replace a lone surrogate, so different labels would give the same point.
  if (typeof label !== 'string' || !label.isWellFormed()) return throwWrongType('label', 'well-formed text');
  const tag = utf8(label);
  for (let counter = 0; ; counter++) {
    const half = (index: number) => hash('generator', tag, uint64(counter), Uint8Array.of(index));
    const y = Fp.create(bytesToNumberBE(concatBytes(half(0), half(1))));
    let point: GroupPoint;
    try {
      point = Point.fromBytes(Fp.toBytes(y), false).clearCofactor();
    } catch {
      continue;
    }
    if (!point.is0()) return Point.fromAffine(point.toAffine());
  }
}

/**
 * Returns Σ scalars[i]·points[i] for scalars that may be secret, using noble's constant-time multiplication.
 * noble rejects the scalar 0, so a zero is multiplied as 1 and the product discarded. Skipping the term would
 * reveal through timing which values are zero.
 */
export function linearCombination(points: readonly GroupPoint[], scalars: readonly bigint[]): GroupPoint {
  return points.reduce((sum, point, i) => {
    const isZero = scalars[i] === 0n;
    const product = point.multiply(isZero ? 1n : scalars[i]!);
    return sum.add(isZero ? ZERO : product);
  }, ZERO);
}
