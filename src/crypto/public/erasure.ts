import { unlessRefused } from '../../errors/error.js';
import { equalBytes, expectAnyBytes } from '../encoding/bytes.js';
import { hash } from '../hashes/hash.js';
import * as code from '../slices/erasure.js';
import { expectInteger, expectOptions } from './arguments.js';
import { forgedError, MAX_PIECES, readPieces, type Split, writePiece } from './pieces.js';

/**
 * The numbers of fragments to make and to require.
 * @stable
 */
export interface EncodeOptions {
  /** The number of fragments to make, from 1 to 256. */
  readonly fragments: number;
  /** The number of fragments that recover the data, from 1 to `fragments`. */
  readonly threshold: number;
}

/**
 * Encodes data into fragments of ⌈length / threshold⌉ + 46 bytes, with a systematic Reed-Solomon code over
 * GF(2^8). Each fragment records its number, the threshold and the data's hash.
 *
 * Fragments hide nothing: the first ones contain the data in the clear. Use `shamir` or `slices` for secrets.
 * The code is not constant-time.
 * @throws `ARGUMENT_OUT_OF_RANGE`, or `ERASURE_TOO_LONG` if the fragments together would exceed 256 MiB.
 * @example
 * ```ts
 * import { erasure } from 'concordat/crypto';
 *
 * const archive = new Uint8Array(3000);
 * // Store one fragment at each of five sites. Any two sites may be lost.
 * const fragments = erasure.encode(archive, { fragments: 5, threshold: 3 });
 * console.log(fragments.length, fragments[0]?.length); // 5 1046
 * ```
 * @stable
 */
export function encode(data: Uint8Array, options: EncodeOptions): Uint8Array[] {
  const { length } = expectAnyBytes(data, 'data');
  const count = expectInteger(
    expectOptions(options, ['fragments', 'threshold']).fragments,
    'fragments',
    1,
    MAX_PIECES,
  );
  const threshold = expectInteger(options.threshold, 'threshold', 1, count);
  const bodies = code.encode(data, threshold, count);
  const split: Split = { kind: 'fragment', id: hash('piece', data), threshold, count, length };
  return bodies.map((body, index) => writePiece(split, { index, body }));
}

/**
 * Recovers the data from at least `threshold` fragments, in any order. If one of them is genuine, the result
 * is the original data or an error.
 *
 * It repairs lost fragments but not wrong ones: leave out a damaged fragment and call again. If senders may
 * be Byzantine, use `slices`, which finds the valid pieces by itself.
 * @throws `PIECES_TOO_FEW`; `PIECE_REPEATED`, `PIECE_DAMAGED` or `PIECES_MIXED` (different data), with the
 * `position` in the list; `PIECES_FORGED`.
 * @example
 * ```ts
 * import { erasure } from 'concordat/crypto';
 *
 * const data = new TextEncoder().encode('exchange rates of 30 June');
 * const fragments = erasure.encode(data, { fragments: 5, threshold: 3 });
 *
 * const restored = erasure.decode(fragments.slice(2)); // The first two are lost.
 * console.log(new TextDecoder().decode(restored)); // exchange rates of 30 June
 * ```
 * @stable
 */
export function decode(fragments: readonly Uint8Array[]): Uint8Array {
  const { split, pieces } = readPieces(fragments, 'fragment');
  const bodies = new Map(pieces.map(({ index, body }) => [index, body]));
  const data = unlessRefused(() => code.decode(bodies, split.threshold, split.count, split.length));
  if (!data || !equalBytes(hash('piece', data), split.id)) throw forgedError('fragment');
  return data;
}
