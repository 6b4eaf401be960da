import { bytesToNumberLE } from '@noble/curves/utils.js';
import { readBounded } from './bounded-file.js';
import type { Circuit } from './compile.js';
import { sectionsOf } from './formats.js';

/** A sum of wires times coefficients. */
export type Combination = readonly (readonly [wire: number, coefficient: bigint])[];

/** Each constraint A · B = C of a circuit that was compiled here: what development keys are made of, and forgeries held against. */
export function constraintsOf({ r1cs, constraints }: Circuit): [Combination, Combination, Combination][] {
  const bytes = sectionsOf(readBounded(r1cs), 'r1cs', [1, 2, 3], r1cs)[2]!;
  let at = 0;
  const take = (length: number): Buffer => {
    at += length;
    return bytes.subarray(at - length, at);
  };
  const next = (): Combination =>
    Array.from({ length: take(4).readUInt32LE() }, () => [take(4).readUInt32LE(), bytesToNumberLE(take(32))]);
  return Array.from({ length: constraints }, () => [next(), next(), next()]);
}
