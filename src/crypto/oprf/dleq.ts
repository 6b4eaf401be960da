// Blind evaluation with the batched DLEQ (discrete logarithm equality) proof of RFC 9497 §2.2.

import { expectObject } from '../../errors/argument.js';
import { unlessRefused } from '../../errors/error.js';
import { eraseBytes, expectBytes, joinBytes, utf8 } from '../encoding/bytes.js';
import { sha512 } from '../hashes/sha512.js';
import {
  decodeScalar,
  ELEMENT_LENGTH,
  encodeScalar,
  expectScalar,
  type Ristretto,
  Scalars,
  unpack,
} from './ristretto.js';
import { expectNoIdentity, hashToScalar, inContext, prefixed, twoBytes } from './voprf.js';

/** The length of a DLEQ proof in bytes: two scalars. */
export const PROOF_LENGTH = 64;

/** The result of evaluating blinded elements under an OPRF key or a share of it. */
export interface Evaluation {
  /** The products key·element, concatenated, 32 bytes each. */
  readonly evaluated: Uint8Array;
  /**
   * The DLEQ proof that all products use the secret of the public key (RFC 9497 §2.2): 64 bytes, or empty if
   * omitted.
   */
  readonly proof: Uint8Array;
}

const SEED = inContext('Seed-');
const COMPOSITE = utf8('Composite');
const CHALLENGE = utf8('Challenge');
const NONCE = utf8('concordat/1/oprf-nonce');

/** Derives the weights that fold a batch into one composite element, as in the RFC's ComputeComposites. */
function weightsOf(publicKey: Uint8Array, blinded: Uint8Array[], evaluated: Uint8Array[]): bigint[] {
  const seed = prefixed(sha512(joinBytes(prefixed(publicKey, SEED))));
  return blinded.map((element, i) =>
    hashToScalar([...seed, twoBytes(i), ...prefixed(element, evaluated[i]!), COMPOSITE]),
  );
}

const challengeOf = (...elements: Uint8Array[]): bigint =>
  hashToScalar([...prefixed(...elements), CHALLENGE]);

/**
 * Derives the proof's nonce from the key and the composite element. These also determine the challenge, so no
 * nonce is used with two challenges.
 */
function derivedNonce(key: bigint, composite: Uint8Array): bigint {
  const secret = encodeScalar(key);
  const nonce = hashToScalar([...prefixed(secret, composite), NONCE]);
  eraseBytes(secret);
  return nonce;
}

/** Like {@link blindEvaluate}, with an empty proof. It takes half as many multiplications. */
export function evaluateWithoutProof(group: Ristretto, key: bigint, blinded: Uint8Array): Evaluation {
  const products = unpack(blinded, 'blinded').map((element) =>
    group.multiply(key, expectNoIdentity(element)),
  );
  return { evaluated: joinBytes(products), proof: new Uint8Array(0) };
}

/**
 * Like {@link blindEvaluate}, with a custom nonce for the RFC's test vectors. Reusing a nonce in two proofs
 * reveals the key.
 */
export function evaluateWithNonce(
  group: Ristretto,
  key: bigint,
  blinded: Uint8Array,
  nonceOf: typeof derivedNonce,
): Evaluation {
  const publicKey = group.multiplyBase(expectScalar(key, 1n));
  const elements = unpack(blinded, 'blinded');
  const { evaluated } = evaluateWithoutProof(group, key, blinded);
  const m = group.sum(weightsOf(publicKey, elements, unpack(evaluated, 'evaluated')), elements);
  const nonce = nonceOf(key, m);
  const c = challengeOf(
    publicKey,
    m,
    group.multiply(key, m),
    group.multiplyBase(nonce),
    group.multiply(nonce, m),
  );
  return { evaluated, proof: joinBytes([c, Scalars.create(nonce - c * key)].map(encodeScalar)) };
}

/**
 * BlindEvaluate of RFC 9497 §3.3.2 for a batch, with one proof. It is deterministic: the nonce is derived
 * from the key and the batch.
 * @param key an OPRF key, or a share of one
 * @param blinded 1 to 65,535 concatenated elements
 * @throws `OprfError`; `OPRF_BAD_ELEMENT` for the identity or a non-canonical encoding
 */
export const blindEvaluate = (group: Ristretto, key: bigint, blinded: Uint8Array): Evaluation =>
  evaluateWithNonce(group, key, blinded, derivedNonce);

/**
 * VerifyProof of RFC 9497 §2.2.2: checks that all of `blinded` was evaluated under the secret of `publicKey`.
 * Returns false for malformed input.
 */
export function verifyEvaluation(
  group: Ristretto,
  publicKey: Uint8Array,
  blinded: Uint8Array,
  evaluation: Evaluation,
): boolean {
  const holds = (): boolean => {
    const proof = expectBytes(expectObject(evaluation, 'evaluation').proof, PROOF_LENGTH, 'proof');
    const c = decodeScalar(proof.subarray(0, ELEMENT_LENGTH));
    const s = decodeScalar(proof.subarray(ELEMENT_LENGTH));
    const elements = unpack(blinded, 'blinded').map(expectNoIdentity);
    const evaluated = unpack(expectBytes(evaluation.evaluated, blinded.length, 'evaluated'), 'evaluated');
    const weights = weightsOf(expectNoIdentity(publicKey), elements, evaluated.map(expectNoIdentity));
    const m = group.sum(weights, elements);
    const z = group.sum(weights, evaluated);
    const t2 = group.add(group.multiplyBase(s), group.multiply(c, publicKey));
    return c === challengeOf(publicKey, m, z, t2, group.sum([s, c], [m, z]));
  };
  return unlessRefused(holds) ?? false;
}
