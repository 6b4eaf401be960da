// Shamir's secret sharing of byte strings. The shared payload is a random salt, a tag and the padded secret.
// Each block of it is shared with its own polynomial, by the same code that verifiable secret sharing uses.
//
// The tag is a hash of the salt and the secret, and is shared along with them. A holder who alters a share
// shifts the payload without knowing the salt, and so cannot make the tag fit. A tag outside the sharing
// would let one holder test guesses of the secret.
import { bytesToNumberBE } from '@noble/curves/utils.js';
import { copyBytes, equalSecrets, eraseBytes, expectAnyBytes } from '../encoding/bytes.js';
import { encode } from '../encoding/encoding.js';
import { ORDER, SCALAR_LENGTH, WIDE_LENGTH } from '../groups/scalars.js';
import { hash } from '../hashes/hash.js';
import { split as splitScalar, weightsAt } from '../sharing/shamir.js';
import { expectInteger, expectOptions } from './arguments.js';
import { forgedError, MAX_PIECES, readPieces, type Split, splitCodec, writePiece } from './pieces.js';
import { randomBytes } from './random.js';

/**
 * The numbers of shares to make and to require.
 * @stable
 */
export interface SplitOptions {
  /** The number of shares to make, from 2 to 256. */
  readonly shares: number;
  /**
   * The number of shares that recover the secret, from 2 to `shares`. With 1, every share would be the
   * secret.
   */
  readonly threshold: number;
}

/** The number of payload bytes in one scalar of 251 bits. */
const BLOCK_LENGTH = 31;
const SALT_LENGTH = 32;
/** The offset of the secret in the payload, after the salt and the tag. */
const SECRET_OFFSET = SALT_LENGTH + 32;
/** The limit on the secret's length times the number of shares, which bounds memory. */
const MAX_TOTAL_BYTES = 2 ** 28;

const blockCount = (length: number): number => Math.ceil((SECRET_OFFSET + length) / BLOCK_LENGTH);

const viewOf = (bytes: Uint8Array): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);

/**
 * Reads 32 bytes as a big-endian integer. It goes by whole words, since the library's way through hexadecimal
 * text is several times slower, and uses the bytes as indexes.
 */
function readInteger(view: DataView, at: number): bigint {
  const high = (view.getBigUint64(at) << 64n) | view.getBigUint64(at + 8);
  const low = (view.getBigUint64(at + 16) << 64n) | view.getBigUint64(at + 24);
  return (high << 128n) | low;
}

/** Writes an integer below 2^256 as 32 bytes, big-endian. */
function writeInteger(view: DataView, at: number, value: bigint): void {
  view.setBigUint64(at, value >> 192n);
  view.setBigUint64(at + 8, value >> 128n);
  view.setBigUint64(at + 16, value >> 64n);
  view.setBigUint64(at + 24, value);
}

/**
 * The tag covers the padding too. Otherwise, whether an altered share is accepted could depend on the secret.
 */
const tagOf = (facts: Split, payload: Uint8Array): Uint8Array =>
  hash('piece', payload.subarray(0, SALT_LENGTH), encode(splitCodec, facts), payload.subarray(SECRET_OFFSET));

/**
 * Splits a secret of any length into shares (Shamir 1979), with the platform's randomness. Fewer than
 * `threshold` shares reveal only the secret's length, even to unlimited computing power.
 *
 * A share is longer than the secret by at most 3.3% plus 145 bytes. It records its split, its number and the
 * threshold. The time grows with length × shares × threshold. The arithmetic is not constant-time, and leaves
 * copies of the secret in memory. Holders cannot check that the dealer was honest: use `slices` for that.
 * @throws `ARGUMENT_OUT_OF_RANGE`, also if the secret's length times `shares` exceeds 256 MiB.
 * @example
 * ```ts
 * import { shamir } from 'concordat/crypto';
 *
 * const backupKey = crypto.getRandomValues(new Uint8Array(32));
 * // Give one share to each of five officers, in private. Any three can recover the key.
 * const shares = shamir.split(backupKey, { shares: 5, threshold: 3 });
 * console.log(shares.length); // 5
 * ```
 * @stable
 */
export function split(secret: Uint8Array, options: SplitOptions): Uint8Array[] {
  const { length } = expectAnyBytes(secret, 'secret');
  const shares = expectInteger(
    expectOptions(options, ['shares', 'threshold']).shares,
    'shares',
    2,
    MAX_PIECES,
  );
  const threshold = expectInteger(options.threshold, 'threshold', 2, shares);
  expectInteger(length, 'secret.length', 0, Math.floor(MAX_TOTAL_BYTES / shares));
  const facts: Split = { kind: 'share', id: randomBytes(32), threshold, count: shares, length };

  const blocks = blockCount(length);
  const payload = new Uint8Array(blocks * BLOCK_LENGTH);
  payload.set(randomBytes(SALT_LENGTH));
  payload.set(secret, SECRET_OFFSET);
  payload.set(tagOf(facts, payload), SALT_LENGTH);

  const bodies = Array.from({ length: shares }, () => new Uint8Array(blocks * SCALAR_LENGTH));
  const views = bodies.map(viewOf);
  for (let block = 0; block < blocks; block++) {
    const coefficients = randomBytes((threshold - 1) * WIDE_LENGTH);
    const value = bytesToNumberBE(payload.subarray(block * BLOCK_LENGTH, (block + 1) * BLOCK_LENGTH));
    for (const { x, y } of splitScalar(value, { threshold, shares, coefficients })) {
      writeInteger(views[x - 1]!, block * SCALAR_LENGTH, y);
    }
    eraseBytes(coefficients);
  }
  eraseBytes(payload);
  return bodies.map((body, index) => writePiece(facts, { index, body }));
}

/**
 * Recovers the secret from at least `threshold` shares, in any order. If one of them is genuine and unknown
 * to whoever altered the others, the result is the dealer's secret or an error.
 *
 * All given shares are used, so one forged share makes the call fail, and the error cannot say which. Shares
 * are not signed: if all come from an attacker, they can hold any secret.
 * @throws `PIECES_TOO_FEW`; `PIECE_REPEATED`, `PIECE_DAMAGED` or `PIECES_MIXED` (different splits), with the
 * `position` in the list; `PIECES_FORGED`.
 * @example
 * ```ts
 * import { shamir } from 'concordat/crypto';
 *
 * const backupKey = crypto.getRandomValues(new Uint8Array(32));
 * const shares = shamir.split(backupKey, { shares: 5, threshold: 3 });
 *
 * const recovered = shamir.combine(shares.slice(2)); // Three officers bring their shares.
 * console.log(recovered.every((byte, i) => byte === backupKey[i])); // true
 * ```
 * @stable
 */
export function combine(shares: readonly Uint8Array[]): Uint8Array {
  const { split: facts, pieces } = readPieces(shares, 'share');
  const blocks = blockCount(facts.length);
  if (pieces.some(({ body }) => body.length !== blocks * SCALAR_LENGTH)) throw forgedError('share');
  const weights = weightsAt(
    pieces.map(({ index }) => index + 1),
    pieces.length,
  );

  // A scalar has one byte more than a block, which must be zero. Blocks are written from the last to the
  // first, so that the block before overwrites this byte.
  const written = new Uint8Array(1 + blocks * BLOCK_LENGTH);
  const output = viewOf(written);
  const bodies = pieces.map(({ body }) => viewOf(body));
  // A block that is out of range does not end the loop, since the time would show a forger which block it
  // was.
  let excess = 0;
  for (let block = blocks - 1; block >= 0; block--) {
    let sum = 0n;
    for (let i = 0; i < bodies.length; i++) {
      const y = readInteger(bodies[i]!, block * SCALAR_LENGTH);
      excess |= Number(y >= ORDER);
      sum += weights[i]! * y;
    }
    writeInteger(output, block * BLOCK_LENGTH, sum % ORDER);
    excess |= written[block * BLOCK_LENGTH]!;
  }

  const payload = written.subarray(1);
  try {
    const isAuthentic = equalSecrets(tagOf(facts, payload), payload.subarray(SALT_LENGTH, SECRET_OFFSET));
    if (!isAuthentic || excess !== 0) throw forgedError('share');
    return copyBytes(payload.subarray(SECRET_OFFSET, SECRET_OFFSET + facts.length));
  } finally {
    eraseBytes(written);
  }
}
