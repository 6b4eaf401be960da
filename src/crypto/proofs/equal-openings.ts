import { numberToBytesBE } from '@noble/curves/utils.js';
import { joinBytes, uint64 } from '../encoding/bytes.js';
import {
  encodePoint,
  type GroupPoint,
  linearCombination,
  ORDER,
  scalarFromBytes,
} from '../groups/babyjubjub.js';
import { hash, keyedHash } from '../hashes/hash.js';
import { pedersen } from '../sharing/basis.js';

// A proof that one Pedersen commitment to `width` figures (the whole) hides the same figures as a list of
// commitments to six figures each (the parts), which all use the first six generators. It is Schnorr's proof
// of a preimage under a homomorphism (Maurer, AFRICACRYPT 2009) with the Fiat-Shamir transform. An opening
// consists of the figures, the blinding of the whole, and the blinding of each part.

/** Maps an opening to its commitments: the whole first, then each part. This is the proof's homomorphism. */
function commitmentsOf(width: number, opening: readonly bigint[]): GroupPoint[] {
  const figures = opening.slice(0, width);
  return opening.slice(width).map((blinding, i) => {
    const some = i === 0 ? figures : figures.slice(6 * (i - 1), 6 * i);
    return linearCombination(pedersen(some.length), [...some, blinding]);
  });
}

/** Derives the scalar with this index from a 32-byte seed. */
export const scalarAt = (seed: Uint8Array, index: number): bigint =>
  scalarFromBytes(
    joinBytes([0, 1].map((half) => keyedHash('proof-scalar', seed, uint64(index), Uint8Array.of(half)))),
  );

const challengeOf = (context: Uint8Array, width: number, points: readonly GroupPoint[]): bigint =>
  scalarAt(hash('proof-link', context, uint64(width), joinBytes(points.map(encodePoint))), 0);

/** Creates the proof: the challenge, followed by one response per scalar of the opening. */
export function proveEqualOpenings(
  context: Uint8Array,
  width: number,
  opening: readonly bigint[],
  secret: Uint8Array,
): bigint[] {
  // The nonces depend on everything that the challenge does, because two challenges for one nonce would
  // reveal the opening.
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

/**
 * Verifies the proof `link` for the commitments to the whole and its parts. The caller checks the number of
 * scalars.
 */
export function verifyEqualOpenings(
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
