// Arithmetic on the scalars of Baby Jubjub: polynomials and interpolation. This file does not import the
// curve, so that secret sharing bundles without it.
import { Field } from '@noble/curves/abstract/modular.js';
import { bytesToNumberBE } from '@noble/curves/utils.js';
import { ConcordatError } from '../../errors/error.js';
import { expectAnyBytes } from '../encoding/bytes.js';
import { ORDER } from './scalar-codec.js';

export { isScalar, ORDER, SCALAR_LENGTH, scalar } from './scalar-codec.js';

/**
 * The minimum input length of {@link scalarFromBytes}, in bytes: 128 bits more than the order, rounded up.
 */
export const WIDE_LENGTH = 48;

/**
 * Reduces at least {@link WIDE_LENGTH} uniform bytes, big-endian, to a scalar. With 384 bits or more the
 * result is within 2^-128 of uniform; 32 bytes would be visibly biased. Not constant-time.
 * @throws `GROUP_SCALAR_TOO_SHORT`.
 */
export function scalarFromBytes(wide: Uint8Array): bigint {
  if (expectAnyBytes(wide, 'wide').length < WIDE_LENGTH) {
    throw new ConcordatError(
      { code: 'GROUP_SCALAR_TOO_SHORT', least: WIDE_LENGTH, got: wide.length },
      `a scalar takes at least ${WIDE_LENGTH} bytes, got ${wide.length}`,
    );
  }
  return bytesToNumberBE(wide) % ORDER;
}

/** The field of the scalars of Baby Jubjub: integers modulo the prime {@link ORDER}. */
const scalars = Field(ORDER);

/** The sum of two scalars modulo {@link ORDER}. */
export const addScalars = (a: bigint, b: bigint): bigint => scalars.add(a, b);

/** A step of Horner's rule adds only the few bits of x, and a division costs as much as several steps. */
const STEPS_PER_REDUCTION = 64;

/**
 * Evaluates a polynomial at x modulo {@link ORDER}, by Horner's rule. The constant coefficient comes first.
 * Not constant-time.
 */
export function evaluate(coefficients: readonly bigint[], x: number): bigint {
  const at = BigInt(x);
  return coefficients.reduceRight((sum, coefficient, degree) => {
    const next = sum * at + coefficient;
    return degree % STEPS_PER_REDUCTION === 0 ? scalars.create(next) : next;
  }, 0n);
}

/**
 * Barycentric Lagrange interpolation over fixed x-coordinates, for polynomials whose degree is below their
 * number. Everything that depends only on the coordinates is computed once.
 */
export class Interpolation {
  /** 1 / Π (xs[i] − xs[j]), for each i over all other j. */
  readonly #weights: readonly bigint[];

  /** @param xs distinct modulo {@link ORDER} */
  constructor(private readonly xs: readonly number[]) {
    const products = xs.map((xi, i) =>
      xs.reduce((product, xj, j) => (j === i ? product : scalars.create(product * BigInt(xi - xj))), 1n),
    );
    this.#weights = scalars.invertBatch(products);
  }

  /** Returns the weights w with p(x) = Σ w[i]·p(xs[i]). `x` must not be one of the xs. */
  weightsAt(x: number): bigint[] {
    const distances = this.xs.map((xi) => scalars.create(BigInt(x - xi)));
    const whole = distances.reduce((product, distance) => scalars.mul(product, distance), 1n);
    const inverses = scalars.invertBatch(distances);
    return this.#weights.map((weight, i) => scalars.mul(scalars.mul(whole, inverses[i]!), weight));
  }
}

/** Σ weights[i]·values[i] modulo {@link ORDER}. */
export const weightedSum = (weights: readonly bigint[], values: readonly bigint[]): bigint =>
  scalars.create(weights.reduce((sum, weight, i) => sum + weight * values[i]!, 0n));
