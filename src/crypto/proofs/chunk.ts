import { expectList, expectObject } from '../encoding/argument.js';
import { equalBytes } from '../encoding/bytes.js';
import { decodePoint, encodePoint, type GroupPoint, ORDER } from '../groups/babyjubjub.js';
import { combination, pedersen } from '../sharing/sharing-basis.js';
import { FIELD, isElement, poseidon } from './poseidon.js';
import { proofError } from './proof-error.js';

/** Most rows of one proof. */
export const CHUNK_ROWS = 32;
/** Public signals of one proof: a key for the circuit has so many. */
export const CHUNK_SIGNALS = 10 + CHUNK_ROWS;
/** The least value that can be proven, −2^63. */
export const MIN_VALUE = -(1n << 63n);
/** The greatest, 2^63 − 1. */
export const MAX_VALUE = (1n << 63n) - 1n;

/** What the circuit holds the values of a column to. */
export interface Column {
  /** Whether every row has a value. */
  readonly mandatory: boolean;
  /** The least value, at least {@link MIN_VALUE}. */
  readonly min: bigint;
  /** The greatest, from `min` to {@link MAX_VALUE}. */
  readonly max: bigint;
}

/** What is public of up to {@link CHUNK_ROWS} rows in two columns. */
export interface ChunkStatement {
  /** An element of the field that ties the proof to its place: proofs can be copied. */
  readonly binding: bigint;
  /** Exactly two. */
  readonly columns: readonly Column[];
  /** V of each row, without padding. */
  readonly rowCommitments: readonly bigint[];
  /** Q, 32 bytes: `pedersen.commit` of count, sum and sum of squares of both columns. */
  readonly commitment: Uint8Array;
}

/** What V hides. Secret. */
export interface ChunkRow {
  /** An element of the field. */
  readonly salt: bigint;
  /** Exactly two; null where absent. */
  readonly values: readonly (bigint | null)[];
}

/** A statement and why it is true. Secret. Plain data, which can be posted to a worker. */
export interface ChunkWitness extends ChunkStatement {
  /** One for each row commitment. */
  readonly rows: readonly ChunkRow[];
  /** Of Q, from 0 below 2^252. */
  readonly blinding: bigint;
}

/** What makes proofs, outside the core: `concordat/zk` has one. */
export interface Prover {
  /**
   * One proof for each witness, in their order.
   * @param progress told after each proof how many are done
   * @throws `ProofError` `PROOF_WITNESS_FALSE`, by rejecting.
   */
  prove(
    witnesses: readonly ChunkWitness[],
    progress?: (done: number, total: number) => void,
  ): Promise<Uint8Array[]>;
}

/** Whether `value` is a signed integer of 64 bits. */
export const isValue = (value: unknown): value is bigint =>
  typeof value === 'bigint' && value >= MIN_VALUE && value <= MAX_VALUE;

const isColumn = (column: Column): boolean =>
  typeof column?.mandatory === 'boolean' &&
  isValue(column.min) &&
  isValue(column.max) &&
  column.min <= column.max;

/** @throws `PROOF_BOUNDS_INVALID` unless the circuit takes each of at most `most` columns. */
export function expectColumns(columns: readonly Column[], most: number): void {
  const column = expectList(columns, 'columns', most).findIndex((each) => !isColumn(each));
  if (column >= 0) proofError({ code: 'PROOF_BOUNDS_INVALID', column });
}

/** Whether a column admits this value, or its absence. */
export const admits = (column: Column, value: bigint | null): boolean =>
  isColumn(column) &&
  (value === null ? !column.mandatory : isValue(value) && value >= column.min && value <= column.max);

const packed = (value: bigint | null): bigint =>
  (value === null ? 0n : 1n) + 2n * ((value ?? 0n) - MIN_VALUE);

/** V of a row whose two values are in range. */
export const hashRow = ({ salt, values }: ChunkRow): bigint =>
  poseidon(salt, packed(values[0]!) + (packed(values[1]!) << 65n));

/** Count, sum and sum of squares of each column, as scalars of Baby Jubjub. */
export function figuresOf(rows: readonly Pick<ChunkRow, 'values'>[], columns: number): bigint[] {
  return Array.from({ length: columns }, (_, c) => {
    const present = rows.flatMap(({ values }) => values[c] ?? []);
    return [0n, 1n, 2n].map((power) => present.reduce((sum, x) => sum + x ** power, ORDER) % ORDER);
  }).flat();
}

/** Q of rows whose values are in range. */
export const commitRows = (rows: readonly ChunkRow[], blinding: bigint): GroupPoint =>
  combination(pedersen(6), [...figuresOf(rows, 2), blinding % ORDER]);

/**
 * The {@link CHUNK_SIGNALS} public signals: binding, number of rows, both flags, both minima, both maxima, x and y of Q, the
 * row commitments, and zeros for padding.
 * @throws `GroupError` for Q; {@link ProofError} `PROOF_BOUNDS_INVALID`.
 */
export function publicSignals(statement: ChunkStatement): bigint[] {
  const { binding, columns, rowCommitments, commitment } = expectObject(statement, 'statement');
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

/** Whether `list` has exactly `length` items, no holes, and all fit. */
export const isListOf = <T>(
  list: readonly T[],
  length: number,
  fits: (item: T, index: number) => boolean,
): boolean =>
  Array.isArray(list) && list.length === length && list.findIndex((item, i) => !fits(item, i)) < 0;

/** The relation of `circuits/main.circom`: whether a proof can be made of this witness. False on anything malformed. */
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
    commitment instanceof Uint8Array &&
    equalBytes(commitment, encodePoint(commitRows(rows, blinding)))
  );
}

/** @throws `PROOF_WITNESS_FALSE` unless every witness satisfies the circuit. */
export function expectWitnesses(witnesses: readonly ChunkWitness[]): void {
  const chunk = expectList(witnesses, 'witnesses').findIndex((witness) => !satisfies(witness));
  if (chunk >= 0) proofError({ code: 'PROOF_WITNESS_FALSE', chunk });
}
