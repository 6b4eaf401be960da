// The erasure code of erasure.ts in plain JavaScript, for verifiers of evidence. It gives the same bytes several times more
// slowly, and spares a bundle the 30 kB (gzipped) of the WebAssembly coder that banks use.
//
// In each column, the bytes of the n fragments are the values at 0 … n−1 of one polynomial over GF(2^8) of degree below k.
// Encoding and decoding are therefore both Lagrange interpolation from k known fragments.

import { type ErasureCode, fragmentLength } from './fragments.js';
import { multiplicationTable } from './galois-field.js';

let products: Uint8Array | undefined;

/** Returns the products of `factor` with 0 … 255. */
function multiplesOf(factor: number): Uint8Array {
  products ??= multiplicationTable();
  return products.subarray(256 * factor, 256 * (factor + 1));
}

/** Returns the product of x − p over all points p other than `omitted`. Subtraction is exclusive or. */
const productOfDifferences = (x: number, points: readonly number[], omitted: number): number =>
  points.reduce((product, point) => (point === omitted ? product : multiplesOf(product)[x ^ point]!), 1);

/** Returns the fragments 0 … count−1 of the codeword that has exactly these k fragments, which are `length` bytes long. */
function interpolate(known: ReadonlyMap<number, Uint8Array>, count: number, length: number): Uint8Array[] {
  const points = [...known.keys()];
  const weights = points.map((point) => multiplesOf(productOfDifferences(point, points, point)).indexOf(1));
  return Array.from({ length: count }, (_, x) => {
    if (known.has(x)) return known.get(x)!;
    const sum = new Uint8Array(length);
    for (const [i, point] of points.entries()) {
      const coefficient = multiplesOf(weights[i]!)[productOfDifferences(x, points, point)]!;
      const multiples = multiplesOf(coefficient);
      const fragment = known.get(point)!;
      for (let at = 0; at < length; at++) sum[at]! ^= multiples[fragment[at]!]!;
    }
    return sum;
  });
}

/** The erasure code without WebAssembly. */
export const compactErasure: ErasureCode = {
  encode(payload, k, n) {
    const each = fragmentLength(payload.length, k, n);
    const padded = new Uint8Array(k * each);
    padded.set(payload);
    const data = Array.from({ length: k }, (_, i) => padded.subarray(i * each, (i + 1) * each));
    return interpolate(new Map(data.entries()), n, each);
  },

  decode(fragments, k, n, length) {
    const each = fragmentLength(length, k, n);
    const lowest = [...fragments].sort(([a], [b]) => a - b).slice(0, k);
    const padded = new Uint8Array(k * each);
    for (const [i, fragment] of interpolate(new Map(lowest), k, each).entries())
      padded.set(fragment, i * each);
    return padded.slice(0, length);
  },
};
