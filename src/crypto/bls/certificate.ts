// Quorum certificates: an aggregate BLS signature on one message, with the set of its signers.
import { expectObject } from '../../errors/argument.js';
import { ConcordatError } from '../../errors/error.js';
import { areAscending, bitmapCodec } from '../encoding/bitmap.js';
import { toHex } from '../encoding/bytes.js';
import { type Codec, fixed, throwEncodingError, u16 } from '../encoding/encoding.js';

import { type Bls, type BlsError, ProvenKey } from './bls.js';

/** A compact proof that several parties signed one message: their aggregate signature and their indices. */
export interface Certificate {
  /** The signers, as ascending indices into the list of keys that the certificate is verified against. */
  readonly signers: readonly number[];
  /** Aggregate BLS signature, 96 bytes. */
  readonly signature: Uint8Array;
}

/** The maximum number of possible signers of a certificate. */
export const MAX_MEMBERS = 2 ** 16 - 1;

/**
 * Returns the canonical codec for certificates with `members` possible signers. The layout is `members` (2
 * bytes, big-endian), the bitmap of signers (⌈members/8⌉ bytes) and the signature (96 bytes). Decoding
 * rejects a different member count and set padding bits. It does not check the signature or the number of
 * signers; {@link verifyCertificate} does.
 * @throws `EncodingError` `ENCODING_OUT_OF_RANGE` unless `members` is from 1 to {@link MAX_MEMBERS}.
 */
export function certificateCodec(members: number): Codec<Certificate> {
  if (!(Number.isInteger(members) && members >= 1 && members <= MAX_MEMBERS)) {
    throwEncodingError({ code: 'ENCODING_OUT_OF_RANGE', what: 'members' });
  }
  const bitmap = bitmapCodec(members);
  const signature = fixed(96, 'signature');
  return {
    write: (writer, certificate) => {
      expectObject(certificate, 'certificate');
      u16.write(writer, members);
      bitmap.write(writer, certificate.signers as number[]);
      signature.write(writer, certificate.signature);
    },
    read: (reader) => {
      const { offset } = reader;
      if (u16.read(reader) !== members) {
        throwEncodingError({ code: 'ENCODING_NOT_CANONICAL', what: 'members', offset });
      }
      return { signers: bitmap.read(reader), signature: signature.read(reader) };
    },
  };
}

/** Caches the hex form of each key, because the same keys occur in every certificate. */
const hexKeys = new WeakMap<ProvenKey, string>();

function hexOf(key: ProvenKey): string {
  const name = hexKeys.get(key) ?? toHex(key.bytes);
  hexKeys.set(key, name);
  return name;
}

/** Whether `count` reaches the threshold. A threshold that is not a number is never reached. */
const isReached = (threshold: number, count: number): boolean =>
  typeof threshold === 'number' && count >= threshold;

/**
 * Checks that at least `threshold` of the `keys`, all distinct, signed `message`. Returns false for any
 * malformed certificate: signers that are not ascending indices of `keys`, too few signers, two signers with
 * the same key, or an invalid signature.
 *
 * It does not prove that each signer's individual signature was valid: colluding signers can submit errors
 * that cancel out. The aggregate proves only that they jointly endorse the message.
 */
export function verifyCertificate(
  bls: Bls,
  keys: readonly ProvenKey[],
  threshold: number,
  message: Uint8Array,
  certificate: Certificate,
): boolean {
  const signers = certificate?.signers;
  if (!Array.isArray(keys) || !areAscending(signers, keys.length)) return false;
  if (!isReached(threshold, signers.length)) return false;
  const signing = signers.map((signer) => keys[signer] as ProvenKey);
  if (!signing.every(ProvenKey.is) || new Set(signing.map(hexOf)).size < signing.length) return false;
  return bls.fastAggregateVerify(signing, message, certificate.signature);
}

/**
 * Collects signatures on one message and verifies them lazily, with one aggregate check once enough have
 * arrived. If that check fails, it finds the bad signatures by bisection and drops their signers permanently.
 * Finding k bad signatures among m takes at most 2k·log₂(m/k) + 2k aggregate checks, including the final one.
 *
 * A signature counts as bad only if it makes a sum invalid. Colluding signers can submit errors that cancel
 * out; the sum is then valid and nobody is reported. Use {@link Bls.verify} to check signatures individually.
 */
export class SignatureCollector {
  readonly #signatures = new Map<number, Uint8Array>();
  readonly #bad = new Set<number>();
  #good = new Set<number>();

  /**
   * Creates an empty collector.
   * @param keys the keys of all possible signers; a signer is an index into this list
   * @param message the message that they sign
   */
  constructor(
    private readonly bls: Bls,
    private readonly keys: readonly ProvenKey[],
    private readonly message: Uint8Array,
  ) {}

  /**
   * Adds a signature without verifying it. Only the first signature of each signer counts, even if it turns
   * out to be bad.
   * @param signature untrusted
   * @throws {@link BlsError} `BLS_SIGNER_UNKNOWN` if no key has this index.
   */
  add(signer: number, signature: Uint8Array): void {
    if (!Number.isSafeInteger(signer) || this.keys[signer] === undefined) {
      throw new ConcordatError<BlsError>(
        { code: 'BLS_SIGNER_UNKNOWN' },
        'no key has the index of this signer',
      );
    }
    if (!this.#bad.has(signer) && !this.#signatures.has(signer)) this.#signatures.set(signer, signature);
  }

  /** The signers whose signature has arrived and is not known to be bad, ascending. */
  get signers(): number[] {
    return [...this.#signatures.keys()].sort((a, b) => a - b);
  }

  /**
   * The signers whose signature was invalid, ascending. This is not evidence against them, since the network
   * may have corrupted a signature.
   */
  get bad(): number[] {
    return [...this.#bad].sort((a, b) => a - b);
  }

  /** Returns a certificate of all valid signatures so far, or null if there are fewer than `needed`. */
  aggregate(needed: number): Certificate | null {
    for (;;) {
      const { signers } = this;
      if (!isReached(needed, signers.length)) return null;
      const signature = this.#verifiedSum(signers);
      if (signature) {
        this.#good = new Set(signers);
        return { signers, signature };
      }
      // Signatures that passed before are still valid, so only the newer ones are suspects. If there are
      // none, no signer can be dropped, so give up.
      const suspects = signers.filter((signer) => !this.#good.has(signer));
      if (suspects.length === 0) return null;
      // Two halves can pass separately and fail together only if their keys cancel out. Such keys all belong
      // to Byzantine signers, so no honest signer is dropped.
      for (const signer of bisect(suspects, (part) => this.#verifiedSum(part) !== null)) {
        this.#signatures.delete(signer);
        this.#bad.add(signer);
      }
    }
  }

  /** Returns the aggregate of these signers' signatures, or null if it does not verify. */
  #verifiedSum(signers: readonly number[]): Uint8Array | null {
    let sum: Uint8Array;
    try {
      sum = this.bls.aggregate(signers.map((signer) => this.#signatures.get(signer)!));
    } catch {
      return null; // A signature is not a group element. Bisection finds it too.
    }
    const keys = signers.map((signer) => this.keys[signer]!);
    return this.bls.fastAggregateVerify(keys, this.message, sum) ? sum : null;
  }
}

/**
 * Finds the elements that make a group check fail, by bisection. `holds` checks a part of the group. The
 * caller already knows that the whole group fails, so that check is not repeated.
 *
 * If a group fails and its first half passes, its second half must fail and is not checked either. Finding k
 * bad elements among m takes at most 2k·log₂(m/k) + 2k − 2 checks.
 */
export function bisect<T>(group: readonly T[], holds: (part: readonly T[]) => boolean): T[] {
  if (group.length <= 1) return [...group];
  const middle = group.length >> 1;
  const left = group.slice(0, middle);
  const right = group.slice(middle);
  if (holds(left)) return bisect(right, holds);
  return [...bisect(left, holds), ...(holds(right) ? [] : bisect(right, holds))];
}
