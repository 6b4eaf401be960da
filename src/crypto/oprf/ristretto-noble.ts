import { mulAddUnsafe, pippenger } from '@noble/curves/abstract/curve.js';
import { ristretto255, ristretto255_hasher } from '@noble/curves/ed25519.js';
import { bytesToNumberLE } from '@noble/curves/utils.js';
import { unlessRefused } from '../../errors/error.js';
import { expectBytes } from '../encoding/bytes.js';
import { expectScalar, expectTerms, expectWeights, ORDER, type Ristretto, refuse } from './ristretto.js';

const { Point } = ristretto255;
type Point = typeof Point.BASE;

function decode(bytes: Uint8Array): Point {
  try {
    return Point.fromBytes(bytes);
  } catch {
    return refuse({ code: 'OPRF_BAD_ELEMENT' });
  }
}

const times = (scalar: bigint, point: Point): Point => (scalar === 0n ? Point.ZERO : point.multiply(scalar));

/** From this many terms on, a sum uses Pippenger's method, which keeps no table for each term. */
const MANY_TERMS = 512;

/**
 * The JavaScript backend, on noble. It runs everywhere without loading, and is several times slower than
 * libsodium.
 */
export const nobleRistretto: Ristretto = {
  name: 'noble',
  isElement: (bytes) => unlessRefused(() => !decode(bytes).is0()) ?? false,
  fromUniform: (bytes) => ristretto255_hasher.deriveToCurve!(expectBytes(bytes, 64, 'bytes')).toBytes(),
  multiply: (scalar, element) => times(expectScalar(scalar), decode(element)).toBytes(),
  multiplyBase: (scalar) => times(expectScalar(scalar), Point.BASE).toBytes(),
  add: (a, b) => decode(a).add(decode(b)).toBytes(),
  addMultiples(elements, scalars, base) {
    expectTerms(scalars, elements);
    const point = decode(base);
    // A table of the base's multiples pays for itself after a few products, and a wider one after about a
    // hundred.
    if (scalars.length > 8) point.precompute(scalars.length > 128 ? 6 : 4);
    return scalars.map((scalar, i) => decode(elements[i]!).add(times(scalar, point)).toBytes());
  },
  weightedSum(weights, elements) {
    expectWeights(weights, elements);
    return weights
      .reduce((sum, weight, i) => sum.add(times(bytesToNumberLE(weight), decode(elements[i]!))), Point.ZERO)
      .toBytes();
  },
  sum(scalars, elements) {
    expectTerms(scalars, elements);
    const isNegative = scalars.map((scalar) => scalar > ORDER / 2n);
    const magnitudes = scalars.map((scalar, i) => (isNegative[i] ? ORDER - scalar : scalar));
    const points = scalars.map((_, i) =>
      isNegative[i] ? decode(elements[i]!).negate() : decode(elements[i]!),
    );
    return (scalars.length < MANY_TERMS ? mulAddUnsafe : pippenger)(Point, points, magnitudes).toBytes();
  },
};
