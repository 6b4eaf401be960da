import { expectObject } from '../../errors/argument.js';
import { ConcordatError, messageOf } from '../../errors/error.js';
import { expectBytes } from '../encoding/bytes.js';
import { evaluate, Interpolation, isScalar, scalarFromBytes, WIDE_LENGTH } from '../groups/scalars.js';

/** The errors of splitting or combining. They never contain a secret or a share. */
export type ShamirError =
  /** The parameters do not satisfy 1 ≤ threshold ≤ shares ≤ {@link MAX_SHARES}. */
  | {
      readonly code: 'SHAMIR_BAD_THRESHOLD';
      readonly threshold: number;
      readonly shares: number;
      readonly limit: number;
    }
  /** The secret is not a bigint in [0, order). */
  | { readonly code: 'SHAMIR_SECRET_OUT_OF_RANGE' }
  /** The number of shares differs from the threshold. */
  | { readonly code: 'SHAMIR_WRONG_COUNT'; readonly expected: number; readonly got: number }
  /** The share at position `which` has an x outside 1 … {@link MAX_SHARES}. */
  | { readonly code: 'SHAMIR_X_OUT_OF_RANGE'; readonly which: number }
  /** Two shares have the same x. */
  | { readonly code: 'SHAMIR_X_TWICE'; readonly x: number };

function throwShamirError(detail: ShamirError): never {
  throw new ConcordatError<ShamirError>(detail, messageOf(detail));
}

/** The maximum number of shares, and the largest x. */
export const MAX_SHARES = 2 ** 16;

/** A secret share: a point (x, y) on the sharing polynomial. */
export interface Share {
  /** The holder's x-coordinate, 1 … {@link MAX_SHARES}. The secret is at 0. */
  readonly x: number;
  /** The polynomial's value at x, in [0, order). */
  readonly y: bigint;
}

/** The parameters of a sharing. */
export interface SharingOptions {
  /**
   * The number of shares that reconstruct the secret; fewer reveal nothing. Use f + 1 against f Byzantine
   * holders.
   */
  readonly threshold: number;
  /** The number of shares to create. */
  readonly shares: number;
  /**
   * The randomness, which the caller supplies because the core draws none: {@link WIDE_LENGTH} bytes for each
   * of the threshold − 1 non-constant coefficients. It must be uniform, secret and used only once.
   */
  readonly coefficients: Uint8Array;
}

/**
 * Whether x is a valid x-coordinate for a share. Zero is not, because a share there would dictate the secret.
 */
export const isCoordinate = (x: unknown): x is number =>
  Number.isSafeInteger(x) && (x as number) >= 1 && (x as number) <= MAX_SHARES;

/**
 * Checks that 1 ≤ threshold ≤ shares ≤ {@link MAX_SHARES}.
 * @throws {@link ShamirError} `SHAMIR_BAD_THRESHOLD`.
 */
export function expectThreshold(threshold: number, shares: number): void {
  const fits = Number.isSafeInteger(threshold) && Number.isSafeInteger(shares);
  if (!fits || threshold < 1 || threshold > shares || shares > MAX_SHARES) {
    throwShamirError({ code: 'SHAMIR_BAD_THRESHOLD', threshold, shares, limit: MAX_SHARES });
  }
}

/**
 * Returns the `threshold` coefficients of a sharing polynomial: `secret`, then one per {@link WIDE_LENGTH}
 * bytes of `randomness`.
 * @throws {@link ShamirError} `SHAMIR_SECRET_OUT_OF_RANGE`, or `BytesError` `BYTES_WRONG_LENGTH`.
 */
export function polynomialOf(secret: bigint, threshold: number, randomness: Uint8Array): bigint[] {
  if (!isScalar(secret)) throwShamirError({ code: 'SHAMIR_SECRET_OUT_OF_RANGE' });
  const wide = expectBytes(randomness, (threshold - 1) * WIDE_LENGTH, 'coefficients');
  const coefficient = (i: number) => scalarFromBytes(wide.subarray(i * WIDE_LENGTH, (i + 1) * WIDE_LENGTH));
  return [secret, ...Array.from({ length: threshold - 1 }, (_, i) => coefficient(i))];
}

/**
 * Splits a secret into shares (Shamir 1979), deterministically. The shares are the values at x = 1 … shares
 * of a polynomial of degree threshold − 1 over the scalars of Baby Jubjub, whose value at 0 is the secret.
 *
 * Fewer than `threshold` shares are independent of the secret, up to the coefficients' bias of 2^-128, even
 * against unbounded computing power. A zero leading coefficient is allowed, because excluding it would leak
 * information.
 *
 * Holders cannot check their shares; use verifiable-sharing.ts if the dealer is untrusted. The arithmetic is
 * not constant-time, and the secret and coefficients are bigints that cannot be erased.
 *
 * @throws {@link ShamirError} `SHAMIR_BAD_THRESHOLD` or `SHAMIR_SECRET_OUT_OF_RANGE`; `BytesError`
 * `BYTES_WRONG_LENGTH` for the wrong amount of randomness; `ArgumentError` without options.
 */
export function split(secret: bigint, options: SharingOptions): Share[] {
  const { threshold, shares, coefficients } = expectObject(options, 'options');
  expectThreshold(threshold, shares);
  const polynomial = polynomialOf(secret, threshold, coefficients);
  return Array.from({ length: shares }, (_, i) => ({ x: i + 1, y: evaluate(polynomial, i + 1) }));
}

/**
 * Checks that the number of shares equals the threshold and is bounded, since a sparse array can have any
 * length.
 */
function expectCount(got: number, threshold: number): void {
  if (got !== threshold || got < 1 || got > MAX_SHARES) {
    throwShamirError({ code: 'SHAMIR_WRONG_COUNT', expected: threshold, got });
  }
}

/**
 * Returns the Lagrange coefficients that reconstruct a secret from the shares at these x-coordinates.
 * @throws {@link ShamirError} unless there are exactly `threshold` coordinates, all distinct and in range.
 */
export function weightsAt(xs: readonly number[], threshold: number): bigint[] {
  expectCount(xs.length, threshold);
  const seen = new Set<number>();
  for (const [which, x] of xs.entries()) {
    if (!isCoordinate(x)) throwShamirError({ code: 'SHAMIR_X_OUT_OF_RANGE', which });
    if (seen.has(x)) throwShamirError({ code: 'SHAMIR_X_TWICE', x });
    seen.add(x);
  }
  return new Interpolation(xs).weightsAt(0);
}
