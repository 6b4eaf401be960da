import { pippenger } from '@noble/curves/abstract/curve.js';
import { bn254 } from '@noble/curves/bn254.js';
import { bytesToNumberBE, numberToBytesBE } from '@noble/curves/utils.js';
import { expectList } from '../../errors/argument.js';
import { unlessRefused } from '../../errors/error.js';
import { copyBytes, expectAnyBytes, expectBytes, isBytes, joinBytes, uint64 } from '../encoding/bytes.js';
import { hash, keyedHash } from '../hashes/hash.js';
import { decodeG1, decodeG2, type G1, type G2 } from './bn254-points.js';
import { throwProofError } from './error.js';
import { isListOf } from './limits.js';
import { FIELD, isElement } from './poseidon.js';

/** The length of a proof in bytes: the points A, B and C, compressed to 32, 64 and 32. */
export const PROOF_LENGTH = 128;
/** The length in bytes of alpha, beta, gamma and delta, with which a verification key starts. */
const KEY_HEAD = 224;
/** The maximum length of a verification key in bytes, for a circuit with 255 public signals. */
export const MAX_KEY_LENGTH = KEY_HEAD + 32 * 256;
/**
 * The number of proofs that share one Miller loop. It bounds the memory of a batch, since each proof's
 * precomputed pairing lines take about 40 kB.
 */
const PROOFS_PER_LOOP = 32;

/** A proof with its public signals. Both are untrusted. */
export interface Claim {
  /** The public signals, each an element of the scalar field of BN254. */
  readonly signals: readonly bigint[];
  /** The proof, 128 bytes. */
  readonly proof: Uint8Array;
}

/** A verifier of claims: a {@link VerificationKey}, or a substitute in simulations. */
export interface Verifier {
  /**
   * Verifies all claims at once, without identifying an invalid one. Returns true for an empty list.
   * @param secret 32 bytes unknown to provers, reusable for any number of batches
   */
  verifyBatch(claims: readonly Claim[], secret: Uint8Array): boolean;
}

type Lines = ReturnType<typeof bn254.utils.calcPairingPrecomputes>;
const linesOf = (point: G2): Lines => bn254.utils.calcPairingPrecomputes(point);

/**
 * Computes a product of pairings without the final exponentiation. A pair whose G1 point is infinity, as a
 * sum of points can be, contributes the factor one and is skipped.
 */
const millerLoop = (pairs: readonly (readonly [G1, Lines])[]) =>
  bn254.millerLoopBatch(
    pairs
      .filter(([point]) => !point.is0())
      .map(([point, lines]): [Lines, bigint, bigint] => {
        const { x, y } = point.toAffine();
        return [lines, x, y];
      }),
  );

/**
 * The key under which Groth16 proofs (Groth, EUROCRYPT 2016) of one circuit are verified on bn254, by the
 * equation e(A, B) = e(α, β) · e(Σ signal·IC, γ) · e(C, δ).
 *
 * Soundness requires that nobody knows the key's trapdoor, which the ceremony must ensure. Proofs are
 * malleable: anybody can derive another valid proof from one. Security is about 100 bits, and none against a
 * quantum computer.
 */
export class VerificationKey {
  readonly #bytes: Uint8Array;
  readonly #alpha: G1;
  /** The precomputed pairing lines of beta, gamma and delta. */
  readonly #lines: readonly Lines[];
  readonly #inputs: G1[] = [];

  private constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#alpha = decodeG1(bytes, 0, 'alpha');
    const beta = decodeG2(bytes, 32, 'beta');
    const gamma = decodeG2(bytes, 96, 'gamma');
    const delta = decodeG2(bytes, 160, 'delta');
    // Reject a setup that skipped its second phase, under which (α, β, ∓Σ signal·IC) would prove anything.
    if (gamma.equals(delta) || gamma.equals(delta.negate())) {
      throwProofError({ code: 'PROOF_KEY_INVALID', reason: 'gamma equals delta' });
    }
    this.#lines = [beta, gamma, delta].map(linesOf);
    for (let at = KEY_HEAD; at < bytes.length; at += 32) this.#inputs.push(decodeG1(bytes, at, 'IC'));
  }

  /**
   * Decodes a key from `α ‖ β ‖ γ ‖ δ ‖ IC…`. Every point must be compressed, canonical, in its group and not
   * infinity. This costs about as much as verifying a proof, so keep the result.
   * @throws `PROOF_KEY_INVALID`, `PROOF_POINT_INVALID`.
   */
  static decode(bytes: Uint8Array): VerificationKey {
    const { length } = expectAnyBytes(bytes, 'key');
    if (length <= KEY_HEAD || length > MAX_KEY_LENGTH || length % 32 !== 0) {
      throwProofError({ code: 'PROOF_KEY_INVALID', reason: 'wrong length' });
    }
    return new VerificationKey(copyBytes(bytes));
  }

  /** A copy of the key's canonical encoding. */
  get bytes(): Uint8Array {
    return copyBytes(this.#bytes);
  }

  /** The 32-byte digest that identifies the key. */
  get digest(): Uint8Array {
    return hash('proof-key', this.#bytes);
  }

  /** The exact number of public signals that a claim must have. */
  get signals(): number {
    return this.#inputs.length - 1;
  }

  /** @internal Verifies a claim. Returns false for malformed input and never throws. */
  verify(claim: Claim): boolean {
    return this.#isWellFormed(claim) && this.#checkPairings([claim], [1n]);
  }

  /**
   * Verifies k claims with k + 3 Miller loops and one final exponentiation. Each equation gets a 128-bit
   * weight derived from the secret and all claims, so errors cancel with probability 2^-128. An attacker who
   * knows the secret has that chance for each batch that it tries.
   * @throws `ArgumentError` or `BytesError` if `claims` is not an array or the secret is not 32 bytes; never
   * for a malformed claim.
   * @internal
   */
  verifyBatch(claims: readonly Claim[], secret: Uint8Array): boolean {
    let seed = keyedHash('proof-batch', expectBytes(secret, 32, 'secret'), this.#bytes);
    for (const claim of expectList(claims, 'claims')) {
      if (!this.#isWellFormed(claim)) return false;
      seed = hash(
        'proof-batch',
        seed,
        claim.proof,
        joinBytes(claim.signals.map((x) => numberToBytesBE(x, 32))),
      );
    }
    const weights = claims.map(
      (_, i) => 1n + bytesToNumberBE(hash('proof-batch', seed, uint64(i)).subarray(16)),
    );
    return claims.length === 0 || this.#checkPairings(claims, weights);
  }

  #isWellFormed(claim: Claim): boolean {
    if (!isBytes(claim?.proof) || claim.proof.length !== PROOF_LENGTH) return false;
    return isListOf(claim.signals, this.signals, isElement);
  }

  #checkPairings(claims: readonly Claim[], weights: bigint[]): boolean {
    const { Fp12 } = bn254.fields;
    const proofs = unlessRefused(() =>
      claims.map(({ proof }) => ({
        a: decodeG1(proof, 0, 'A'),
        c: decodeG1(proof, 96, 'C'),
        b: decodeG2(proof, 32, 'B'),
      })),
    );
    if (!proofs) return false;
    // Sum the weighted signals as scalars first, so that each IC point is multiplied only once per batch.
    const scalars = this.#inputs.map(
      (_, j) =>
        claims.reduce((sum, { signals }, i) => sum + weights[i]! * (j === 0 ? 1n : signals[j - 1]!), 0n) %
        FIELD,
    );
    const cs = proofs.map(({ c }) => c);
    const right = [
      this.#alpha.multiplyUnsafe(scalars[0]!),
      pippenger(bn254.G1.Point, this.#inputs, scalars),
      cs.length === 1 ? cs[0]!.multiplyUnsafe(weights[0]!) : pippenger(bn254.G1.Point, cs, weights),
    ].map((point, i) => [point.negate(), this.#lines[i]!] as const);
    let product = Fp12.ONE;
    for (let at = 0; at < proofs.length; at += PROOFS_PER_LOOP) {
      const left = proofs
        .slice(at, at + PROOFS_PER_LOOP)
        .map(({ a, b }, i) => [a.multiplyUnsafe(weights[at + i]!), linesOf(b)] as const);
      product = Fp12.mul(product, millerLoop(at === 0 ? [...left, ...right] : left));
    }
    return Fp12.eql(Fp12.finalExponentiate(product), Fp12.ONE);
  }
}
