// The self-describing format of Shamir shares and erasure-coded fragments. A piece is a header, a body and a
// checksum of 4 bytes. The checksum only locates accidental damage: anyone can recompute it.
import { expectList } from '../../errors/argument.js';
import { ConcordatError, unlessRefused } from '../../errors/error.js';
import { concatBytes, equalBytes, expectAnyBytes } from '../encoding/bytes.js';
import { type Decoded, decode, encode, fixed, oneOf, struct, u16, u32 } from '../encoding/encoding.js';
import { hash } from '../hashes/hash.js';
import { findRepeat } from './arguments.js';

/** The facts that all pieces of one split have in common. */
export type Split = Decoded<typeof splitCodec>;

/** A piece without the facts of its split. */
export interface Piece {
  /** The piece's position in its split, from 0. */
  readonly index: number;
  readonly body: Uint8Array;
}

/** The most pieces of one split, as for the erasure code. */
export const MAX_PIECES = 256;

/** The codec of a split. A future format gets a new kind. */
export const splitCodec = struct({
  kind: oneOf(['share', 'fragment'], 'kind'),
  /** The identifier of the split, 32 bytes. */
  id: fixed(32, 'id'),
  threshold: u16,
  /** The number of pieces that were made. */
  count: u16,
  /** The length of the data that was split, in bytes. */
  length: u32,
});

const SPLIT_LENGTH = 41;
/** The split and one byte for the index. */
const HEADER_LENGTH = SPLIT_LENGTH + 1;
const CHECKSUM_LENGTH = 4;

const checksumOf = (content: Uint8Array): Uint8Array => hash('piece', content).subarray(0, CHECKSUM_LENGTH);

/** Encodes a piece with the facts of its split. */
export function writePiece(split: Split, { index, body }: Piece): Uint8Array {
  const content = concatBytes(encode(splitCodec, split), Uint8Array.of(index), body);
  return concatBytes(content, checksumOf(content));
}

function readPiece(bytes: Uint8Array, kind: Split['kind'], position: number): Piece & { split: Split } {
  const argument = `${kind}s[${position}]`;
  const content = expectAnyBytes(bytes, argument).subarray(0, -CHECKSUM_LENGTH);
  const isIntact =
    content.length >= HEADER_LENGTH && equalBytes(checksumOf(content), bytes.subarray(-CHECKSUM_LENGTH));
  const split = isIntact ? unlessRefused(() => decode(splitCodec, content.subarray(0, SPLIT_LENGTH))) : null;
  const index = content[SPLIT_LENGTH]!;
  if (split?.kind !== kind || index >= split.count) {
    throw new ConcordatError(
      { code: 'PIECE_DAMAGED', position },
      `${argument} is damaged, or is not a ${kind}`,
    );
  }
  return { split, index, body: content.subarray(HEADER_LENGTH) };
}

/**
 * Decodes enough distinct pieces of one split. Their bodies are views, and the caller checks their length.
 * @throws `PIECE_DAMAGED`, `PIECES_MIXED`, `PIECE_REPEATED` or `PIECES_TOO_FEW`.
 */
export function readPieces(
  given: readonly Uint8Array[],
  kind: Split['kind'],
): { split: Split; pieces: Piece[] } {
  const name = `${kind}s`;
  const pieces = Array.from(expectList(given, name, MAX_PIECES), (bytes, at) => readPiece(bytes, kind, at));
  const split = pieces[0]?.split;
  if (!split) throw new ConcordatError({ code: 'PIECES_TOO_FEW', got: 0 }, `no ${name} were given`);
  const facts = encode(splitCodec, split);
  const position = pieces.findIndex((piece) => !equalBytes(encode(splitCodec, piece.split), facts));
  if (position >= 0) {
    throw new ConcordatError(
      { code: 'PIECES_MIXED', position },
      `${name}[0] and ${name}[${position}] come from different splits`,
    );
  }
  const repeat = findRepeat(pieces.map(({ index }) => index));
  if (repeat) {
    throw new ConcordatError(
      { code: 'PIECE_REPEATED', position: repeat.second },
      `${name}[${repeat.first}] and ${name}[${repeat.second}] are the same ${kind}`,
    );
  }
  if (pieces.length < split.threshold) {
    throw new ConcordatError(
      { code: 'PIECES_TOO_FEW', needed: split.threshold, got: pieces.length },
      `${split.threshold} ${name} are needed, got ${pieces.length}`,
    );
  }
  return { split, pieces };
}

/** Returns the error for well-formed pieces that do not give back the data that was split. */
export const forgedError = (kind: Split['kind']): ConcordatError =>
  new ConcordatError(
    { code: 'PIECES_FORGED' },
    `the ${kind}s do not fit together: at least one was altered on purpose`,
  );
