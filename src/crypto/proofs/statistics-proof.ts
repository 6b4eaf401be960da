// Zero-knowledge proofs that a Pedersen commitment hides the statistics of
// committed rows. The composition is our own. Rows are split into chunks with one Groth16 proof each
// (chunk.ts, groth16.ts), and a Schnorr proof links the chunks' commitments to the bank's
// (equal-openings.ts). circuits/README.md has the exact relation.
import { bytesToNumberBE, numberToBytesBE } from '@noble/curves/utils.js';
import { expectList, expectObject, throwWrongType } from '../../errors/argument.js';
import { unlessRefused } from '../../errors/error.js';
import { expectBytes, isBytes, joinBytes, uint64 } from '../encoding/bytes.js';
import { bytes, type Codec, fixed, list, struct } from '../encoding/encoding.js';
import {
  decodePoint,
  encodePoint,
  linearCombination,
  ORDER,
  POINT_LENGTH,
  ZERO,
} from '../groups/babyjubjub.js';
import { isScalar, scalar } from '../groups/scalars.js';
import { hash, keyedHash } from '../hashes/hash.js';
import { feldman } from '../sharing/basis.js';
import {
  admits,
  type ChunkRow,
  type ChunkWitness,
  type ColumnRules,
  commitRows,
  expectColumns,
  figuresOf,
  hashRow,
  publicSignals,
} from './chunk.js';
import { proveEqualOpenings, scalarAt, verifyEqualOpenings } from './equal-openings.js';
import { throwProofError } from './error.js';
import { type Claim, PROOF_LENGTH } from './groth16.js';
import { CHUNK_ROWS, chunkCount, isListOf, isValue, pairsOf } from './limits.js';
import { isElement } from './poseidon.js';

/**
 * The maximum number of columns. A Pedersen commitment holds 4,096 values, and each column takes three
 * figures: its count, sum and sum of squares.
 */
const MAX_COLUMNS = 1365;
/**
 * The rules of a dummy column, which completes the last pair if the number of columns is odd. The `link`
 * proof shows that its figures are zero.
 */
const NO_COLUMN: ColumnRules = { mandatory: false, min: 0n, max: 0n };

/** The secret numeric values of one row, with its salt. */
export interface ProofRow {
  /** 32 bytes. The row commitment hides the values only from those who cannot guess the salt. */
  readonly salt: Uint8Array;
  /** One value per column. Null marks a missing one. */
  readonly values: readonly (bigint | null)[];
}

/** The public parameters of a proof, which prover and verifier each know independently. */
export interface ProofSubject {
  /** 32 bytes that identify the prover and the occasion. A proof is invalid under any other binding. */
  readonly binding: Uint8Array;
  /** The rules of 0 to 1,365 columns, in the order of the commitment's figures. */
  readonly columns: readonly ColumnRules[];
}

/** The public data that a prover sends with its Groth16 proofs. */
export interface CommittedRows {
  /** The {@link rowCommitment} of each row. The caller must check that these are the expected rows. */
  readonly rows: readonly Uint8Array[];
  /** The commitment of each chunk: all chunks of the first pair of columns, then those of the next. */
  readonly commitments: readonly Uint8Array[];
  /**
   * The proof that the chunk commitments sum to the statistics commitment, minus the common figures: those of
   * all records outside `rows`.
   */
  readonly link: readonly bigint[];
}

/**
 * A proof that a statistics commitment hides the figures of the committed rows plus those of the common
 * records, and that the committed rows satisfy their columns' rules.
 */
export interface StatisticsProof extends CommittedRows {
  /** One Groth16 proof per chunk, in the order of `commitments`. */
  readonly proofs: readonly Uint8Array[];
}

const linkLength = (columns: number): number => 2 + 3 * columns + pairsOf(columns);
const upTo = (length: number): number[] => Array.from({ length }, (_, i) => i);
/**
 * Converts a digest to a field element by dropping its first byte. The remaining 248 bits need no reduction.
 */
const elementOf = (digest: Uint8Array): bigint => bytesToNumberBE(digest.subarray(1));

/**
 * Returns the canonical codec for a proof of at most `rows` rows and `columns` columns. It checks lengths and
 * scalars but not points, so that a signed proof with an invalid point can still be decoded and used as
 * evidence.
 */
export function statisticsProofCodec(rows: number, columns: number): Codec<StatisticsProof> {
  const chunks = chunkCount(rows, columns);
  return struct<StatisticsProof>({
    rows: list(bytes(32 * pairsOf(columns), 'row commitment'), rows, 'row commitments'),
    commitments: list(fixed(POINT_LENGTH, 'chunk commitment'), chunks, 'chunk commitments'),
    link: list(scalar, linkLength(columns), 'link'),
    proofs: list(fixed(PROOF_LENGTH, 'proof'), chunks, 'proofs'),
  });
}

const inPair = ({ salt, values }: ProofRow, pair: number): ChunkRow => ({
  salt: elementOf(hash('proof-salt', salt, uint64(pair))),
  values: [values[2 * pair] ?? null, values[2 * pair + 1] ?? null],
});

/**
 * Commits to a row, deterministically. For each pair of columns, the result has a 32-byte Poseidon hash of
 * that pair's salt and of the presence and value of both cells.
 * @throws {@link ProofError} `PROOF_VALUE_REFUSED`, with row 0, for a value that is not a signed 64-bit
 * integer.
 */
export function rowCommitment(row: ProofRow): Uint8Array {
  expectBytes(expectObject(row, 'row').salt, 32, 'salt');
  const column = expectList(row.values, 'values', MAX_COLUMNS).findIndex((x) => x !== null && !isValue(x));
  if (column >= 0) throwProofError({ code: 'PROOF_VALUE_REFUSED', row: 0, column });
  return joinBytes(
    upTo(pairsOf(row.values.length)).map((pair) => numberToBytesBE(hashRow(inPair(row, pair)), 32)),
  );
}

function expectSubject(subject: ProofSubject): void {
  expectBytes(expectObject(subject, 'subject').binding, 32, 'binding');
  expectColumns(subject.columns, MAX_COLUMNS);
}

/** Returns the proof's context: a hash of the binding, the column rules and the row commitments. */
export function contextOf({ binding, columns }: ProofSubject, rows: readonly Uint8Array[]): Uint8Array {
  const rules = columns.flatMap(({ mandatory, min, max }) => [BigInt(mandatory), min, max]);
  const encoded = joinBytes(rules.map((x) => numberToBytesBE(BigInt.asUintN(64, x), 8)));
  return hash('proof-binding', binding, encoded, uint64(rows.length), joinBytes(rows));
}

/** Returns each chunk's position and its public input, except for the chunk commitment. */
function chunksOf({ columns }: ProofSubject, rows: readonly Uint8Array[], context: Uint8Array) {
  return upTo(pairsOf(columns.length)).flatMap((pair) =>
    upTo(chunkCount(rows.length, 1)).map((chunk) => {
      const from = chunk * CHUNK_ROWS;
      const instance = {
        binding: elementOf(hash('proof-binding', context, uint64(pair), uint64(chunk))),
        columns: [columns[2 * pair]!, columns[2 * pair + 1] ?? NO_COLUMN],
        rowCommitments: rows
          .slice(from, from + CHUNK_ROWS)
          .map((v) => bytesToNumberBE(v.subarray(32 * pair, 32 * pair + 32))),
      };
      return { pair, from, instance };
    }),
  );
}

/** Groups per-chunk items by their pair of columns. */
function byPair<T>(items: readonly T[], columns: number): T[][] {
  const each = items.length / pairsOf(columns);
  return upTo(pairsOf(columns)).map((pair) => items.slice(pair * each, (pair + 1) * each));
}

/**
 * A proof of statistics that still lacks its Groth16 proofs. A {@link Prover} creates them from `witnesses`.
 */
export interface PreparedProof {
  /** The public part. */
  readonly committed: CommittedRows;
  /** The secret input of the prover. */
  readonly witnesses: ChunkWitness[];
}

/**
 * Commits to rows and splits them into chunks. It is deterministic, and different rows or subjects give
 * unrelated blindings. Not constant-time.
 *
 * @param blinding the blinding of the statistics commitment
 * @param secret 32 bytes known only to the prover, reusable for any number of proofs
 * @throws {@link ProofError} `PROOF_BOUNDS_INVALID`, `PROOF_VALUE_REFUSED`.
 */
export function prepareStatistics(
  subject: ProofSubject,
  rows: readonly ProofRow[],
  blinding: bigint,
  secret: Uint8Array,
): PreparedProof {
  expectSubject(subject);
  const { columns } = subject;
  if (!isScalar(blinding)) throwWrongType('blinding', 'a scalar');
  const hashes = Array.from(expectList(rows, 'rows'), (each, row) => {
    const values = expectList(expectObject(each, 'row').values, 'values', columns.length);
    const column = columns.findIndex((rules, c) => !admits(rules, values[c]!));
    return column < 0 ? rowCommitment(each) : throwProofError({ code: 'PROOF_VALUE_REFUSED', row, column });
  });
  const context = contextOf(subject, hashes);
  const seed = keyedHash('proof-nonce', expectBytes(secret, 32, 'secret'), context);
  const witnesses = chunksOf(subject, hashes, context).map(({ pair, from, instance }, i): ChunkWitness => {
    const own = rows.slice(from, from + CHUNK_ROWS).map((row) => inPair(row, pair));
    const drawn = scalarAt(seed, i);
    return { ...instance, commitment: encodePoint(commitRows(own, drawn)), rows: own, blinding: drawn };
  });
  const sums = byPair(witnesses, columns.length).map(
    (some) => some.reduce((sum, w) => sum + w.blinding, 0n) % ORDER,
  );
  const link = proveEqualOpenings(
    context,
    3 * columns.length,
    [...figuresOf(rows, columns.length), blinding, ...sums],
    secret,
  );
  return { committed: { rows: hashes, commitments: witnesses.map((w) => w.commitment), link }, witnesses };
}

const hasLength = (length: number) => (item: unknown) => isBytes(item) && item.length === length;

function isWellFormed({ columns: { length } }: ProofSubject, committed: CommittedRows): boolean {
  if (!Array.isArray(committed?.rows)) return false;
  const { rows, commitments } = committed;
  return (
    isListOf(rows, rows.length, hasLength(32 * pairsOf(length))) &&
    isListOf(commitments, chunkCount(rows.length, length), hasLength(POINT_LENGTH))
  );
}

/**
 * Returns the claims, one per chunk, that a {@link Verifier} must accept. Anybody can check this half of a
 * proof; {@link linksTo} checks the other.
 *
 * @param proof untrusted
 * @returns null if the proof is malformed: a wrong count or length, an invalid chunk commitment, or a row
 * commitment that is zero or not reduced
 * @throws {@link ProofError} `PROOF_BOUNDS_INVALID` for the subject; never for the proof.
 */
export function chunkProofs(subject: ProofSubject, proof: StatisticsProof): Claim[] | null {
  expectSubject(subject);
  if (
    !isWellFormed(subject, proof) ||
    !isListOf(proof.proofs, proof.commitments.length, hasLength(PROOF_LENGTH))
  ) {
    return null;
  }
  const chunks = chunksOf(subject, proof.rows, contextOf(subject, proof.rows));
  if (chunks.some(({ instance }) => instance.rowCommitments.some((v) => v === 0n || !isElement(v)))) {
    return null;
  }
  return unlessRefused(() =>
    chunks.map(({ instance }, i) => ({
      signals: publicSignals({ ...instance, commitment: proof.commitments[i]! }),
      proof: proof.proofs[i]!,
    })),
  );
}

/**
 * Checks that `commitment`, less the common figures, hides the sums of the chunks' figures in each column.
 * This says nothing about the rows unless the claims of {@link chunkProofs} also verify. Returns false if
 * `committed` or `commitment` is malformed.
 *
 * @param commitment the prover's `pedersen.commit` of the count, sum and sum of squares of each column
 * @param common the figures of all records outside the committed rows: three scalars per column
 * @throws {@link ProofError} `PROOF_BOUNDS_INVALID`; `ArgumentError` for `common`.
 */
export function linksTo(
  subject: ProofSubject,
  committed: CommittedRows,
  commitment: Uint8Array,
  common: readonly bigint[],
): boolean {
  expectSubject(subject);
  const { length } = subject.columns;
  if (!isListOf(common, 3 * length, isScalar)) throwWrongType('common', 'three scalars for each column');
  if (!isWellFormed(subject, committed) || !isListOf(committed.link, linkLength(length), isScalar)) {
    return false;
  }
  const points = unlessRefused(() => [
    decodePoint(commitment).subtract(linearCombination(feldman(3 * length), common)),
    ...byPair(committed.commitments, length).map((some) =>
      some.reduce((sum, q) => sum.add(decodePoint(q)), ZERO),
    ),
  ]);
  return (
    points !== null &&
    verifyEqualOpenings(contextOf(subject, committed.rows), 3 * length, points, committed.link)
  );
}
