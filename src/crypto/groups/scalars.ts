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
 * Returns an integer that equals Π (x − xs[j]) modulo {@link ORDER}, over all j except `skipped`. The
 * factors are small, so they are multiplied as numbers for as long as that is exact.
 */
function productOfDistances(x: number, xs: readonly number[], skipped = -1): bigint {
  let product = 1n;
  let pending = 1;
  for (let j = 0; j < xs.length; j++) {
    if (j === skipped) continue;
    const distance = x - xs[j]!;
    if (Number.isSafeInteger(pending * distance)) {
      pending *= distance;
    } else {
      product = (product * BigInt(pending)) % ORDER;
      pending = distance;
    }
  }
  return product * BigInt(pending);
}

/**
 * Barycentric Lagrange interpolation over fixed x-coordinates, for polynomials whose degree is below their
 * number. The coordinates are public, and everything that depends only on them is computed once.
 */
export class Interpolation {
  /** Π (xs[i] − xs[j]), for each i over all other j. */
  readonly #products: readonly bigint[];

  /** @param xs distinct modulo {@link ORDER} */
  constructor(private readonly xs: readonly number[]) {
    this.#products = xs.map((xi, i) => productOfDistances(xi, xs, i));
  }

  /** Returns the weights w with p(x) = Σ w[i]·p(xs[i]). `x` must not be one of the xs. */
  weightsAt(x: number): bigint[] {
    const divisors = this.xs.map((xi, i) => this.#products[i]! * BigInt(x - xi));
    return quotients(productOfDistances(x, this.xs), divisors);
  }
}

/**
 * Divides one integer by each of several, modulo {@link ORDER}, with one inversion (Montgomery's trick).
 * Inverting them all and then multiplying would take two more reductions for each.
 */
function quotients(dividend: bigint, divisors: readonly bigint[]): bigint[] {
  const productsBefore = [1n];
  for (const divisor of divisors) productsBefore.push((productsBefore.at(-1)! * divisor) % ORDER);

  const results = new Array<bigint>(divisors.length);
  // The dividend over the product of the divisors up to i.
  let quotient = (dividend * scalars.inv(productsBefore.at(-1)!)) % ORDER;
  for (let i = divisors.length - 1; i >= 0; i--) {
    results[i] = scalars.mul(quotient, productsBefore[i]!);
    quotient = (quotient * divisors[i]!) % ORDER;
  }
  return results;
}

/** Σ weights[i]·values[i] modulo {@link ORDER}. */
export const weightedSum = (weights: readonly bigint[], values: readonly bigint[]): bigint =>
  scalars.create(weights.reduce((sum, weight, i) => sum + weight * values[i]!, 0n));
