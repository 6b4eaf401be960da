import { numberToBytesBE } from '@noble/curves/utils.js';
import { joinBytes, uint64 } from '../encoding/bytes.js';
import { encodePoint, type GroupPoint, ORDER, scalarFromBytes } from '../groups/babyjubjub.js';
import { hash, keyedHash } from '../hashes/hash.js';
import { combination, pedersen } from '../sharing/sharing-basis.js';

// One commitment to `width` figures, and one to every six of them over the first six generators, hide the same figures.
// It is Schnorr's proof of a preimage under a homomorphism (Maurer, AFRICACRYPT 2009), made non-interactive by Fiat and
// Shamir. An opening is the figures, the blinding of the whole, and the blinding of each part.

/** The homomorphism: the commitment to the whole, then those to the parts. */
function commitmentsOf(width: number, opening: readonly bigint[]): GroupPoint[] {
  const figures = opening.slice(0, width);
  return opening.slice(width).map((blinding, i) => {
    const some = i === 0 ? figures : figures.slice(6 * (i - 1), 6 * i);
    return combination(pedersen(some.length), [...some, blinding]);
  });
}

/** The scalar at `index` of those that 32 bytes stand for. */
export const scalarAt = (seed: Uint8Array, index: number): bigint =>
  scalarFromBytes(
    joinBytes([0, 1].map((half) => keyedHash('proof-scalar', seed, uint64(index), Uint8Array.of(half)))),
  );

const challengeOf = (context: Uint8Array, width: number, points: readonly GroupPoint[]): bigint =>
  scalarAt(hash('proof-link', context, uint64(width), joinBytes(points.map(encodePoint))), 0);

/** The challenge, then a response for each scalar of the opening. */
export function proveEqual(
  context: Uint8Array,
  width: number,
  opening: readonly bigint[],
  secret: Uint8Array,
): bigint[] {
  // All that the challenge depends on goes into the nonces: two challenges for one nonce would tell the opening.
  const seed = keyedHash(
    'proof-nonce',
    secret,
    context,
    uint64(width),
    joinBytes(opening.map((x) => numberToBytesBE(x, 32))),
  );
  const nonces = opening.map((_, i) => scalarAt(seed, i));
  const challenge = challengeOf(context, width, [
    ...commitmentsOf(width, opening),
    ...commitmentsOf(width, nonces),
  ]);
  return [challenge, ...nonces.map((nonce, i) => (nonce + challenge * opening[i]!) % ORDER)];
}

/** Whether `link`, scalars that the caller has counted, holds of the commitments to the whole and to its parts. */
export function areEqual(
  context: Uint8Array,
  width: number,
  commitments: readonly GroupPoint[],
  link: readonly bigint[],
): boolean {
  const challenge = link[0]!;
  const announced = commitmentsOf(width, link.slice(1)).map((point, i) =>
    point.subtract(commitments[i]!.multiplyUnsafe(challenge)),
  );
  return challenge === challengeOf(context, width, [...commitments, ...announced]);
}
