import { expectList, expectObject, isObject } from '../../errors/argument.js';
import { ConcordatError, isConcordatError } from '../../errors/error.js';
import { type BlsError, coreVerify, decodePublicKey, POSSESSION_DST, publicKeyOf } from './core.js';
import { type KeyWithProof, provenInBatch, type WeightedSum } from './possession.js';

export type { BlsError } from './core.js';

/**
 * The maximum number of keys in a batch. It bounds the memory, because the pairing precomputes a table for
 * each key.
 */
const MAX_KEYS = 1024;

/** The constructor's token. It is private to this module, so no other can construct a {@link ProvenKey}. */
const proven = Symbol('proven');

/**
 * A BLS public key with a verified proof of possession. Verification accepts only such keys, which rules out
 * rogue-key attacks, in which a key is crafted to cancel the other keys in an aggregate.
 *
 * The key is on the curve, in the subgroup and not infinity. It says nothing about its owner's identity: the
 * manifest binds a key to a bank.
 */
export class ProvenKey {
  readonly #bytes: Uint8Array;

  /** @internal use {@link ProvenKey.prove} */
  private constructor(token: symbol, bytes: Uint8Array) {
    if (token !== proven) throw new TypeError('a ProvenKey comes from ProvenKey.prove');
    this.#bytes = bytes;
    // Without freezing, an own property `bytes` could shadow the getter and give backends an unproven key.
    Object.freeze(this);
  }

  /**
   * Validates a public key and its proof of possession: PopVerify of draft-irtf-cfrg-bls-signature-05 §3.3.3.
   * @param publicKey 48 bytes, untrusted
   * @param possession 96 bytes, untrusted
   * @throws {@link BlsError} `BLS_KEY_INVALID` or `BLS_POSSESSION_NOT_PROVEN`.
   */
  static prove(publicKey: Uint8Array, possession: Uint8Array): ProvenKey {
    const point = decodePublicKey(publicKey);
    const bytes = point.toBytes();
    if (!coreVerify(point, bytes, possession, POSSESSION_DST)) {
      throw new ConcordatError<BlsError>(
        { code: 'BLS_POSSESSION_NOT_PROVEN' },
        'the proof of possession is not a signature of this key on itself',
      );
    }
    return new ProvenKey(proven, bytes);
  }

  /**
   * Implements {@link Bls.proveKeys} with a backend's arithmetic.
   * @internal
   */
  static proveAll(batch: readonly KeyWithProof[], weightedSum: WeightedSum): ProvenKey[] {
    const checked = Array.from(expectList(batch, 'batch', MAX_KEYS), (each) =>
      expectObject(each, 'batch item'),
    );
    const keys = provenInBatch(checked, weightedSum);
    // A failed batch does not show which key is at fault, so the keys are then checked one by one.
    return keys?.map((bytes) => new ProvenKey(proven, bytes)) ?? proveEach(checked, ProvenKey.prove);
  }

  /**
   * Returns the public key of a secret key. No proof is needed, since the caller has the secret.
   * @param bls the backend that derives the key; noble by default
   * @throws {@link BlsError} `BLS_SECRET_KEY_INVALID`.
   * @internal
   */
  static ofSecret(secretKey: Uint8Array, bls?: Pick<Bls, 'publicKey'>): ProvenKey {
    const bytes = bls ? bls.publicKey(secretKey) : publicKeyOf(secretKey);
    return new ProvenKey(proven, bytes);
  }

  /** Whether `value` was constructed by this class. An object that only has the same shape does not count. */
  static is(value: unknown): value is ProvenKey {
    return isObject(value) && #bytes in value;
  }

  /** A copy of the compressed key, 48 bytes. */
  get bytes(): Uint8Array {
    return this.#bytes.slice();
  }
}

/**
 * Validates keys one by one with `proveKey`, and adds the position of the first invalid one to its error, as
 * `index`.
 */
export function proveEach(batch: readonly KeyWithProof[], proveKey: Bls['proveKey']): ProvenKey[] {
  return batch.map(({ publicKey, possession }, index) => {
    try {
      return proveKey(publicKey, possession);
    } catch (error) {
      if (!isConcordatError(error)) throw error;
      throw new ConcordatError({ ...error.detail, index }, error.message);
    }
  });
}

/**
 * A backend for BLS signatures on BLS12-381, with keys in G1 and signatures in G2. It implements the
 * proof-of-possession ciphersuite `BLS_SIG_BLS12381G2_XMD:SHA-256_SSWU_RO_POP_` of
 * draft-irtf-cfrg-bls-signature-05, which Ethereum also uses.
 *
 * Both backends give the same results. Secret keys are 32 bytes, big-endian, in [1, r). Public keys are 48
 * bytes and signatures 96, in compressed form only. Infinity is rejected as a key and as a signature.
 *
 * Messages are signed as given: the protocol signs only domain-separated digests. Only
 * blst's {@link Bls.sign} and {@link Bls.publicKey} are written to run in constant time. Secret keys may
 * remain in memory.
 */
export interface Bls {
  /** The name of the implementation. */
  readonly name: 'noble' | 'blst';

  /** A human-readable reason why blst is not used. Present only if blst was preferred and failed. */
  readonly fallback?: string;

  /**
   * Derives the public key of a secret key.
   * @returns 48 bytes
   * @throws {@link BlsError} `BLS_SECRET_KEY_INVALID`.
   */
  publicKey(secretKey: Uint8Array): Uint8Array;

  /**
   * Signs a message. The same key and message always give the same signature.
   * @returns 96 bytes
   * @throws {@link BlsError} `BLS_SECRET_KEY_INVALID`.
   */
  sign(secretKey: Uint8Array, message: Uint8Array): Uint8Array;

  /**
   * Creates the proof of possession that {@link Bls.proveKey} verifies.
   * @returns 96 bytes
   * @throws {@link BlsError} `BLS_SECRET_KEY_INVALID`.
   */
  provePossession(secretKey: Uint8Array): Uint8Array;

  /**
   * Validates an untrusted key and its proof of possession.
   * @throws {@link BlsError} `BLS_KEY_INVALID` or `BLS_POSSESSION_NOT_PROVEN`.
   */
  proveKey(publicKey: Uint8Array, possession: Uint8Array): ProvenKey;

  /**
   * Validates up to 1,024 untrusted keys and their proofs of possession as one batch, which is faster than
   * {@link Bls.proveKey} for each. Every proof gets a 128-bit weight from a hash of the batch, so that
   * invalid proofs cannot cancel out.
   * @returns the keys in the order of the batch
   * @throws the error of {@link Bls.proveKey} for the first invalid key, with its position as `index`
   */
  proveKeys(batch: readonly KeyWithProof[]): ProvenKey[];

  /** Verifies a signature. Returns false for malformed arguments and never throws. */
  verify(key: ProvenKey, message: Uint8Array, signature: Uint8Array): boolean;

  /**
   * Adds untrusted signatures. Each must be a point of the subgroup other than infinity, but is not verified.
   * If the signatures cancel out, the result encodes infinity, which never verifies; a caller that aggregates
   * first and verifies later needs no special case.
   * @returns 96 bytes
   * @throws {@link BlsError} `BLS_AGGREGATE_EMPTY`, or `BLS_SIGNATURE_INVALID` with the first bad index.
   */
  aggregate(signatures: readonly Uint8Array[]): Uint8Array;

  /**
   * Verifies an aggregate of one signature per key on the same message. Returns false for an empty list, for
   * keys that cancel out and for malformed arguments. Never throws.
   *
   * A key that is listed twice must have signed twice, so a caller that counts signers must check that the
   * keys are distinct.
   */
  fastAggregateVerify(keys: readonly ProvenKey[], message: Uint8Array, signature: Uint8Array): boolean;

  /**
   * Verifies an aggregate of the signatures of `keys[i]` on `messages[i]`. Messages may repeat, since
   * possession is proven. Returns false for empty lists, lists of different lengths and malformed arguments.
   * Never throws. Costs one pairing per message, plus one.
   */
  aggregateVerify(
    keys: readonly ProvenKey[],
    messages: readonly Uint8Array[],
    signature: Uint8Array,
  ): boolean;
}
