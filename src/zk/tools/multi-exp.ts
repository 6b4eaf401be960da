// Five sums of multiples of points are most of a proof. snarkjs adds in Jacobian coordinates, at eleven multiplications of the
// field or more. Here many affine additions share one inversion (Montgomery 1987) and take six each. The field is snarkjs's.

/** Σ scalar·point as a Jacobian point, of affine points and scalars of 32 bytes, all as snarkjs stores them. */
export type MultiExp = (points: Uint8Array, scalars: Uint8Array) => Uint8Array | Promise<Uint8Array>;

/** As much of snarkjs's curve as is used. */
export interface Curve extends Record<'G1' | 'G2', { multiExpAffine: MultiExp }> {
  /** `code` is its WebAssembly, which only a curve on one thread has. */
  readonly tm: { readonly code?: Uint8Array<ArrayBuffer> };
  terminate(): Promise<void>;
}

/** Takes the addresses of its operands, and then that of the result. */
type Operation = (...addresses: number[]) => number;

declare const WebAssembly: {
  Memory: new (pages: { initial: number }) => { buffer: ArrayBuffer; grow(pages: number): void };
  Module: new (code: Uint8Array) => object;
  Instance: new (module: object, imports: object) => { exports: Record<string, Operation> };
};

/** Scalars are cut into signed digits of so many bits, which suits some 2^14 points. */
const WINDOW = 11;
const WINDOWS = Math.ceil(257 / WINDOW);
/** The greatest digit. */
const HALF = 1 << (WINDOW - 1);
/** Buckets stand in rows of 2^5. */
const ROW_BITS = 5;
const PAGE = 65536;
/** Pages that are left to the module's constants. */
const RESERVED = 25;

const emptyLists = (length: number): number[][] => Array.from({ length }, () => []);

/** {@link WINDOWS} digits of each scalar, lowest first, from 1 − HALF to HALF. */
function digitsOf(scalars: Uint8Array): Int16Array {
  const digits = new Int16Array((scalars.length / 32) * WINDOWS);
  const padded = Buffer.alloc(36);
  for (let i = 0; i < scalars.length / 32; i++) {
    padded.set(scalars.subarray(32 * i, 32 * i + 32));
    for (let window = 0, carry = 0; window < WINDOWS; window++) {
      const bit = window * WINDOW;
      const digit = ((padded.readUInt32LE(bit >> 3) >>> (bit & 7)) & (2 * HALF - 1)) + carry;
      carry = digit > HALF ? 1 : 0;
      digits[i * WINDOWS + window] = digit - 2 * HALF * carry;
    }
  }
  return digits;
}

/**
 * Pippenger's method in a group of the curve; snarkjs's own where the curve has several threads. It keeps three times the
 * bytes of the points. Not constant-time, and points are not checked.
 */
export function multiExpOf(curve: Curve, group: 'G1' | 'G2'): MultiExp {
  if (!curve.tm.code) return curve[group].multiExpAffine;
  const memory = new WebAssembly.Memory({ initial: RESERVED });
  const { exports } = new WebAssembly.Instance(new WebAssembly.Module(curve.tm.code), { env: { memory } });
  const inField = (name: string) => exports[`f${group[1]}m_${name}`]!;
  const inGroup = (name: string) => exports[`g${group[1]}m_${name}`]!;
  const [mul, square, sub, equal] = [inField('mul'), inField('square'), inField('sub'), inField('eq')];
  const [isInfinity, negate] = [inGroup('isZeroAffine'), inGroup('negAffine')];
  /** Bytes of a coordinate, and so from x to y. */
  const size = group === 'G1' ? 32 : 64;
  let free = RESERVED * PAGE;
  const take = (coordinates: number): number => {
    free += coordinates * size;
    return free - coordinates * size;
  };
  const [product, slope, spare, total] = [take(1), take(1), take(3), take(3)];
  const first = free;

  /** Adds neighbours in a list. Sums of points with different x are only given a place, and noted in `due`. */
  function halve(list: number[], due: number[]): void {
    let kept = 0;
    for (let i = 1; i < list.length; i += 2) {
      const p = list[i - 1]!;
      const q = list[i]!;
      const sum = take(2);
      if (!equal(p, q)) due.push(p, q, sum);
      else if (equal(p + size, q + size)) {
        inGroup('doubleAffine')(p, spare);
        inGroup('toAffine')(spare, sum);
      } else continue;
      list[kept++] = sum;
    }
    if (list.length % 2 === 1) list[kept++] = list.at(-1)!;
    list.length = kept;
  }

  /** Until a sum is known, its place holds its denominator and the product of all up to it. */
  function addAll(due: readonly number[]): void {
    inField('one')(product);
    let before = product;
    for (let i = 0; i < due.length; i += 3) {
      const sum = due[i + 2]!;
      sub(due[i + 1]!, due[i]!, sum);
      mul(before, sum, sum + size);
      before = sum + size;
    }
    inField('inverse')(before, product);
    for (let i = due.length - 3; i >= 0; i -= 3) {
      const p = due[i]!;
      const q = due[i + 1]!;
      const sum = due[i + 2]!;
      sub(q + size, p + size, slope);
      mul(slope, product, slope);
      if (i > 0) mul(slope, due[i - 1]! + size, slope);
      mul(product, sum, product);
      square(slope, sum);
      sub(sum, p, sum);
      sub(sum, q, sum);
      sub(p, sum, spare);
      mul(spare, slope, spare);
      sub(spare, p + size, sum + size);
    }
  }

  /** Leaves in each list of addresses its sum, or nothing for infinity. */
  function sumEach(lists: readonly number[][]): void {
    while (lists.some((list) => list.length > 1)) {
      const due: number[] = [];
      for (const list of lists) if (list.length > 1) halve(list, due);
      if (due.length > 0) addAll(due);
    }
  }

  /** For each bit of a digit, the sum of the buckets that have it: by rows and columns, at two additions a bucket. */
  function byBit(buckets: readonly number[][]): number[][] {
    sumEach(buckets);
    const [rows, columns] = [emptyLists((HALF >> ROW_BITS) + 1), emptyLists(1 << ROW_BITS)];
    for (const [digit, bucket] of buckets.entries()) {
      rows[digit >> ROW_BITS]!.push(...bucket);
      columns[digit % columns.length]!.push(...bucket);
    }
    sumEach([...rows, ...columns]);
    const having = (lists: number[][], bit: number) => lists.filter((_, i) => (i >> bit) & 1).flat();
    const bits = Array.from({ length: WINDOW }, (_, bit) =>
      bit < ROW_BITS ? having(columns, bit) : having(rows, bit - ROW_BITS),
    );
    sumEach(bits);
    return bits;
  }

  return (points, scalars) => {
    // The points, their negatives, and the sums of one window.
    const lacking = first + 3 * points.length + 3 * HALF * 2 * size - memory.buffer.byteLength;
    if (lacking > 0) memory.grow(Math.ceil(lacking / PAGE));
    const bytes = new Uint8Array(memory.buffer);
    bytes.set(points, first);
    const at = (i: number): number => first + 2 * size * i;
    const finite = Array.from({ length: scalars.length / 32 }, (_, i) => i).filter((i) => !isInfinity(at(i)));
    for (const i of finite) negate(at(i), at(i) + points.length);
    const digits = digitsOf(scalars);
    inGroup('zero')(total);
    for (let window = WINDOWS - 1; window >= 0; window--) {
      free = first + 2 * points.length;
      const buckets = emptyLists(HALF + 1);
      for (const i of finite) {
        const digit = digits[i * WINDOWS + window]!;
        if (digit !== 0) buckets[Math.abs(digit)]!.push(at(i) + (digit < 0 ? points.length : 0));
      }
      for (const [sum] of byBit(buckets).reverse()) {
        inGroup('double')(total, total);
        if (sum !== undefined) inGroup('addMixed')(total, sum, total);
      }
    }
    return bytes.slice(total, total + 3 * size);
  };
}
