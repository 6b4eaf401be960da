import { type Fp2 as Pair, psiFrobenius } from '@noble/curves/abstract/tower.js';
import type { WeierstrassPoint } from '@noble/curves/abstract/weierstrass.js';
import { bn254 } from '@noble/curves/bn254.js';
import { bytesToNumberBE, numberToBytesBE } from '@noble/curves/utils.js';
import { joinBytes } from '../encoding/bytes.js';
import { type ProofError, throwProofError } from './error.js';

// bn254 has no standard point encoding. Ours is x big-endian, in G2 with the imaginary part first as in
// EIP-197, and `sgn0` of y (RFC 9380 §4.1) in the highest bit. Infinity cannot be encoded.

/** A point of the first group. */
export type G1 = WeierstrassPoint<bigint>;
/** A point of the second group. */
export type G2 = WeierstrassPoint<Pair>;

const { Fp, Fp2 } = bn254.fields;
const SIGN = 1n << 255n;

const refuse = (what: string, reason: Extract<ProofError, { what: string }>['reason']): never =>
  throwProofError({ code: 'PROOF_POINT_INVALID', what, reason });
const signOf = ({ c0, c1 }: Pair): bigint => (c0 === 0n ? c1 : c0) & 1n;
const coordinate = (x: bigint, what: string): bigint =>
  x >= 0n && x < Fp.ORDER ? x : refuse(what, 'not canonical');
const ySquared1 = (x: bigint): bigint => Fp.create(x * x * x + 3n);
const ySquared2 = (x: Pair): Pair => Fp2.add(Fp2.mul(Fp2.sqr(x), x), bn254.G2.Point.CURVE().b);

function rootOf<T>(field: { sqrt(square: T): T }, square: T, what: string): T {
  try {
    return field.sqrt(square);
  } catch {
    return refuse(what, 'not on the curve');
  }
}

/** The parameter u of the BN curve. */
const SEED = 4965661367192848881n;
let frobenius: ReturnType<typeof psiFrobenius> | undefined;

/**
 * Tests membership in G2 by (u + 1)·P + ψ(u·P) + ψ²(u·P) = ψ³(2u·P), after Dai, Lin, Zhao and Zhou (ePrint
 * 2022/348). It takes half the doublings of noble's test. It is exact, since the degree of this map is a
 * multiple of the subgroup's order and coprime to the cofactor.
 */
function isInSubgroup(point: G2): boolean {
  frobenius ??= psiFrobenius(Fp, Fp2, Fp2.NONRESIDUE);
  const { G2psi } = frobenius;
  const psi = (of: G2): G2 => G2psi(bn254.G2.Point, of);
  const multiple = point.multiplyUnsafe(SEED);
  const once = psi(multiple);
  const twice = psi(once);
  return point.add(multiple).add(once).add(twice).equals(psi(twice).double());
}

/**
 * Validates coordinates as a point of G1, which is the whole curve.
 * @throws `PROOF_POINT_INVALID`
 */
export function g1At(x: bigint, y: bigint, what: string): G1 {
  if (Fp.sqr(coordinate(y, what)) !== ySquared1(coordinate(x, what))) refuse(what, 'not on the curve');
  return bn254.G1.Point.fromAffine({ x, y });
}

/**
 * Validates coordinates as a point of G2. The subgroup is checked, because the pairing is not bilinear
 * outside it.
 * @throws `PROOF_POINT_INVALID`
 */
export function g2At(x: Pair, y: Pair, what: string): G2 {
  for (const part of [x.c0, x.c1, y.c0, y.c1]) coordinate(part, what);
  if (!Fp2.eql(Fp2.sqr(y), ySquared2(x))) refuse(what, 'not on the curve');
  const point = bn254.G2.Point.fromAffine({ x, y });
  return isInSubgroup(point) ? point : refuse(what, 'not in the subgroup');
}

/**
 * Encodes a point of G1 in 32 bytes.
 * @throws `PROOF_POINT_INVALID` for infinity
 */
export function encodeG1(point: G1): Uint8Array {
  if (point.is0()) refuse('point', 'infinity');
  const { x, y } = point.toAffine();
  return numberToBytesBE(x + (y & 1n) * SIGN, 32);
}

/**
 * Encodes a point of G2 in 64 bytes.
 * @throws `PROOF_POINT_INVALID` for infinity
 */
export function encodeG2(point: G2): Uint8Array {
  if (point.is0()) refuse('point', 'infinity');
  const { x, y } = point.toAffine();
  return joinBytes([numberToBytesBE(x.c1 + signOf(y) * SIGN, 32), numberToBytesBE(x.c0, 32)]);
}

/**
 * Decodes a point of G1 from the 32 bytes at offset `at`. The caller checks the length.
 * @throws `PROOF_POINT_INVALID`
 */
export function decodeG1(bytes: Uint8Array, at: number, what: string): G1 {
  const word = bytesToNumberBE(bytes.subarray(at, at + 32));
  const x = coordinate(word % SIGN, what);
  const y = rootOf<bigint>(Fp, ySquared1(x), what);
  return g1At(x, (y & 1n) === word / SIGN ? y : Fp.neg(y), what);
}

/**
 * Decodes a point of G2 from the 64 bytes at offset `at`. The caller checks the length.
 * @throws `PROOF_POINT_INVALID`
 */
export function decodeG2(bytes: Uint8Array, at: number, what: string): G2 {
  const word = bytesToNumberBE(bytes.subarray(at, at + 32));
  const x = {
    c0: coordinate(bytesToNumberBE(bytes.subarray(at + 32, at + 64)), what),
    c1: coordinate(word % SIGN, what),
  };
  const y = rootOf<Pair>(Fp2, ySquared2(x), what);
  return g2At(x, signOf(y) === word / SIGN ? y : Fp2.neg(y), what);
}
