import { ristretto255, ristretto255_hasher } from '@noble/curves/ed25519.js';
import { bytesToNumberLE } from '@noble/curves/utils.js';
import { expectBytes } from '../encoding/bytes.js';
import { unlessRefused } from '../encoding/error.js';
import { expectScalar, expectTerms, expectWeights, type Ristretto, refuse } from './ristretto.js';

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

/** The group by noble alone, in JavaScript: it runs everywhere, and the others are held to it. */
export const nobleRistretto: Ristretto = {
  name: 'noble',
  isElement: (bytes) => unlessRefused(() => !decode(bytes).is0()) ?? false,
  fromUniform: (bytes) => ristretto255_hasher.deriveToCurve!(expectBytes(bytes, 64, 'bytes')).toBytes(),
  multiply: (scalar, element) => times(expectScalar(scalar), decode(element)).toBytes(),
  multiplyBase: (scalar) => times(expectScalar(scalar), Point.BASE).toBytes(),
  add: (a, b) => decode(a).add(decode(b)).toBytes(),
  shift(elements, scalars, base) {
    expectTerms(scalars, elements);
    const point = decode(base);
    if (scalars.length > 8) point.precompute(4);
    return scalars.map((scalar, i) => decode(elements[i]!).add(times(scalar, point)).toBytes());
  },
  weigh(weights, elements) {
    expectWeights(weights, elements);
    return weights
      .reduce((sum, weight, i) => sum.add(times(bytesToNumberLE(weight), decode(elements[i]!))), Point.ZERO)
      .toBytes();
  },
  sum(scalars, elements) {
    expectTerms(scalars, elements);
    return scalars
      .reduce((sum, scalar, i) => sum.add(decode(elements[i]!).multiplyUnsafe(scalar)), Point.ZERO)
      .toBytes();
  },
};
