import { at, type Code, get, I64, i32, i64, instantiate, plain, set } from './wasm-code.js';

/** Limbs of a number, the lowest first, each in a word of 32 bits. */
export const LIMBS = 9;
/** Bits of a limb: the 18 products of a column and its carry stay below 2^63. */
export const LIMB_BITS = 29;
const MASK = 2 ** LIMB_BITS - 1;

/** An operation on numbers in memory, by their addresses in bytes. The result may take the place of an operand. */
type Operation = (result: number, a: number, b: number) => void;

/** Arithmetic modulo an odd p below 2^255, without a branch. Results are not fully reduced: callers keep the bounds. */
export interface FieldModule {
  readonly memory: { readonly buffer: ArrayBuffer };
  /** a·b/R with R = 2^261 (Montgomery 1985). It is below ab/R + p: below 2p for operands below 8p, since R > 64p. */
  readonly mul: Operation;
  /** As `mul` of a number with itself. */
  readonly square: (result: number, a: number) => void;
  /** a + b. */
  readonly add: Operation;
  /** a − b + 2p, for b below 2p. */
  readonly sub: Operation;
  /** Copies one of 16 entries of four numbers each, and reads them all. */
  readonly choose: (result: number, table: number, entry: number) => void;
}

const [plus, minus, times, and, shift] = [plain(0x7c), plain(0x7d), plain(0x7e), plain(0x83), plain(0x87)];
const PLACES = Array.from({ length: LIMBS }, (_, i) => i);
/** Locals: the three addresses, the running sum, and the limbs of both operands and of the multiple of p. */
const [RESULT, FIRST, SECOND, SUM, A, B, M] = [0, 1, 2, 3, 4, 4 + LIMBS, 4 + 2 * LIMBS];

const low = (value: Code): Code => and(value, i64(MASK));
const load = (address: number, limb: number): Code => [...get(address), 0x35, ...at(4 * limb)];
const store = (limb: number): Code => [...get(RESULT), ...low(get(SUM)), 0x3e, ...at(4 * limb)];
const gather = (term: Code): Code => set(SUM, plus(get(SUM), term));
const carry = (): Code => set(SUM, shift(get(SUM), i64(LIMB_BITS)));

/** The limbs of a number from 0 below 2^261. */
export const limbsOf = (value: bigint): number[] =>
  PLACES.map((i) => Number(BigInt.asUintN(LIMB_BITS, value >> BigInt(LIMB_BITS * i))));

/** The limbs of a modulus, those just below 2^29 made negative: of 2^255 − 19 only two are left that are not 0. */
function sparseLimbs(p: bigint): number[] {
  let borrowed = 0;
  return limbsOf(p).map((limb) => {
    const value = limb + borrowed;
    borrowed = value > MASK - 256 ? 1 : 0;
    return value - borrowed * (MASK + 1);
  });
}

/** Column by column; to each of the lower ones the multiple of p is added that clears it. */
function product(p: readonly number[], isSquare: boolean): Code {
  // Newton's iteration for 1/p modulo 2^32: each step doubles the bits that are right.
  let inverse = 1;
  for (let step = 0; step < 5; step++) inverse = Math.imul(inverse, 2 - Math.imul(p[0]!, inverse));
  // In a square each product of two different limbs comes twice: it is taken once, with one of them doubled.
  const second = (i: number) => (isSquare ? plus(get(A + i), get(A + i)) : load(SECOND, i));
  const code = PLACES.flatMap((i) => [set(A + i, load(FIRST, i)), set(B + i, second(i))]);
  for (let column = 0; column < 2 * LIMBS; column++) {
    for (const i of PLACES.filter((i) => i <= column && column - i < LIMBS)) {
      if (!isSquare || 2 * i < column) code.push(gather(times(get(A + i), get(B + column - i))));
      else if (2 * i === column) code.push(gather(times(get(A + i), get(A + i))));
      if (i === column) code.push(set(M + i, low(times(get(SUM), i64(-inverse & MASK)))));
      if (p[column - i] !== 0) code.push(gather(times(get(M + i), i64(p[column - i]!))));
    }
    if (column >= LIMBS) code.push(store(column - LIMBS));
    code.push(carry());
  }
  return code.flat();
}

/** Eight bytes at a time, under masks of which one is all ones. */
function choice(): Code {
  const [equal, widen] = [plain(0x46), plain(0xad)];
  const entries = Array.from({ length: 16 }, (_, i) => i);
  const code = entries.map((i) => set(A + i, minus(i64(0), widen(equal(get(SECOND), i32(i))))));
  for (let offset = 0; offset < 16 * LIMBS; offset += 8) {
    const masked = entries.map((i) => and([...get(FIRST), 0x29, ...at(16 * LIMBS * i + offset)], get(A + i)));
    code.push([...get(RESULT), ...masked.reduce((sum, each) => plus(sum, each)), 0x37, ...at(offset)]);
  }
  return code.flat();
}

const byLimb = (term: (limb: number) => Code): Code =>
  PLACES.flatMap((i) => [...gather(term(i)), ...store(i), ...carry()]);

/**
 * The module for a modulus, with so many pages of 64 KiB.
 * @throws as `instantiate` does
 */
export function fieldModule(p: bigint, pages = 1): FieldModule {
  const twice = limbsOf(2n * p);
  const bodies = {
    choose: choice(),
    mul: product(sparseLimbs(p), false),
    square: product(sparseLimbs(p), true),
    add: byLimb((i) => plus(load(FIRST, i), load(SECOND, i))),
    sub: byLimb((i) => plus(minus(load(FIRST, i), load(SECOND, i)), i64(twice[i]!))),
  };
  // One to spare, which stands in the place of the address that a square lacks.
  const locals = [[2 + 3 * LIMBS, I64]] as const;
  const functions = Object.entries(bodies).map(([name, body]) => ({
    name,
    parameters: name === 'square' ? 2 : 3,
    locals,
    body,
  }));
  return instantiate(functions, pages, []) as FieldModule;
}
