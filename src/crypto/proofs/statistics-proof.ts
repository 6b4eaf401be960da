import { bytesToNumberBE, numberToBytesBE } from '@noble/curves/utils.js';
import { expectList, expectObject, wrongType } from '../encoding/argument.js';
import { expectBytes, joinBytes, uint64 } from '../encoding/bytes.js';
import { bytes, type Codec, fixed, list, struct } from '../encoding/encoding.js';
import { unlessRefused } from '../encoding/error.js';
import { decodePoint, encodePoint, ORDER, POINT_LENGTH, ZERO } from '../groups/babyjubjub.js';
import { scalar } from '../groups/group-codec.js';
import { isScalar } from '../groups/polynomial.js';
import { hash, keyedHash } from '../hashes/hash.js';
import { combination, feldman } from '../sharing/sharing-basis.js';
import {
  admits,
  CHUNK_ROWS,
  type ChunkRow,
  type ChunkWitness,
  type Column,
  commitRows,
  expectColumns,
  figuresOf,
  hashRow,
  isListOf,
  isValue,
  publicSignals,
} from './chunk.js';
import { areEqual, proveEqual, scalarAt } from './equal-openings.js';
import { type Claim, PROOF_LENGTH } from './groth16.js';
import { isElement } from './poseidon.js';
import { proofError } from './proof-error.js';

/** Most columns: a Pedersen commitment takes three figures of each. */
const MAX_COLUMNS = 1365;
/** The partner of an odd last column. The link shows that its figures are zero. */
const NO_COLUMN: Column = { mandatory: false, min: 0n, max: 0n };

/** The numbers of one row. Secret. */
export interface Row {
  /** 32 bytes. The row commitment hides the values from those, and only those, who cannot guess them. */
  readonly salt: Uint8Array;
  /** One for each column; null where absent. */
  readonly values: readonly (bigint | null)[];
}

/** What prover and verifier each know of their own accord. */
export interface Subject {
  /** 32 bytes that say who proves, where and when. A proof holds under no others. */
  readonly binding: Uint8Array;
  /** In the order of the commitment's figures; none to 1,365. */
  readonly columns: readonly Column[];
}

/** What a prover publishes beside its Groth16 proofs. */
export interface CommittedRows {
  /** {@link rowCommitment} of each row. That they are as many as they should be, and the right ones, the caller checks. */
  readonly rows: readonly Uint8Array[];
  /** Q of each chunk: all chunks of the first pair of columns, then those of the next. */
  readonly commitments: readonly Uint8Array[];
  /** Scalars that show the Q's to hide, in sum, what the statistics commitment hides beyond the common figures. */
  readonly link: readonly bigint[];
}

/** That a commitment hides common figures plus those of committed rows, which keep to their columns' rules. */
export interface StatisticsProof extends CommittedRows {
  /** One for each chunk, in the order of `commitments`. */
  readonly proofs: readonly Uint8Array[];
}

const pairsOf = (columns: number): number => Math.ceil(columns / 2);
const linkLength = (columns: number): number => 2 + 3 * columns + pairsOf(columns);
const upTo = (length: number): number[] => Array.from({ length }, (_, i) => i);
/** 248 bits of a digest: an element of the field without reduction. */
const elementOf = (digest: Uint8Array): bigint => bytesToNumberBE(digest.subarray(1));

/** How many Groth16 proofs so many rows and columns take. */
export const chunkCount = (rows: number, columns: number): number =>
  [rows, columns].every((count) => Number.isSafeInteger(count) && count >= 0)
    ? Math.ceil(rows / CHUNK_ROWS) * pairsOf(columns)
    : wrongType('rows and columns', 'counts');

/**
 * The one encoding of a proof of at most so many rows and columns. It checks lengths and scalars and leaves points to the
 * verifier, so that a signed proof with a false point can be read and shown to others.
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

const inPair = ({ salt, values }: Row, pair: number): ChunkRow => ({
  salt: elementOf(hash('proof-salt', salt, uint64(pair))),
  values: [values[2 * pair] ?? null, values[2 * pair + 1] ?? null],
});

/**
 * V: for each pair of columns 32 bytes, Poseidon of a salt of that pair and of presence and value in both. Whoever knows the
 * row computes the same bytes.
 * @throws {@link ProofError} `PROOF_VALUE_REFUSED`, with row 0, for a value that is no signed integer of 64 bits.
 */
export function rowCommitment(row: Row): Uint8Array {
  expectBytes(expectObject(row, 'row').salt, 32, 'salt');
  const column = expectList(row.values, 'values', MAX_COLUMNS).findIndex((x) => x !== null && !isValue(x));
  if (column >= 0) proofError({ code: 'PROOF_VALUE_REFUSED', row: 0, column });
  return joinBytes(
    upTo(pairsOf(row.values.length)).map((pair) => numberToBytesBE(hashRow(inPair(row, pair)), 32)),
  );
}

function expectSubject(subject: Subject): void {
  expectBytes(expectObject(subject, 'subject').binding, 32, 'binding');
  expectColumns(subject.columns, MAX_COLUMNS);
}

/** A digest of all that is public before the chunks are committed to. */
export function contextOf({ binding, columns }: Subject, rows: readonly Uint8Array[]): Uint8Array {
  const rules = columns.flatMap(({ mandatory, min, max }) => [BigInt(mandatory), min, max]);
  const encoded = joinBytes(rules.map((x) => numberToBytesBE(BigInt.asUintN(64, x), 8)));
  return hash('proof-binding', binding, encoded, uint64(rows.length), joinBytes(rows));
}

/** Where each chunk lies, and its statement but for Q. */
function chunksOf({ columns }: Subject, rows: readonly Uint8Array[], context: Uint8Array) {
  return upTo(pairsOf(columns.length)).flatMap((pair) =>
    upTo(chunkCount(rows.length, 1)).map((chunk) => {
      const from = chunk * CHUNK_ROWS;
      const statement = {
        binding: elementOf(hash('proof-binding', context, uint64(pair), uint64(chunk))),
        columns: [columns[2 * pair]!, columns[2 * pair + 1] ?? NO_COLUMN],
        rowCommitments: rows
          .slice(from, from + CHUNK_ROWS)
          .map((v) => bytesToNumberBE(v.subarray(32 * pair, 32 * pair + 32))),
      };
      return { pair, from, statement };
    }),
  );
}

/** What is listed chunk by chunk, for each pair of columns. */
function byPair<T>(items: readonly T[], columns: number): T[][] {
  const each = items.length / pairsOf(columns);
  return upTo(pairsOf(columns)).map((pair) => items.slice(pair * each, (pair + 1) * each));
}

/** A proof but for the work of a {@link Prover}: `{ ...committed, proofs }` is the {@link StatisticsProof}. */
export interface Prepared {
  /** Public. */
  readonly committed: CommittedRows;
  /** Secret: for the prover. */
  readonly witnesses: ChunkWitness[];
}

/**
 * Commits to rows and cuts them into chunks. The same arguments give the same result, and other rows or another subject
 * give unrelated blindings. Not constant-time.
 *
 * @param blinding that of the statistics commitment
 * @param secret 32 bytes that nobody else knows; they may serve any number of proofs
 * @throws {@link ProofError} `PROOF_BOUNDS_INVALID`, `PROOF_VALUE_REFUSED`.
 */
export function prepareStatistics(
  subject: Subject,
  rows: readonly Row[],
  blinding: bigint,
  secret: Uint8Array,
): Prepared {
  expectSubject(subject);
  const { columns } = subject;
  if (!isScalar(blinding)) wrongType('blinding', 'a scalar');
  const hashes = Array.from(expectList(rows, 'rows'), (each, row) => {
    const values = expectList(expectObject(each, 'row').values, 'values', columns.length);
    const column = columns.findIndex((rules, c) => !admits(rules, values[c]!));
    return column < 0 ? rowCommitment(each) : proofError({ code: 'PROOF_VALUE_REFUSED', row, column });
  });
  const context = contextOf(subject, hashes);
  const seed = keyedHash('proof-nonce', expectBytes(secret, 32, 'secret'), context);
  const witnesses = chunksOf(subject, hashes, context).map(({ pair, from, statement }, i): ChunkWitness => {
    const own = rows.slice(from, from + CHUNK_ROWS).map((row) => inPair(row, pair));
    const drawn = scalarAt(seed, i);
    return { ...statement, commitment: encodePoint(commitRows(own, drawn)), rows: own, blinding: drawn };
  });
  const sums = byPair(witnesses, columns.length).map(
    (some) => some.reduce((sum, w) => sum + w.blinding, 0n) % ORDER,
  );
  const link = proveEqual(
    context,
    3 * columns.length,
    [...figuresOf(rows, columns.length), blinding, ...sums],
    secret,
  );
  return { committed: { rows: hashes, commitments: witnesses.map((w) => w.commitment), link }, witnesses };
}

const hasLength = (length: number) => (item: unknown) => item instanceof Uint8Array && item.length === length;

function isFormed({ columns: { length } }: Subject, committed: CommittedRows): boolean {
  if (!Array.isArray(committed?.rows)) return false;
  const { rows, commitments } = committed;
  return (
    isListOf(rows, rows.length, hasLength(32 * pairsOf(length))) &&
    isListOf(commitments, chunkCount(rows.length, length), hasLength(POINT_LENGTH))
  );
}

/**
 * What a {@link Verifier} must accept, one claim for each chunk: the half of a proof that anybody can check. The other half
 * is {@link linksTo}.
 *
 * @param proof not trusted
 * @returns null when it is malformed: a wrong count or length, a Q that is no point, a V that is padding or not reduced
 * @throws {@link ProofError} `PROOF_BOUNDS_INVALID`; never for the proof.
 */
export function claimsOf(subject: Subject, proof: StatisticsProof): Claim[] | null {
  expectSubject(subject);
  if (!isFormed(subject, proof) || !isListOf(proof.proofs, proof.commitments.length, hasLength(PROOF_LENGTH)))
    return null;
  const chunks = chunksOf(subject, proof.rows, contextOf(subject, proof.rows));
  if (chunks.some(({ statement }) => statement.rowCommitments.some((v) => v === 0n || !isElement(v))))
    return null;
  return unlessRefused(() =>
    chunks.map(({ statement }, i) => ({
      signals: publicSignals({ ...statement, commitment: proof.commitments[i]! }),
      proof: proof.proofs[i]!,
    })),
  );
}

/**
 * Whether P − Com(common; 0) hides the sum of what the chunks' commitments hide, column by column. That says nothing of rows
 * unless the claims of {@link claimsOf} hold as well. False on anything malformed in `committed` or `commitment`.
 *
 * @param commitment P, the prover's `pedersen.commit` of count, sum and sum of squares of each column
 * @param common the figures of all that is not among the rows, as scalars, three for each column
 * @throws {@link ProofError} `PROOF_BOUNDS_INVALID`; `ArgumentError` for `common`.
 */
export function linksTo(
  subject: Subject,
  committed: CommittedRows,
  commitment: Uint8Array,
  common: readonly bigint[],
): boolean {
  expectSubject(subject);
  const { length } = subject.columns;
  if (!isListOf(common, 3 * length, isScalar)) wrongType('common', 'three scalars for each column');
  if (!isFormed(subject, committed) || !isListOf(committed.link, linkLength(length), isScalar)) return false;
  const points = unlessRefused(() => [
    decodePoint(commitment).subtract(combination(feldman(3 * length), common)),
    ...byPair(committed.commitments, length).map((some) =>
      some.reduce((sum, q) => sum.add(decodePoint(q)), ZERO),
    ),
  ]);
  return points !== null && areEqual(contextOf(subject, committed.rows), 3 * length, points, committed.link);
}
