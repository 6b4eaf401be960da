import type { EdwardsPoint, EdwardsPointCons } from '@noble/curves/abstract/edwards.js';
import { ed25519 } from '@noble/curves/ed25519.js';
import { numberToBytesBE } from '@noble/curves/utils.js';
import { type FieldModule, fieldModule, LIMB_BITS, LIMBS, limbsOf } from './field-module.js';

/** What takes long on a twisted Edwards curve. Points stay noble's, and so do their encoding and its checks. */
export interface EdwardsArithmetic {
  readonly name: 'wasm' | 'noble';
  /**
   * Σ scalars[i]·points[i], for any points of the curve and scalars from 0 below the order of its subgroup. Not guaranteed:
   * constant time. In WebAssembly steps and addresses are the same for all scalars, but they come as bigints.
   */
  sum(points: readonly EdwardsPoint[], scalars: readonly bigint[]): EdwardsPoint;
  /** Σ x^j·points[j] by Horner's rule, for a public x from 1 below 2^31. */
  evaluate(points: readonly EdwardsPoint[], x: number): EdwardsPoint;
  /** Returns a point that is going to be multiplied often, having made room for its multiples if there is any. */
  keep(point: EdwardsPoint): EdwardsPoint;
  /** A power of an element of the curve's field. The exponent is public and not negative. */
  pow(base: bigint, exponent: bigint): bigint;
}

/** Bytes of an element of the field, and where the extended coordinates of a point stand after its X. */
const ELEMENT = 4 * LIMBS;
const [Y, Z, T, POINT] = [ELEMENT, 2 * ELEMENT, 3 * ELEMENT, 4 * ELEMENT];
/** The multiples 0 to 15 of a point. */
const TABLE = 16 * POINT;
/** Points whose tables are in memory together. */
const AT_ONCE = 24;
/** Digits of four bits in a scalar. */
const DIGITS = 64;
/** Points that keep a table for each digit, 147 kB a point, from the second page on. */
const MOST_KEPT = 32;
const PAGE = 2 ** 16;

// The memory: constants, and from A on what is overwritten after each use.
const [CURVE_A, CURVE_D, R_SQUARED, PLAIN_ONE, NEUTRAL] = [0, Y, Z, T, POINT];
const [A, E, TOTAL, CHOSEN, TABLES] = [2 * POINT, 3 * POINT, 4 * POINT, 5 * POINT, 6 * POINT];
const [B, C, D, F, G, H] = [A + Y, A + Z, A + T, E + Y, E + Z, E + T];

class WasmArithmetic implements EdwardsArithmetic {
  readonly name = 'wasm';
  readonly #field: FieldModule;
  readonly #words: Int32Array;
  /** Where the tables of kept points begin. */
  readonly #kept = new Map<EdwardsPoint, number>();

  constructor(private readonly Point: EdwardsPointCons) {
    const { p, a, d } = Point.CURVE();
    this.#field = fieldModule(p, 1 + Math.ceil((MOST_KEPT * DIGITS * TABLE) / PAGE));
    this.#words = new Int32Array(this.#field.memory.buffer);
    this.#words.set(limbsOf((1n << BigInt(2 * LIMBS * LIMB_BITS)) % p), R_SQUARED / 4);
    this.#words[PLAIN_ONE / 4] = 1;
    this.#write(CURVE_A, a);
    this.#write(CURVE_D, d);
    this.#writePoint(NEUTRAL, Point.ZERO);
  }

  sum(points: readonly EdwardsPoint[], scalars: readonly bigint[]): EdwardsPoint {
    let total = this.#straus(points.slice(0, AT_ONCE), scalars);
    for (let from = AT_ONCE; from < points.length; from += AT_ONCE)
      total = total.add(this.#straus(points.slice(from, from + AT_ONCE), scalars.slice(from)));
    return total;
  }

  evaluate(points: readonly EdwardsPoint[], x: number): EdwardsPoint {
    this.#clear(TOTAL);
    for (const point of points.toReversed()) {
      this.#words.copyWithin(CHOSEN / 4, TOTAL / 4, (TOTAL + POINT) / 4);
      for (let bit = 30 - Math.clz32(x); bit >= 0; bit--) {
        this.#add(TOTAL, TOTAL, TOTAL);
        if ((x >>> bit) & 1) this.#add(TOTAL, TOTAL, CHOSEN);
      }
      this.#writePoint(CHOSEN, point);
      this.#add(TOTAL, TOTAL, CHOSEN);
    }
    return this.#takeTotal();
  }

  pow(base: bigint, exponent: bigint): bigint {
    const { mul } = this.#field;
    this.#write(A, base);
    this.#write(B, 1n);
    for (const bit of exponent.toString(2)) {
      mul(B, B, B);
      if (bit === '1') mul(B, B, A);
    }
    const power = this.#read(B);
    this.#words.fill(0, A / 4, C / 4);
    return power;
  }

  keep(point: EdwardsPoint): EdwardsPoint {
    if (this.#kept.has(point) || this.#kept.size === MOST_KEPT) return point;
    const first = PAGE + DIGITS * TABLE * this.#kept.size;
    this.#writePoint(first + POINT, point);
    for (let table = first; table < first + DIGITS * TABLE; table += TABLE) {
      // 16 times the point of the table before: its last multiple and its first.
      if (table > first) this.#add(table + POINT, table - POINT, table - TABLE + POINT);
      this.#fillTable(table);
    }
    this.#kept.set(point, first);
    return point;
  }

  /** All multiples in a table that has the first. */
  #fillTable(table: number): void {
    this.#clear(table);
    for (let at = table + 2 * POINT; at < table + TABLE; at += POINT)
      this.#add(at, at - POINT, table + POINT);
  }

  /** Straus 1964: four bits of every scalar at a time, under doublings that all share and kept points do without. */
  #straus(points: readonly EdwardsPoint[], scalars: readonly bigint[]): EdwardsPoint {
    const digits = points.map((_, i) => numberToBytesBE(scalars[i]!, 32));
    const isKept = points.every((point) => this.#kept.has(point));
    const tables = points.map((point, i) => (isKept ? this.#kept.get(point)! : TABLES + TABLE * i));
    if (!isKept)
      for (const [i, table] of tables.entries()) {
        this.#writePoint(table + POINT, points[i]!);
        this.#fillTable(table);
      }
    this.#clear(TOTAL);
    for (let place = 0; place < DIGITS; place++) {
      if (!isKept) for (let bit = 0; bit < 4; bit++) this.#add(TOTAL, TOTAL, TOTAL);
      const offset = isKept ? TABLE * (DIGITS - 1 - place) : 0;
      for (let i = 0; i < digits.length; i++) {
        this.#field.choose(
          CHOSEN,
          tables[i]! + offset,
          (digits[i]![place >> 1]! >> (place & 1 ? 0 : 4)) & 15,
        );
        this.#add(TOTAL, TOTAL, CHOSEN);
      }
    }
    for (const bytes of digits) bytes.fill(0);
    return this.#takeTotal();
  }

  #takeTotal(): EdwardsPoint {
    const [x, y, z] = [this.#read(TOTAL), this.#read(TOTAL + Y), this.#read(TOTAL + Z)];
    this.#words.fill(0, A / 4, TABLES / 4);
    // Affine, since Z tells of the scalars; and by Fermat, since the steps of Euclid would tell of Z.
    const { Fp } = this.Point;
    const inverse = this.pow(z, Fp.ORDER - 2n);
    return this.Point.fromAffine({ x: Fp.mul(x, inverse), y: Fp.mul(y, inverse) });
  }

  /**
   * Hisil, Wong, Carter and Dawson 2008, §3.1. Complete where a is a square and d is none, so it doubles too. Coordinates and
   * all that is subtracted are products, hence below 2p; the largest factor is E, below 6p.
   */
  #add(result: number, p: number, q: number): void {
    const { mul, add, sub } = this.#field;
    mul(A, p, q);
    mul(B, p + Y, q + Y);
    mul(C, p + T, q + T);
    mul(C, C, CURVE_D);
    mul(D, p + Z, q + Z);
    add(E, p, p + Y);
    add(F, q, q + Y);
    mul(E, E, F);
    sub(E, E, A);
    sub(E, E, B);
    sub(F, D, C);
    add(G, D, C);
    mul(H, A, CURVE_A);
    sub(H, B, H);
    mul(result, E, F);
    mul(result + Y, G, H);
    mul(result + Z, F, G);
    mul(result + T, E, H);
  }

  #clear(point: number): void {
    this.#words.copyWithin(point / 4, NEUTRAL / 4, (NEUTRAL + POINT) / 4);
  }

  #writePoint(at: number, point: EdwardsPoint): void {
    for (const [i, value] of [point.X, point.Y, point.Z, point.T].entries())
      this.#write(at + ELEMENT * i, value);
  }

  #write(at: number, value: bigint): void {
    this.#words.set(limbsOf(this.Point.Fp.create(value)), at / 4);
    this.#field.mul(at, at, R_SQUARED);
  }

  /** Leaves the element out of Montgomery's form: it is read once. */
  #read(at: number): bigint {
    this.#field.mul(at, at, PLAIN_ONE);
    const limbs = this.#words.subarray(at / 4, at / 4 + LIMBS);
    return this.Point.Fp.create(
      limbs.reduceRight((high, limb) => (high << BigInt(LIMB_BITS)) | BigInt(limb), 0n),
    );
  }
}

/** The same results by noble alone. */
export const nobleArithmetic = (Point: EdwardsPointCons): EdwardsArithmetic => ({
  name: 'noble',
  keep: (point) => point,
  sum: (points, scalars) =>
    points.reduce(
      (sum, point, i) => (scalars[i] === 0n ? sum : sum.add(point.multiply(scalars[i]!))),
      Point.ZERO,
    ),
  evaluate: (points, x) =>
    points.reduceRight((sum, point) => sum.multiplyUnsafe(BigInt(x)).add(point), Point.ZERO),
  pow: (base, exponent) => Point.Fp.pow(base, exponent),
});

function load(Point: EdwardsPointCons): EdwardsArithmetic {
  try {
    const fast = new WasmArithmetic(Point);
    const point = Point.BASE.clearCofactor();
    if (fast.sum([point, point.double()], [Point.Fn.ORDER - 5n, 3n]).equals(point)) return fast;
  } catch {
    // No WebAssembly, or a page whose policy forbids it.
  }
  return nobleArithmetic(Point);
}

/**
 * The arithmetic of a curve, made when first asked for: in WebAssembly where that runs and passes a self-test, else noble's.
 * @param Point of a complete curve (a is a square, d is none) over a prime below 2^255
 */
export function arithmeticOf(Point: EdwardsPointCons): () => EdwardsArithmetic {
  let loaded: EdwardsArithmetic | undefined;
  return () => {
    loaded ??= load(Point);
    return loaded;
  };
}

/** The arithmetic of edwards25519. */
export const edwards25519: () => EdwardsArithmetic = arithmeticOf(ed25519.Point);
