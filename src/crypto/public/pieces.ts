// The self-describing format of Shamir shares and erasure-coded fragments. A piece is a header, a body and a
// checksum of 4 bytes. The checksum only locates accidental damage: anyone can recompute it.
import { expectList } from '../../errors/argument.js';
import { ConcordatError, unlessRefused } from '../../errors/error.js';
import { concatBytes, expectAnyBytes } from '../encoding/bytes.js';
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

/** Returns the hash of a piece's header and body. Its first bytes are the checksum. */
const digestOf = (content: Uint8Array): Uint8Array => hash('piece', content);

/** Encodes a piece with the facts of its split. */
export function writePiece(split: Split, { index, body }: Piece): Uint8Array {
  const content = concatBytes(encode(splitCodec, split), Uint8Array.of(index), body);
  return concatBytes(content, digestOf(content).subarray(0, CHECKSUM_LENGTH));
}

/** Returns whether `bytes` have the first `length` bytes of `prefix` at an offset. It allocates no view. */
function hasAt(bytes: Uint8Array, offset: number, prefix: Uint8Array, length: number): boolean {
  for (let i = 0; i < length; i++) if (bytes[offset + i] !== prefix[i]) return false;
  return true;
}

/** A piece with its split, and the bytes from which both were read. */
interface ReadPiece extends Piece {
  readonly split: Split;
  readonly content: Uint8Array;
}

/** @param first the first piece of the list. Pieces of its split share its `split` object. */
function readPiece(bytes: Uint8Array, kind: Split['kind'], position: number, first?: ReadPiece): ReadPiece {
  const argument = `${kind}s[${position}]`;
  const content = expectAnyBytes(bytes, argument).subarray(0, -CHECKSUM_LENGTH);
  const isIntact =
    content.length >= HEADER_LENGTH && hasAt(bytes, content.length, digestOf(content), CHECKSUM_LENGTH);
  // A split has only one encoding, so the pieces of one split begin with the same bytes.
  const split =
    first && hasAt(content, 0, first.content, SPLIT_LENGTH)
      ? first.split
      : unlessRefused(() => decode(splitCodec, content.subarray(0, SPLIT_LENGTH)));
  const index = content[SPLIT_LENGTH]!;
  if (!isIntact || split?.kind !== kind || index >= split.count) {
    throw new ConcordatError(
      { code: 'PIECE_DAMAGED', position },
      `${argument} is damaged, or is not a ${kind}`,
    );
  }
  return { split, content, index, body: content.subarray(HEADER_LENGTH) };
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
  const pieces: ReadPiece[] = [];
  for (const bytes of expectList(given, name, MAX_PIECES)) {
    pieces.push(readPiece(bytes, kind, pieces.length, pieces[0]));
  }
  const split = pieces[0]?.split;
  if (!split) throw new ConcordatError({ code: 'PIECES_TOO_FEW', got: 0 }, `no ${name} were given`);
  const position = pieces.findIndex((piece) => piece.split !== split);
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
