import { expectList } from '../../errors/argument.js';
import { ConcordatError } from '../../errors/error.js';
import { equalBytes, isBytes } from '../encoding/bytes.js';
import {
  decodePoint,
  encodePoint,
  type GroupPoint,
  hashToGroup,
  linearCombination,
  ORDER,
  scalarFromBytes,
  ZERO,
} from '../groups/babyjubjub.js';
import { MAX_VALUES } from '../groups/scalar-codec.js';
import { isScalar } from '../groups/scalars.js';

export { MAX_VALUES, ORDER };

/** The errors of committing. They never contain the values, which are secret. */
export type PedersenError =
  /** The value at `index` is not a bigint in [0, order). */
  | { readonly code: 'PEDERSEN_VALUE_OUT_OF_RANGE'; readonly index: number }
  /** The blinding is not a bigint in [0, order). */
  | { readonly code: 'PEDERSEN_BLINDING_OUT_OF_RANGE' }
  /** There are more than {@link MAX_VALUES} values. */
  | { readonly code: 'PEDERSEN_TOO_MANY_VALUES'; readonly limit: number; readonly got: number };

const BLINDING_LABEL = 'concordat/1/pedersen/blinding';
const valueLabel = (index: number): string => `concordat/1/pedersen/value/${index}`;

/**
 * The number of value generators that get a precomputed table of multiples, for speed. noble builds each
 * table when its generator is first multiplied.
 */
const TABLES = 64;
/** The window width of those tables, in bits. A wider one takes longer to build and is no faster to use. */
const WINDOW = 6;

/** Generators are cached at first use, because hashing to the group takes milliseconds. */
let blindingGenerator: GroupPoint | undefined;
const valueGenerators: GroupPoint[] = [];

/** The generators of a commitment to `count` values. */
export interface Generators {
  /** The generator H for the blinding. */
  readonly blinding: GroupPoint;
  /** The generators G_0 … G_(count−1) for the values. */
  readonly values: readonly GroupPoint[];
}

/**
 * Returns the generators for `count` values. Each is hashed to the group from its own label:
 * `concordat/1/pedersen/blinding`, or `concordat/1/pedersen/value/0`, `…/1` and so on. Nobody therefore knows
 * a linear relation between them, which would allow opening a commitment to anything.
 * @throws {@link PedersenError} `PEDERSEN_TOO_MANY_VALUES` above {@link MAX_VALUES}.
 */
export function generators(count: number): Generators {
  if (!Number.isSafeInteger(count) || count < 0 || count > MAX_VALUES) {
    throw new ConcordatError<PedersenError>(
      { code: 'PEDERSEN_TOO_MANY_VALUES', limit: MAX_VALUES, got: count },
      `a commitment takes 0 to ${MAX_VALUES} values`,
    );
  }
  blindingGenerator ??= hashToGroup(BLINDING_LABEL).precompute(WINDOW);
  for (let index = valueGenerators.length; index < count; index++) {
    const generator = hashToGroup(valueLabel(index));
    valueGenerators.push(index < TABLES ? generator.precompute(WINDOW) : generator);
  }
  return { blinding: blindingGenerator, values: valueGenerators.slice(0, count) };
}

/**
 * Computes the Pedersen vector commitment `blinding·H + Σ values[i]·G_i` on Baby Jubjub, encoded in 32 bytes.
 *
 * It is perfectly hiding if `blinding` is uniform and used once, and binding if discrete logarithms in the
 * group are hard. The sum of two commitments commits to the sum of their vectors modulo {@link ORDER}.
 *
 * The number of values is not bound, since a trailing zero changes nothing, so both sides must know it.
 * Callers must bound the values so that sums do not wrap. Constant time is not guaranteed, because noble
 * computes with bigints.
 *
 * @param values integers in [0, {@link ORDER})
 * @param blinding an integer in the same range, as from the function `blinding`
 * @throws {@link PedersenError} if there are more than {@link MAX_VALUES} values, or a scalar is out of
 * range. Scalars are not reduced, since that would give a commitment two openings.
 */
export function commit(values: readonly bigint[], blinding: bigint): Uint8Array {
  const { blinding: h, values: g } = generators(expectList(values, 'values').length);
  const bad = values.findIndex((value) => !isScalar(value));
  if (bad >= 0) {
    throw new ConcordatError<PedersenError>(
      { code: 'PEDERSEN_VALUE_OUT_OF_RANGE', index: bad },
      `value ${bad} is not an integer in [0, group order)`,
    );
  }
  if (!isScalar(blinding)) {
    throw new ConcordatError<PedersenError>(
      { code: 'PEDERSEN_BLINDING_OUT_OF_RANGE' },
      'the blinding is not an integer in [0, group order)',
    );
  }
  return encodePoint(linearCombination([h, ...g], [blinding, ...values]));
}

/**
 * Checks that `commitment` opens to these values and this blinding. Returns false for malformed or
 * out-of-range input and never throws. It compares encodings, so a non-canonical commitment fails too.
 */
export function verify(commitment: Uint8Array, values: readonly bigint[], blinding: bigint): boolean {
  if (!isBytes(commitment) || !isScalar(blinding)) return false;
  if (!Array.isArray(values) || values.length > MAX_VALUES) return false;
  // `findIndex`, because `every` skips the holes of a sparse array.
  if (values.findIndex((value) => !isScalar(value)) >= 0) return false;
  return equalBytes(commit(values, blinding), commitment);
}

/**
 * Checks an opening that is no secret, of at most {@link MAX_VALUES} values. It gives the verdict of
 * {@link verify}, but its time depends on the scalars, so it is faster for small values.
 */
export function verifyPublic(commitment: Uint8Array, values: readonly bigint[], blinding: bigint): boolean {
  if (![...values, blinding].every(isScalar)) return false;
  const { blinding: h, values: g } = generators(values.length);
  const point = values.reduce(
    (sum, value, i) => sum.add(g[i]!.multiplyUnsafe(value)),
    h.multiplyUnsafe(blinding),
  );
  return equalBytes(encodePoint(point), commitment);
}

/**
 * Adds two commitments. The result commits to the sum of the vectors under the sum of the blindings, modulo
 * {@link ORDER}.
 * @throws `GroupError` `GROUP_POINT_INVALID`.
 */
export function add(a: Uint8Array, b: Uint8Array): Uint8Array {
  return addAll([a, b]);
}

/**
 * Adds any number of commitments, each of which must be a point of the subgroup.
 * @throws `GroupError` `GROUP_POINT_INVALID`.
 */
export function addAll(commitments: readonly Uint8Array[]): Uint8Array {
  return encodePoint(commitments.reduce((sum, commitment) => sum.add(decodePoint(commitment)), ZERO));
}

/**
 * Reduces at least 48 uniform secret bytes to a blinding with negligible bias. Use it for one commitment
 * only.
 * @throws `GroupError` `GROUP_SCALAR_TOO_SHORT`.
 */
export const blinding = (wideBytes: Uint8Array): bigint => scalarFromBytes(wideBytes);
