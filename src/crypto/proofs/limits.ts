// The sizes and ranges of the statistics circuit. Checking a manifest needs them, and none of the circuit's
// arithmetic.

import { throwWrongType } from '../../errors/argument.js';

/** The maximum number of rows in one Groth16 proof. */
export const CHUNK_ROWS = 32;

/** The number of public signals of the circuit. */
export const CHUNK_SIGNALS = 10 + CHUNK_ROWS;

/** The smallest value that can be proven, −2^63. */
export const MIN_VALUE = -(1n << 63n);

/** The largest value that can be proven, 2^63 − 1. */
export const MAX_VALUE = (1n << 63n) - 1n;

/** Whether `value` is a signed integer of 64 bits. */
export const isValue = (value: unknown): value is bigint =>
  typeof value === 'bigint' && value >= MIN_VALUE && value <= MAX_VALUE;

/**
 * Whether `list` is an array of exactly `length` items that all pass `fits`. Holes are tested as undefined.
 */
export const isListOf = <T>(
  list: readonly T[],
  length: number,
  fits: (item: T, index: number) => boolean,
): boolean =>
  Array.isArray(list) && list.length === length && list.findIndex((item, i) => !fits(item, i)) < 0;

/** Returns the number of column pairs, since one proof covers two columns. */
export const pairsOf = (columns: number): number => Math.ceil(columns / 2);

/** Returns the number of Groth16 proofs for a table of this size. */
export const chunkCount = (rows: number, columns: number): number =>
  [rows, columns].every((count) => Number.isSafeInteger(count) && count >= 0)
    ? Math.ceil(rows / CHUNK_ROWS) * pairsOf(columns)
    : throwWrongType('rows and columns', 'counts');
