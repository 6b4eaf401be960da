import { expectObject, throwWrongType } from '../../errors/argument.js';
import { ConcordatError, unlessRefused } from '../../errors/error.js';
import { eraseBytes } from '../encoding/bytes.js';
import { decode, encode } from '../encoding/encoding.js';
import { ORDER, scalar, WIDE_LENGTH } from '../groups/scalars.js';
import * as vectors from '../sharing/pedersen.js';
import { randomBytes } from './random.js';

/**
 * The largest magnitude of an amount, 2^128 − 1. The group order is above 2^250, so a sum of up to 2^120 such
 * amounts cannot wrap around it.
 */
const MAX_AMOUNT = 2n ** 128n - 1n;

/**
 * The secret that opens a commitment. The blinding alone is enough to find a guessable amount.
 * @stable
 */
export interface Opening {
  /** The amount in your smallest unit, whose absolute value is below 2¹²⁸. */
  readonly amount: bigint;
  /** The blinding factor, 32 bytes. */
  readonly blinding: Uint8Array;
}

const reduce = (value: bigint): bigint => ((value % ORDER) + ORDER) % ORDER;

/** Without a range, the amounts a and a + ORDER would open the same commitment. */
function expectAmount(amount: bigint, argument: string): bigint {
  if (typeof amount !== 'bigint') return throwWrongType(argument, 'a bigint');
  if (amount >= -MAX_AMOUNT && amount <= MAX_AMOUNT) return amount;
  throw new ConcordatError(
    { code: 'PEDERSEN_AMOUNT_OUT_OF_RANGE', argument },
    `the magnitude of "${argument}" must be below 2^128`,
  );
}

function readOpening(opening: Opening, argument: string): { amount: bigint; blinding: bigint } {
  const amount = expectAmount(expectObject(opening, argument).amount, `${argument}.amount`);
  const blinding = unlessRefused(() => decode(scalar, opening.blinding));
  return {
    amount,
    blinding: blinding ?? throwWrongType(`${argument}.blinding`, 'the blinding of a commitment'),
  };
}

const openingOf = (amount: bigint, blinding: bigint): Opening => ({
  amount: expectAmount(amount, 'result'),
  blinding: encode(scalar, reduce(blinding)),
});

/**
 * Commits to a signed amount under a fresh random blinding (Pedersen 1991, on Baby Jubjub). The commitment of
 * 32 bytes reveals nothing about the amount, and opens to no other unless discrete logarithms can be
 * computed.
 *
 * There is no range proof. An opened sum does not show that each of its terms is in range, or is not
 * negative. The arithmetic is not constant-time.
 * @throws `PEDERSEN_AMOUNT_OUT_OF_RANGE`
 * @example
 * ```ts
 * import { pedersen } from 'concordat/crypto';
 *
 * const { commitment, opening } = pedersen.commit(1250n); // 12.50 in cents
 * // Publish `commitment` now, and keep `opening` secret until you reveal the amount.
 * console.log(commitment.length, pedersen.verify(commitment, opening)); // 32 true
 * ```
 * @stable
 */
export function commit(amount: bigint): { commitment: Uint8Array; opening: Opening } {
  expectAmount(amount, 'amount');
  const randomness = randomBytes(WIDE_LENGTH);
  const blinding = vectors.blinding(randomness);
  eraseBytes(randomness);
  return { commitment: vectors.commit([reduce(amount)], blinding), opening: openingOf(amount, blinding) };
}

/**
 * Checks that a commitment opens to this amount. Returns false for malformed or out-of-range input.
 * @example
 * ```ts
 * import { pedersen } from 'concordat/crypto';
 *
 * const { commitment, opening } = pedersen.commit(1250n);
 * console.log(pedersen.verify(commitment, opening)); // true
 * console.log(pedersen.verify(commitment, { ...opening, amount: 1251n })); // false
 * ```
 * @stable
 */
export function verify(commitment: Uint8Array, opening: Opening): boolean {
  const read = unlessRefused(() => readOpening(opening, 'opening'));
  return read !== null && vectors.verify(commitment, [reduce(read.amount)], read.blinding);
}

/**
 * Returns the commitment to the sum of two amounts, which {@link addOpenings} opens. A party that has seen
 * the others' commitments can choose its own to cancel them, so have all parties fix theirs first.
 * @throws `GROUP_POINT_INVALID` if an argument is not a commitment.
 * @example
 * ```ts
 * import { pedersen } from 'concordat/crypto';
 *
 * const credit = pedersen.commit(1200n);
 * const debit = pedersen.commit(-450n);
 * const opening = pedersen.addOpenings(credit.opening, debit.opening);
 *
 * // An auditor adds the published commitments, and learns only the balance.
 * const balance = pedersen.add(credit.commitment, debit.commitment);
 * console.log(pedersen.verify(balance, opening), opening.amount); // true 750n
 * ```
 * @stable
 */
export function add(a: Uint8Array, b: Uint8Array): Uint8Array {
  return vectors.add(a, b);
}

/**
 * Returns the opening of the sum of two commitments.
 * @throws `PEDERSEN_AMOUNT_OUT_OF_RANGE` if an amount or the sum is out of range.
 * @example
 * ```ts
 * import { pedersen } from 'concordat/crypto';
 *
 * const entries = [1200n, -450n, 75n].map((amount) => pedersen.commit(amount));
 * const total = entries.map((entry) => entry.commitment).reduce(pedersen.add);
 *
 * // Reveal only the opening of the total, and keep those of the entries secret.
 * const opening = entries.map((entry) => entry.opening).reduce(pedersen.addOpenings);
 * console.log(pedersen.verify(total, opening), opening.amount); // true 825n
 * ```
 * @stable
 */
export function addOpenings(a: Opening, b: Opening): Opening {
  const first = readOpening(a, 'a');
  const second = readOpening(b, 'b');
  return openingOf(first.amount + second.amount, first.blinding + second.blinding);
}
