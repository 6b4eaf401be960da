// Verifiable secret sharing (VSS) of vectors on Baby Jubjub, after Pedersen (1991), over a given basis of
// generators. It builds on shamir.ts and pedersen.ts in this folder.
import { expectList, expectObject, throwWrongType } from '../../errors/argument.js';
import { ConcordatError, messageOf } from '../../errors/error.js';
import { expectBytes } from '../encoding/bytes.js';
import {
  decodePoint,
  encodePoint,
  type GroupPoint,
  linearCombination,
  WIDE_LENGTH,
} from '../groups/babyjubjub.js';
import { addScalars, evaluate, Interpolation, isScalar, weightedSum } from '../groups/scalars.js';
import type { Basis } from './basis.js';
import {
  expectThreshold,
  isCoordinate,
  MAX_SHARES,
  polynomialOf,
  type SharingOptions,
  weightsAt,
} from './shamir.js';

/** @internal */
export { type Basis, pedersen } from './basis.js';

/** The errors of dealing, decoding or adding sharings. */
export type SharingError =
  /** The number of commitments differs from the threshold. */
  | { readonly code: 'SHARING_WRONG_DEGREE'; readonly expected: number; readonly got: number }
  /** The commitment at position `which` is not a canonical point of the subgroup. */
  | { readonly code: 'SHARING_POINT_INVALID'; readonly which: number }
  /**
   * The last commitment is the neutral element, so fewer shares than the threshold would reveal the secret.
   */
  | { readonly code: 'SHARING_DEGREE_TOO_LOW' }
  /** The number of secrets differs from the number of generators. */
  | { readonly code: 'SHARING_WRONG_WIDTH'; readonly expected: number; readonly got: number }
  /** The sharings or shares are incompatible, or there are none. */
  | {
      readonly code: 'SHARING_NOT_SUMMABLE';
      readonly reason: 'nothing to add' | 'different places' | 'different thresholds' | 'different bases';
    };

function throwSharingError(detail: SharingError, options?: ErrorOptions): never {
  throw new ConcordatError<SharingError>(detail, messageOf(detail), options);
}

/** One holder's secret shares of several scalars: the value of each scalar's polynomial at x. */
export interface VectorShare {
  /** The holder's x-coordinate, from 1. */
  readonly x: number;
  /** One value per generator of the basis. In a Pedersen sharing, the last is the share of the blinding. */
  readonly ys: readonly bigint[];
}

/** A dealer's output: the public commitments and one share per holder. */
export interface VerifiableSharing {
  /**
   * The `threshold` public commitments to the coefficients, 32 bytes each, starting with the constant term.
   */
  readonly commitments: Uint8Array[];
  /** The shares at x = 1, 2, …, each for its holder alone. */
  readonly shares: VectorShare[];
}

/**
 * Shares each secret with its own polynomial of degree threshold − 1, and commits to the coefficients.
 * Commitment j is Σ (coefficient j of polynomial i)·(generator i), so the first one commits to the secrets.
 *
 * Each receiver must check its share with {@link SharingCommitments.verify}. The arithmetic is not
 * constant-time, and the scalars are bigints that cannot be erased.
 *
 * @param secrets one per generator. With {@link pedersen} the last is the blinding; to open an existing
 * commitment through this sharing, pass that commitment's blinding.
 * @param options as for `shamir.split`, with the randomness for each scalar concatenated
 * @throws {@link SharingError} `SHARING_WRONG_WIDTH`, or `SHARING_DEGREE_TOO_LOW` if all leading coefficients
 * are zero, which is negligible for random bytes; `ShamirError`; `BytesError` `BYTES_WRONG_LENGTH`.
 * @internal
 */
export function deal(basis: Basis, secrets: readonly bigint[], options: SharingOptions): VerifiableSharing {
  const { threshold, shares } = expectObject(options, 'options');

  expectThreshold(threshold, shares);
  if (expectList(secrets, 'secrets').length !== basis.length) {
    throwSharingError({ code: 'SHARING_WRONG_WIDTH', expected: basis.length, got: secrets.length });
  }
  const each = (threshold - 1) * WIDE_LENGTH;
  const wide = expectBytes(options.coefficients, each * basis.length, 'coefficients');
  const polynomials = secrets.map((secret, i) =>
    polynomialOf(secret, threshold, wide.subarray(i * each, (i + 1) * each)),
  );
  const points = Array.from({ length: threshold }, (_, j) =>
    linearCombination(
      basis,
      polynomials.map((polynomial) => polynomial[j]!),
    ),
  );
  if (points.at(-1)!.is0()) throwSharingError({ code: 'SHARING_DEGREE_TOO_LOW' });
  return {
    commitments: points.map(encodePoint),
    shares: Array.from({ length: shares }, (_, i) => ({
      x: i + 1,
      ys: polynomials.map((polynomial) => evaluate(polynomial, i + 1)),
    })),
  };
}

/**
 * Reconstructs the scalars from exactly `threshold` shares with distinct x-coordinates, without verifying
 * them.
 */
function combine(shares: readonly VectorShare[]): bigint[] {
  const weights = weightsAt(
    shares.map((share) => share.x),
    shares.length,
  );
  return weightedShares(weights, shares);
}

/** Returns the weighted sum of the shares, for each secret. */
function weightedShares(weights: readonly bigint[], shares: readonly VectorShare[]): bigint[] {
  return shares[0]!.ys.map((_, i) =>
    weightedSum(
      weights,
      shares.map((share) => share.ys[i]!),
    ),
  );
}

/**
 * A dealer's decoded and validated commitments, against which shares are verified. Decoding checks the
 * subgroup of each point and costs far more than verifying a share, so it is done once.
 */
export class SharingCommitments {
  /**
   * The generators of the commitments.
   * @internal
   */
  readonly basis: Basis;
  readonly #points: readonly GroupPoint[];
  /** Up to `threshold` verified shares, by x-coordinate. They are secret until released. */
  readonly #verified = new Map<number, VectorShare>();
  /** The interpolation over the verified shares, created once there are enough. */
  #interpolation: Interpolation | null = null;

  private constructor(basis: Basis, points: readonly GroupPoint[]) {
    this.basis = basis;
    this.#points = points;
  }

  /**
   * Decodes and validates the commitments of an untrusted dealer.
   *
   * There must be exactly `threshold`, which is checked before any is decoded. With more, `threshold` shares
   * could not reconstruct the secret. With fewer, or with a neutral last one, the degree is lower and fewer
   * holders could. Every point must be canonical and in the prime-order subgroup; otherwise a sharing would
   * have several encodings, and a small-order component would make verification depend on the share's
   * x-coordinate.
   *
   * @throws {@link SharingError} `SHARING_WRONG_DEGREE`, `SHARING_POINT_INVALID`, `SHARING_DEGREE_TOO_LOW`.
   * @internal
   */
  static decode(basis: Basis, threshold: number, encoded: readonly Uint8Array[]): SharingCommitments {
    const got = Array.isArray(encoded) ? encoded.length : 0;
    if (got !== threshold || got === 0) {
      throwSharingError({ code: 'SHARING_WRONG_DEGREE', expected: threshold, got });
    }
    // `Array.from`, because `map` skips the holes of a sparse array.
    const points = Array.from(encoded, (bytes, which) => {
      try {
        return decodePoint(bytes);
      } catch (cause) {
        return throwSharingError({ code: 'SHARING_POINT_INVALID', which }, { cause });
      }
    });
    if (points.at(-1)!.is0()) throwSharingError({ code: 'SHARING_DEGREE_TOO_LOW' });
    return new SharingCommitments(basis, points);
  }

  /**
   * Adds the commitments of several dealers. The sums of their shares verify against the result. Leading
   * coefficients that cancel out are not rejected, since a dealer would have to know the others' coefficients
   * to cause that.
   * @throws {@link SharingError} `SHARING_NOT_SUMMABLE`.
   */
  static sum(sharings: readonly SharingCommitments[]): SharingCommitments {
    const [first, ...rest] = sharings;
    if (!first) return throwSharingError({ code: 'SHARING_NOT_SUMMABLE', reason: 'nothing to add' });
    for (const { basis, threshold } of rest) {
      if (threshold !== first.threshold) {
        throwSharingError({ code: 'SHARING_NOT_SUMMABLE', reason: 'different thresholds' });
      }
      if (basis.length !== first.basis.length || basis.some((g, i) => !g.equals(first.basis[i]!))) {
        throwSharingError({ code: 'SHARING_NOT_SUMMABLE', reason: 'different bases' });
      }
    }
    const points = first.#points.map((point, j) =>
      rest.reduce((sum, other) => sum.add(other.#points[j]!), point),
    );
    return new SharingCommitments(first.basis, points);
  }

  /** The number of shares that reconstruct the secrets: the degree plus one. */
  get threshold(): number {
    return this.#points.length;
  }

  /** The commitment to the secrets, 32 bytes. In a Pedersen sharing, `pedersen.verify` checks its opening. */
  get commitment(): Uint8Array {
    return encodePoint(this.#points[0]!);
  }

  /**
   * Whether `scalars` are the secrets that were shared, with the blinding last in a Pedersen sharing. Returns
   * false for malformed input and never throws.
   */
  opens(scalars: readonly bigint[]): boolean {
    return this.#isVector(scalars) && linearCombination(this.basis, scalars).equals(this.#points[0]!);
  }

  /**
   * Verifies a share: Σ ys[i]·(generator i) = Σ x^j·(commitment j). Returns false for malformed or
   * out-of-range input and never throws.
   *
   * Once `threshold` shares are verified, further ones are compared with their interpolation, which takes a
   * fiftieth of the time. This accepts the same shares: the interpolated share satisfies the equation, and a
   * second solution would reveal a relation between the generators.
   */
  verify(share: VectorShare): boolean {
    if (!isCoordinate(share?.x) || !this.#isVector(share.ys)) return false;
    const known = this.#verified.get(share.x)?.ys ?? this.#interpolated(share.x);
    if (known) return known.every((y, i) => y === share.ys[i]);
    if (!this.#satisfiesEquation(share)) return false;
    this.#verified.set(share.x, { x: share.x, ys: [...share.ys] });
    return true;
  }

  /** Interpolates the share at x from the verified shares. Returns null if there are too few. */
  #interpolated(x: number): bigint[] | null {
    if (this.#verified.size < this.threshold) return null;
    this.#interpolation ??= new Interpolation([...this.#verified.keys()]);
    return weightedShares(this.#interpolation.weightsAt(x), [...this.#verified.values()]);
  }

  #satisfiesEquation(share: VectorShare): boolean {
    // Horner's rule on the commitments. x is public and has few bits, so each step takes only a few
    // doublings.
    const x = BigInt(share.x);
    const value = this.#points.reduceRight((sum, point) => sum.multiplyUnsafe(x).add(point));
    return linearCombination(this.basis, share.ys).equals(value);
  }

  /**
   * Reconstructs the shared scalars from untrusted candidates. It succeeds if at least
   * {@link SharingCommitments.threshold} of them are valid shares with distinct x-coordinates, and returns
   * undefined if too few remain. Any valid subset gives the same result.
   *
   * It first combines unverified shares and checks the result against the first commitment, which is binding.
   * Only if that fails does it verify each share, so a Byzantine holder can cost only time.
   */
  recover(candidates: readonly VectorShare[]): bigint[] | undefined {
    const formed = expectList(candidates, 'candidates', MAX_SHARES).filter(
      (share) => isCoordinate(share?.x) && this.#isVector(share.ys),
    );
    const first = this.#selectShares(formed);
    if (first.length < this.threshold) return undefined;
    const scalars = combine(first);
    if (this.opens(scalars)) return scalars;
    const honest = this.#selectShares(formed, (share) => this.verify(share));
    return honest.length < this.threshold ? undefined : combine(honest);
  }

  /**
   * Selects the first `threshold` shares with distinct x-coordinates that pass `fits`. It stops calling
   * `fits` once it has enough.
   */
  #selectShares(shares: readonly VectorShare[], fits = (_: VectorShare) => true): VectorShare[] {
    const byCoordinate = new Map<number, VectorShare>();
    for (const share of shares) {
      if (byCoordinate.size < this.threshold && !byCoordinate.has(share.x) && fits(share)) {
        byCoordinate.set(share.x, share);
      }
    }
    return [...byCoordinate.values()];
  }

  #isVector(scalars: unknown): boolean {
    return isVector(scalars) && scalars.length === this.basis.length;
  }
}

/**
 * Whether `scalars` is an array of scalars. Uses `findIndex`, because `every` skips the holes of a sparse
 * array.
 */
const isVector = (scalars: unknown): scalars is readonly bigint[] =>
  Array.isArray(scalars) && scalars.findIndex((value) => !isScalar(value)) < 0;

/**
 * Adds one holder's shares from several dealers, which gives its share of the sum of their secrets.
 * @throws {@link SharingError} `SHARING_NOT_SUMMABLE`, or `ArgumentError` if the argument is not a list of
 * shares.
 */
export function addShares(shares: readonly VectorShare[]): VectorShare {
  expectList(shares, 'shares', MAX_SHARES);
  if (shares.findIndex((share) => !isCoordinate(share?.x) || !isVector(share.ys)) >= 0) {
    return throwWrongType('shares', 'a list of shares');
  }
  const [first, ...rest] = shares;
  if (!first) return throwSharingError({ code: 'SHARING_NOT_SUMMABLE', reason: 'nothing to add' });
  for (const { x, ys } of rest) {
    if (x !== first.x) throwSharingError({ code: 'SHARING_NOT_SUMMABLE', reason: 'different places' });
    if (ys.length !== first.ys.length) {
      throwSharingError({ code: 'SHARING_NOT_SUMMABLE', reason: 'different bases' });
    }
  }
  return { x: first.x, ys: first.ys.map((y, i) => rest.reduce((sum, { ys }) => addScalars(sum, ys[i]!), y)) };
}
