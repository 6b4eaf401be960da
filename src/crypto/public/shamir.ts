// Shamir's secret sharing of byte strings. The shared payload is a random salt, a tag and the padded secret.
// Each block of it is shared with its own polynomial, by the same code that verifiable secret sharing uses.
//
// The tag is a hash of the salt and the secret, and is shared along with them. A holder who alters a share
// shifts the payload without knowing the salt, and so cannot make the tag fit. A tag outside the sharing
// would let one holder test guesses of the secret.
import { bytesToNumberBE, numberToBytesBE } from '@noble/curves/utils.js';
import { copyBytes, equalSecrets, eraseBytes, expectAnyBytes } from '../encoding/bytes.js';
import { encode } from '../encoding/encoding.js';
import { isScalar, SCALAR_LENGTH, WIDE_LENGTH, weightedSum } from '../groups/scalars.js';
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

const blockOf = (bytes: Uint8Array, block: number, length: number): Uint8Array =>
  bytes.subarray(block * length, (block + 1) * length);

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
  for (let block = 0; block < blocks; block++) {
    const coefficients = randomBytes((threshold - 1) * WIDE_LENGTH);
    const value = bytesToNumberBE(blockOf(payload, block, BLOCK_LENGTH));
    for (const { x, y } of splitScalar(value, { threshold, shares, coefficients })) {
      bodies[x - 1]!.set(numberToBytesBE(y, SCALAR_LENGTH), block * SCALAR_LENGTH);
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

  const payload = new Uint8Array(blocks * BLOCK_LENGTH);
  // A block that is out of range does not end the loop, since the time would show a forger which block it
  // was.
  let isInRange = true;
  for (let block = 0; block < blocks; block++) {
    const ys = pieces.map(({ body }) => bytesToNumberBE(blockOf(body, block, SCALAR_LENGTH)));
    const value = numberToBytesBE(weightedSum(weights, ys), SCALAR_LENGTH);
    if (value[0] !== 0 || !ys.every(isScalar)) isInRange = false;
    payload.set(value.subarray(1), block * BLOCK_LENGTH);
  }
  try {
    const isAuthentic = equalSecrets(tagOf(facts, payload), payload.subarray(SALT_LENGTH, SECRET_OFFSET));
    if (!isAuthentic || !isInRange) throw forgedError('share');
    return copyBytes(payload.subarray(SECRET_OFFSET, SECRET_OFFSET + facts.length));
  } finally {
    eraseBytes(payload);
  }
}
