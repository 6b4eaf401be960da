import { ed25519 } from '@noble/curves/ed25519.js';
import { fieldModule, LIMB_BITS, LIMBS, limbsOf } from '../hashes/field-module.js';

const { Fp } = ed25519.Point;
const MODULUS = limbsOf(Fp.ORDER);
const MASK = 2 ** LIMB_BITS - 1;
const RADIX = 1n << BigInt(LIMBS * LIMB_BITS);
const PAGES = 6;

/** Bytes of a number in memory. */
export const NUMBER = 4 * LIMBS;
/** SQRT_M1 of RFC 9496 §4.1. */
const SQRT_M1 = Fp.pow(2n, (Fp.ORDER - 1n) / 4n);

/**
 * The integers modulo 2^255 − 19 in the memory of a field module, named by their addresses, with the operations of RFC 9496 §2
 * and §4.2. Truth is 1 or 0, and nothing branches on a number. Factors are below 8p, and what is subtracted or negated at most 2p,
 * as every product is.
 */
export class Field {
  readonly module = fieldModule(Fp.ORDER, PAGES);
  readonly words = new Int32Array(this.module.memory.buffer);
  #free = 0;
  readonly zero = this.constant(0n);
  readonly one = this.constant(1n);
  readonly sqrtM1 = this.constant(SQRT_M1);
  /** Factors that lead into Montgomery's form, and out of it. */
  readonly #into = this.constant(RADIX);
  readonly #outOf = this.constant(Fp.inv(Fp.create(RADIX)));
  readonly #spare = this.reserve(NUMBER);
  readonly #work = this.reserve(2 * NUMBER);

  /** The address of so many bytes. */
  reserve(bytes: number): number {
    this.#free += bytes;
    return this.#free - bytes;
  }

  /** The address of a number with this value. */
  constant(value: bigint): number {
    const at = this.reserve(NUMBER);
    this.words.set(limbsOf(Fp.create(value * RADIX)), at / 4);
    return at;
  }

  copy(to: number, from: number, bytes = NUMBER): void {
    this.words.copyWithin(to >> 2, from >> 2, (from + bytes) >> 2);
  }

  /** Takes the lower 255 bits of 32 bytes, little-endian. */
  load(to: number, bytes: Uint8Array): void {
    const { words } = this;
    words.fill(0, to >> 2, (to + NUMBER) >> 2);
    for (let i = 0; i < 32; i++) {
      const byte = bytes[i]! & (i === 31 ? 0x7f : 0xff);
      const limb = (to >> 2) + Math.floor((8 * i) / LIMB_BITS);
      const shift = (8 * i) % LIMB_BITS;
      words[limb]! |= (byte << shift) & MASK;
      if (shift + 8 > LIMB_BITS) words[limb + 1]! |= byte >> (LIMB_BITS - shift);
    }
    this.module.mul(to, to, this.#into);
  }

  /** The canonical 32 bytes. */
  bytes(of: number): Uint8Array {
    const { words } = this;
    const first = this.#reduce(of);
    const bytes = new Uint8Array(32);
    for (let i = 0; i < 32; i++) {
      const limb = first + Math.floor((8 * i) / LIMB_BITS);
      const shift = (8 * i) % LIMB_BITS;
      bytes[i] = words[limb]! >> shift;
      if (shift + 8 > LIMB_BITS) bytes[i]! |= words[limb + 1]! << (LIMB_BITS - shift);
    }
    return bytes;
  }

  isNegative(a: number): number {
    return this.words[this.#reduce(a)]! & 1;
  }

  equals(a: number, b: number): number {
    this.module.sub(this.#spare, a, b);
    const first = this.#reduce(this.#spare);
    let bits = 0;
    for (let i = 0; i < LIMBS; i++) bits |= this.words[first + i]!;
    return (bits - 1) >>> 31;
  }

  copyIf(to: number, from: number, truth: number): void {
    const { words } = this;
    for (let i = 0; i < LIMBS; i++)
      words[(to >> 2) + i]! ^= (words[(to >> 2) + i]! ^ words[(from >> 2) + i]!) & -truth;
  }

  negateIf(a: number, truth: number): void {
    this.module.sub(this.#spare, this.zero, a);
    this.copyIf(a, this.#spare, truth);
  }

  /** CT_ABS, in place. */
  abs(a: number): void {
    this.negateIf(a, this.isNegative(a));
  }

  /** SQRT_RATIO_M1 into a third number; returns whether u/v is a square. u is at most 2p. */
  sqrtRatio(root: number, u: number, v: number): number {
    const { mul, square, sub } = this.module;
    const a = this.#work;
    const b = a + NUMBER;
    square(a, v);
    mul(root, a, v);
    mul(root, root, u);
    square(a, a);
    mul(a, a, root);
    this.#raise(b, a);
    mul(root, root, b);
    square(a, root);
    mul(a, a, v);
    const isRight = this.equals(a, u);
    sub(b, this.zero, u);
    const isFlipped = this.equals(a, b);
    mul(b, b, this.sqrtM1);
    const isFlippedByI = this.equals(a, b);
    mul(b, root, this.sqrtM1);
    this.copyIf(root, b, isFlipped | isFlippedByI);
    this.abs(root);
    return isRight | isFlipped;
  }

  /** x^((p − 5)/8). The exponent is 250 ones, then 01; a run of ones is doubled, or made one longer, by the bits of 250. */
  #raise(power: number, x: number): void {
    const { mul, square } = this.module;
    const shifted = this.#spare;
    this.copy(power, x);
    for (let bit = 6; bit >= 0; bit--) {
      square(shifted, power);
      for (let ones = 250 >> (bit + 1); ones > 1; ones--) square(shifted, shifted);
      mul(power, power, shifted);
      if (((250 >> bit) & 1) === 0) continue;
      square(power, power);
      mul(power, power, x);
    }
    square(power, power);
    square(power, power);
    mul(power, power, x);
  }

  /** Where in `words` the limbs of the value below p stand. Out of Montgomery's form it is at most p, and p is made 0. */
  #reduce(a: number): number {
    const { words } = this;
    const first = this.#spare >> 2;
    this.module.mul(this.#spare, a, this.#outOf);
    let difference = 0;
    for (let i = 0; i < LIMBS; i++) difference |= words[first + i]! ^ MODULUS[i]!;
    for (let i = 0; i < LIMBS; i++) words[first + i]! &= -difference >> 31;
    return first;
  }
}
