import { copyBytes, equalBytes, eraseBytes, expectBytes } from '../encoding/bytes.js';
import { Field } from './field.js';
import { POINT, pointsOver } from './points.js';
import {
  ELEMENT_LENGTH,
  encodeScalar,
  expectTerms,
  expectWeights,
  GENERATOR,
  isIdentity,
  ORDER,
  type Ristretto,
  refuse,
  WEIGHT_LENGTH,
} from './ristretto.js';

/** The multiples 0 to 15 of a point. */
const TABLE = 16 * POINT;
/** Digits of four bits in a scalar. */
const DIGITS = 64;
/** Terms of a sum that are in memory together. */
const AT_ONCE = 512;
/** Bits of a digit of a sum at most. */
const WIDEST = 6;

const hasLength = (bytes: Uint8Array): boolean =>
  bytes instanceof Uint8Array && bytes.length === ELEMENT_LENGTH;

/** `width` bits of a little-endian number, from this one up. */
const digitOf = (bytes: Uint8Array, bit: number, width: number): number =>
  ((bytes[bit >> 3]! | (bit < 248 ? bytes[(bit >> 3) + 1]! << 8 : 0)) >> (bit & 7)) & ((1 << width) - 1);

/**
 * The group on the library's field module. Points stay in its memory between steps, which makes sums and tables worth having.
 * But for `sum`, steps and addresses are the same for all scalars. Not guaranteed: that points leave that memory.
 * @throws an error of the engine's where it runs no WebAssembly
 */
export function wasmRistretto(): Ristretto {
  const field = new Field();
  const { clear, plus, double, negate, decode, encode, map } = pointsOver(field);
  const reserve = (points: number) => field.reserve(points * POINT);
  const [total, term, weighed, table, terms, buckets] = [
    reserve(1),
    reserve(1),
    reserve(1),
    reserve(16),
    reserve(AT_ONCE),
    reserve(1 << WIDEST),
  ];
  /** A table for each digit: of the generator, and of the other base that was last used. */
  const kept = [0, 1].map(() => ({ at: reserve(16 * DIGITS), base: new Uint8Array(0) as Uint8Array }));

  function read(point: number, bytes: Uint8Array): void {
    if (!hasLength(bytes) || !decode(point, bytes)) refuse({ code: 'OPRF_BAD_ELEMENT' });
  }

  /** The multiples of `term`. */
  function fill(first: number): void {
    clear(first);
    for (let at = first + POINT; at < first + TABLE; at += POINT) plus(at, at - POINT, term);
  }

  function tablesOf(base: Uint8Array): number {
    read(term, base);
    const tables = kept[equalBytes(base, GENERATOR) ? 0 : 1]!;
    if (equalBytes(tables.base, base)) return tables.at;
    for (let place = 0; place < DIGITS; place++) {
      fill(tables.at + TABLE * place);
      double(term, 4);
    }
    tables.base = copyBytes(base);
    return tables.at;
  }

  /** Adds an entry to the total for each digit, the highest first: of that digit's table, or of the one table between doublings. */
  function gather(scalar: bigint, tables: number | null): Uint8Array {
    const digits = encodeScalar(scalar);
    for (let place = DIGITS - 1; place >= 0; place--) {
      if (tables === null) double(total, 4);
      field.module.choose(
        term,
        tables === null ? table : tables + TABLE * place,
        digitOf(digits, 4 * place, 4),
      );
      plus(total, total, term);
    }
    eraseBytes(digits);
    clear(term);
    return encode(total);
  }

  /** Adds to the total the terms times one digit of their scalars (Pippenger 1976). */
  function addColumn(numbers: readonly Uint8Array[], bit: number, width: number): void {
    const isFilled = new Array<boolean>(1 << width).fill(false);
    const pour = (digit: number, point: number): void => {
      const bucket = buckets + POINT * digit;
      if (isFilled[digit]) plus(bucket, bucket, point);
      else field.copy(bucket, point, POINT);
      isFilled[digit] = true;
    };
    for (let i = 0; i < numbers.length; i++) {
      const digit = digitOf(numbers[i]!, bit, width);
      if (digit > 0) pour(digit, terms + POINT * i);
    }
    for (let digit = (1 << width) - 1; digit > 0; digit--) {
      if (!isFilled[digit]) continue;
      plus(total, total, buckets + POINT * digit);
      if (digit > 1) pour(digit - 1, buckets + POINT * digit);
    }
  }

  function sumAtOnce(scalars: readonly bigint[], elements: readonly Uint8Array[]): Uint8Array {
    let bits = 0n;
    const numbers = scalars.map((scalar, i) => {
      read(terms + POINT * i, elements[i]!);
      const size = scalar > ORDER >> 1n ? ORDER - scalar : scalar;
      if (size !== scalar) negate(terms + POINT * i);
      bits |= size;
      return encodeScalar(size);
    });
    const width = Math.min(WIDEST, Math.max(1, 30 - Math.clz32(scalars.length)));
    clear(total);
    for (let place = Math.ceil(bits.toString(2).length / width) - 1; place >= 0; place--) {
      addColumn(numbers, width * place, width);
      if (place > 0) double(total, width);
    }
    return encode(total);
  }

  /** Makes the total the weighted sum: a table for each term, and the doublings in common (Straus 1964). */
  function weighAtOnce(weights: readonly Uint8Array[], elements: readonly Uint8Array[]): void {
    for (const [i, element] of elements.entries()) {
      read(term, element);
      fill(terms + TABLE * i);
    }
    clear(total);
    for (let bit = 8 * WEIGHT_LENGTH - 4; bit >= 0; bit -= 4) {
      double(total, 4);
      for (let i = 0; i < weights.length; i++) {
        field.module.choose(term, terms + TABLE * i, (weights[i]![bit >> 3]! >> (bit & 4)) & 15);
        plus(total, total, term);
      }
    }
    clear(term);
  }

  function add(a: Uint8Array, b: Uint8Array): Uint8Array {
    read(total, a);
    read(term, b);
    plus(total, total, term);
    return encode(total);
  }

  return {
    name: 'wasm',
    add,
    isElement: (bytes) => hasLength(bytes) && !isIdentity(bytes) && decode(term, bytes),
    fromUniform(bytes) {
      map(total, expectBytes(bytes, 64, 'bytes'));
      map(term, bytes.subarray(32));
      plus(total, total, term);
      return encode(total);
    },
    multiply(scalar, element) {
      expectTerms([scalar], [element]);
      read(term, element);
      fill(table);
      clear(total);
      return gather(scalar, null);
    },
    multiplyBase(scalar) {
      clear(total);
      return gather(scalar, tablesOf(GENERATOR));
    },
    shift(elements, scalars, base) {
      expectTerms(scalars, elements);
      const tables = tablesOf(base);
      return scalars.map((scalar, i) => {
        read(total, elements[i]!);
        return gather(scalar, tables);
      });
    },
    weigh(weights, elements) {
      expectWeights(weights, elements);
      const step = (AT_ONCE * POINT) / TABLE;
      clear(weighed);
      for (let from = 0; from < weights.length; from += step) {
        weighAtOnce(weights.slice(from, from + step), elements.slice(from, from + step));
        plus(weighed, weighed, total);
      }
      return encode(weighed);
    },
    sum(scalars, elements) {
      expectTerms(scalars, elements);
      const part = (from: number) =>
        sumAtOnce(scalars.slice(from, from + AT_ONCE), elements.slice(from, from + AT_ONCE));
      let sum = part(0);
      for (let from = AT_ONCE; from < scalars.length; from += AT_ONCE) sum = add(sum, part(from));
      return sum;
    },
  };
}
