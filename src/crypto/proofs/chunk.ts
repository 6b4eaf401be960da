// The relation that `circuits/main.circom` proves for one chunk of 32 rows and two columns, in TypeScript.

import { expectList, expectObject } from '../../errors/argument.js';
import { equalBytes, isBytes } from '../encoding/bytes.js';
import { decodePoint, encodePoint, type GroupPoint, linearCombination, ORDER } from '../groups/babyjubjub.js';
import { pedersen } from '../sharing/basis.js';
import { throwProofError } from './error.js';
import type { VerificationKey } from './groth16.js';
import { CHUNK_ROWS, isListOf, isValue, MIN_VALUE } from './limits.js';
import { FIELD, isElement, poseidon } from './poseidon.js';

/** The rules that the circuit enforces for the values of one column. */
export interface ColumnRules {
  /** Whether every row must have a value. */
  readonly mandatory: boolean;
  /** The smallest allowed value, at least -2^63. */
  readonly min: bigint;
  /** The largest allowed value, from `min` to 2^63 - 1. */
  readonly max: bigint;
}

/** The secret opening of a row commitment. */
export interface ChunkRow {
  /** The salt, a field element. */
  readonly salt: bigint;
  /** Exactly two values. Null marks a missing one. */
  readonly values: readonly (bigint | null)[];
}

/**
 * The input of one Groth16 proof, which covers a chunk of up to 32 rows in two columns. It contains the rows'
 * values, so it must go only to the bank's own prover. It is plain data that can be posted to a worker.
 *
 * @category Proving
 * @experimental
 */
export interface ChunkWitness {
  /** A field element that binds the proof to its context, so that a copy is invalid elsewhere. */
  readonly binding: bigint;
  /** @internal The rules of exactly two columns. */
  readonly columns: readonly ColumnRules[];
  /** @internal The Poseidon commitment to each row, without padding. */
  readonly rowCommitments: readonly bigint[];
  /**
   * The chunk commitment, 32 bytes: `pedersen.commit` of the count, sum and sum of squares of both columns.
   */
  readonly commitment: Uint8Array;
  /** @internal The opening of each row commitment. */
  readonly rows: readonly ChunkRow[];
  /** @internal The blinding factor of the chunk commitment, in [0, 2^252). */
  readonly blinding: bigint;
}

/** The public input for one chunk: its witness without the secrets. */
export type ChunkInstance = Omit<ChunkWitness, 'rows' | 'blinding'>;

/**
 * A Groth16 prover for chunks of rows, as {@link openProver} returns it. Pass it to `simulate` as `prover`; a
 * bank opens its own from `proofKeys` in its configuration. Its processes exist only during a call, so it
 * needs no closing.
 *
 * @category Proving
 * @experimental
 */
export interface Prover {
  /** @internal The verification key for this prover's proofs. */
  readonly key: VerificationKey;
  /**
   * Creates one proof per witness, in order.
   * @param progress called after each proof with the number completed
   * @throws `PROOF_WITNESS_FALSE`, by rejecting.
   */
  prove(
    witnesses: readonly ChunkWitness[],
    progress?: (done: number, total: number) => void,
  ): Promise<Uint8Array[]>;
  /**
   * A blocking `prove`, for simulations. A single process creates one proof after another, using all cores.
   */
  proveSync(witnesses: readonly ChunkWitness[]): Uint8Array[];
}

const isColumn = (column: ColumnRules): boolean =>
  typeof column?.mandatory === 'boolean' &&
  isValue(column.min) &&
  isValue(column.max) &&
  column.min <= column.max;

/**
 * Checks that there are at most `max` columns, each with rules that the circuit supports.
 * @throws `PROOF_BOUNDS_INVALID`
 */
export function expectColumns(columns: readonly ColumnRules[], max: number): void {
  const column = expectList(columns, 'columns', max).findIndex((each) => !isColumn(each));
  if (column >= 0) throwProofError({ code: 'PROOF_BOUNDS_INVALID', column });
}

/** Whether a column's rules allow this value. Null stands for a missing value. */
export const admits = (column: ColumnRules, value: bigint | null): boolean =>
  isColumn(column) &&
  (value === null ? !column.mandatory : isValue(value) && value >= column.min && value <= column.max);

const packed = (value: bigint | null): bigint =>
  (value === null ? 0n : 1n) + 2n * ((value ?? 0n) - MIN_VALUE);

/** Computes the Poseidon commitment to a row whose two values are in range. */
export const hashRow = ({ salt, values }: ChunkRow): bigint =>
  poseidon(salt, packed(values[0]!) + (packed(values[1]!) << 65n));

/** Returns the count, sum and sum of squares of each column, as scalars of Baby Jubjub. */
export function figuresOf(rows: readonly Pick<ChunkRow, 'values'>[], columns: number): bigint[] {
  return Array.from({ length: columns }, (_, c) => {
    const present = rows.flatMap(({ values }) => values[c] ?? []);
    return [0n, 1n, 2n].map((power) => present.reduce((sum, x) => sum + x ** power, ORDER) % ORDER);
  }).flat();
}

/**
 * Computes the chunk commitment for rows whose values are in range.
 * @internal
 */
export const commitRows = (rows: readonly ChunkRow[], blinding: bigint): GroupPoint =>
  linearCombination(pedersen(6), [...figuresOf(rows, 2), blinding % ORDER]);

/**
 * Returns the {@link CHUNK_SIGNALS} public signals of a chunk: the binding, the number of rows, both
 * `mandatory` flags, both minima, both maxima, x and y of the chunk commitment, and the row commitments
 * padded with zeros.
 * @throws `GroupError` for an invalid chunk commitment; {@link ProofError} `PROOF_BOUNDS_INVALID`.
 */
export function publicSignals(instance: ChunkInstance): bigint[] {
  const { binding, columns, rowCommitments, commitment } = expectObject(instance, 'instance');
  expectColumns(columns, 2);
  const { x, y } = decodePoint(commitment).toAffine();
  return [
    binding,
    BigInt(expectList(rowCommitments, 'rowCommitments', CHUNK_ROWS).length),
    ...columns.map(({ mandatory }) => BigInt(mandatory)),
    ...columns.map(({ min }) => (min + FIELD) % FIELD),
    ...columns.map(({ max }) => (max + FIELD) % FIELD),
    x,
    y,
    ...Array.from({ length: CHUNK_ROWS }, (_, i) => rowCommitments[i] ?? 0n),
  ];
}

/** Whether a witness satisfies the relation of `circuits/main.circom`. Returns false for malformed input. */
export function satisfies(witness: ChunkWitness): boolean {
  if (!Array.isArray(witness?.rows) || witness.rows.length > CHUNK_ROWS) return false;
  const { binding, columns, rows, rowCommitments, commitment, blinding } = witness;
  const isRow = (row: ChunkRow) =>
    isElement(row?.salt) && isListOf(row.values, 2, (x, c) => admits(columns[c]!, x));
  return (
    isElement(binding) &&
    isListOf(columns, 2, isColumn) &&
    isListOf(rows, rows.length, isRow) &&
    isListOf(rowCommitments, rows.length, (v, i) => v === hashRow(rows[i]!)) &&
    isElement(blinding) &&
    blinding < 1n << 252n &&
    isBytes(commitment) &&
    equalBytes(commitment, encodePoint(commitRows(rows, blinding)))
  );
}

/**
 * Checks that every witness satisfies the circuit.
 * @throws `PROOF_WITNESS_FALSE`
 */
export function expectWitnesses(witnesses: readonly ChunkWitness[]): void {
  const chunk = expectList(witnesses, 'witnesses').findIndex((witness) => !satisfies(witness));
  if (chunk >= 0) throwProofError({ code: 'PROOF_WITNESS_FALSE', chunk });
}
