import { type EdwardsPoint, edwards } from '@noble/curves/abstract/edwards.js';
import { tonelliShanks } from '@noble/curves/abstract/modular.js';
import { babyjubjub } from '@noble/curves/misc.js';
import { arithmeticOf, type EdwardsArithmetic } from '../hashes/edwards.js';

const { Point } = babyjubjub;
const { Fp, Fn } = Point;

/** Sums of multiples on Baby Jubjub, and powers in its field. */
export const arithmetic: () => EdwardsArithmetic = arithmeticOf(Point);

/** noble's curve once more, whose square roots take their powers from {@link arithmetic}. */
function decoding(): typeof Point {
  const pow = (base: bigint, exponent: bigint): bigint => arithmetic().pow(base, exponent);
  const field = Object.create(Object.getPrototypeOf(Fp), {
    ...Object.getOwnPropertyDescriptors(Fp),
    pow: { value: pow },
  });
  const sqrt = tonelliShanks(Fp.ORDER);
  const uvRatio = (u: bigint, v: bigint) => ({
    isValid: true,
    value: sqrt<bigint>(field, Fp.mul(u, pow(v, Fp.ORDER - 2n))),
  });
  return edwards(Point.CURVE(), { Fp, Fn, uvRatio });
}

let decoder: typeof Point | undefined;

/**
 * The point of the curve, of any order, that has this canonical encoding.
 * @throws an error of noble's when there is none
 */
export function curvePoint(bytes: Uint8Array): EdwardsPoint {
  decoder ??= decoding();
  return Point.fromAffine(decoder.fromBytes(bytes, false).toAffine());
}
