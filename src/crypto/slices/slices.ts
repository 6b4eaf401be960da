// Verifiable dispersal of a confidential payload. It combines Krawczyk's "Secret sharing made short" (CRYPTO
// '93) with the verifiable information dispersal (AVID) of Cachin and Tessaro (SRDS 2005), under one Merkle
// root. This folder holds the computation; src/protocol/dispersal exchanges the messages.
import { chacha20poly1305 } from '@noble/ciphers/chacha.js';
import { numberToBytesBE } from '@noble/curves/utils.js';
import { expectList, expectObject, wrongType } from '../encoding/argument.js';
import {
  concatBytes,
  equalBytes,
  eraseBytes,
  expectAnyBytes,
  expectBytes,
  uint64,
} from '../encoding/bytes.js';
import { isConcordatError } from '../encoding/error.js';
import { scalarFromBytes, WIDE_LENGTH } from '../groups/babyjubjub.js';
import { SCALAR_LENGTH } from '../groups/scalars.js';
import { hash, keyedHash } from '../hashes/hash.js';
import { MerkleTree, root, verifyInclusion } from '../merkle/merkle.js';
import { deal as dealShares, feldman } from '../sharing/verifiable-sharing.js';
import {
  Dispersal,
  type DispersalHeader,
  type DispersalShape,
  digestLeaf,
  digestSlice,
  dispersalBinding,
  expectShape,
  fragmentLeaf,
  type Slice,
  type SliceDigest,
  TAG_LENGTH,
} from './dispersal.js';
import * as erasure from './erasure.js';

export {
  Dispersal,
  type DispersalError,
  type DispersalHeader,
  type DispersalShape,
  headerCodec,
  type Slice,
  type SliceDigest,
  sliceCodec,
} from './dispersal.js';

/** The nonce can be constant because each key encrypts only one payload: see {@link deal}. */
const NONCE = new Uint8Array(12);

/**
 * Derives the encryption key by hashing the shared scalar. The scalar itself is no uniform key: it takes one
 * of 2^250.6 values, so its top bits are zero. With the hash modelled as a random function, distinguishing
 * the key from a uniform one takes about 2^250 evaluations, or about 2^125 group operations to recover the
 * scalar from its Feldman commitment.
 */
function keyOf(secret: bigint, binding: Uint8Array): Uint8Array {
  const bytes = numberToBytesBE(secret, SCALAR_LENGTH);
  const key = hash('dealing-key', binding, bytes);
  eraseBytes(bytes);
  return key;
}

/** Calls `use` with the cipher for this shared scalar, and erases the key afterwards. */
function withCipher(
  secret: bigint,
  binding: Uint8Array,
  use: (cipher: ReturnType<typeof chacha20poly1305>) => Uint8Array,
): Uint8Array {
  const key = keyOf(secret, binding);
  try {
    return use(chacha20poly1305(key, NONCE, binding));
  } finally {
    eraseBytes(key);
  }
}

/**
 * Derives all randomness of a dispersal: the scalar that is secret-shared, and {@link WIDE_LENGTH} bytes for
 * each of the f other coefficients of its polynomial.
 */
function deriveRandomness(entropy: Uint8Array, binding: Uint8Array, payload: Uint8Array, f: number) {
  const seed = keyedHash('dealing-seed', entropy, binding, payload);
  const halves = Array.from({ length: 2 * (f + 1) }, (_, i) =>
    keyedHash('dealing-scalars', seed, uint64(i >> 1), Uint8Array.of(i & 1)),
  );
  const wide = Array.from({ length: f + 1 }, (_, i) =>
    concatBytes(halves[2 * i]!, halves[2 * i + 1]!).subarray(0, WIDE_LENGTH),
  );
  const secret = scalarFromBytes(wide[0]!);
  const coefficients = concatBytes(...wide.slice(1));
  eraseBytes(seed, ...halves, ...wide);
  return { secret, coefficients };
}

const leaves = (binding: Uint8Array, fragments: readonly Uint8Array[]): Uint8Array[] =>
  fragments.map((fragment, index) => fragmentLeaf(binding, index, fragment));

/** The input of {@link deal}. */
export interface DealOptions extends DispersalShape {
  /** The payload, possibly empty. It stays secret until the slices are released. */
  readonly payload: Uint8Array;
  /**
   * Bytes that identify the occasion of this dispersal, such as its epoch and slot. They are not in the
   * header, so receivers must already know them.
   */
  readonly context: Uint8Array;
  /**
   * 32 uniform secret bytes. The same entropy reproduces the same dispersal, which a restarted bank relies
   * on.
   */
  readonly entropy: Uint8Array;
}

/**
 * Disperses a payload into n slices. It encrypts the payload with ChaCha20-Poly1305 (RFC 8439), erasure-codes
 * the ciphertext so that any k fragments reconstruct it, and shares the key so that f + 1 shares reconstruct
 * it.
 *
 * Any f receivers learn only the payload's length, provided that the cipher is secure and discrete logarithms
 * in Baby Jubjub are hard. This does not hold against unbounded or quantum computers.
 *
 * The key and coefficients are derived from the entropy, context, shape *and payload*, so reused entropy
 * never encrypts two messages under one key and nonce. Like all deterministic encryption, it reveals whether
 * two dispersals are identical.
 *
 * It is not constant-time. Secret bytes are erased, but the shared scalar, coefficients and shares are
 * bigints and cannot be.
 *
 * Slice and header together take at most |payload|/k + 32(f + 1) + 32⌈log2 n⌉ + 100 bytes per receiver. That
 * is within 1.1·|payload|/k + 256 + 64(f + 1) for n ≤ 64, for n ≤ 128 with f ≥ 1, and for f ≥ 2.
 *
 * @throws `DispersalError` `DISPERSAL_BAD_SHAPE`, `ErasureError` `ERASURE_TOO_LONG`, `BytesError`, or
 * `ArgumentError`.
 */
export function deal(options: DealOptions): { header: DispersalHeader; slices: Slice[] } {
  const { payload, context, entropy, n, k, f } = expectObject(options, 'options');
  expectShape(options);
  expectAnyBytes(payload, 'payload');
  expectBytes(entropy, 32, 'entropy');
  erasure.fragmentLength(payload.length + TAG_LENGTH, k, n);
  const binding = dispersalBinding(context, options, payload.length);

  const { secret, coefficients } = deriveRandomness(entropy, binding, payload, f);
  const { commitments, shares } = dealShares(feldman(), [secret], {
    threshold: f + 1,
    shares: n,
    coefficients,
  });
  eraseBytes(coefficients);

  const ciphertext = withCipher(secret, binding, (cipher) => cipher.encrypt(payload));
  const fragments = erasure.encode(ciphertext, k, n);
  const tree = new MerkleTree(leaves(binding, fragments));
  return {
    header: {
      n,
      k,
      length: payload.length,
      fragmentRoot: tree.root,
      keyCommitments: commitments,
    },
    slices: fragments.map((fragment, index) => ({
      index,
      fragment,
      proof: tree.proof(index),
      share: shares[index]!.ys[0]!,
    })),
  };
}

/**
 * The result of {@link checkSlice}. Any verdict other than `valid` proves the dealer faulty if the dealer
 * signed both the header and this slice. Without those signatures, someone else may have altered the slice.
 */
export type SliceVerdict = 'valid' | 'wrong-index' | 'wrong-fragment' | 'wrong-share';

/** Whether the fragment is the one under the root at its index. */
function isFragmentValid(dispersal: Dispersal, slice: Slice): boolean {
  if (!(slice.fragment instanceof Uint8Array) || slice.fragment.length !== dispersal.fragmentLength)
    return false;
  return isDigestValid(dispersal, digestSlice(slice));
}

/** Whether the fragment with this digest is the one under the root at its index. */
function isDigestValid(dispersal: Dispersal, { index, length, digest, proof }: SliceDigest): boolean {
  const { header, binding, fragmentLength } = dispersal;
  if (length !== fragmentLength || !(digest instanceof Uint8Array) || !Array.isArray(proof)) return false;
  try {
    const leaf = digestLeaf(binding, index, digest);
    verifyInclusion({ index, size: header.n, leaf, proof, root: header.fragmentRoot });
    return true;
  } catch (error) {
    if (isConcordatError(error)) return false;
    throw error;
  }
}

const isIndexValid = (dispersal: Dispersal, index: number): boolean =>
  Number.isSafeInteger(index) && index >= 0 && index < dispersal.header.n;

const keyShare = ({ index, share }: Pick<Slice, 'index' | 'share'>) => ({ x: index + 1, ys: [share] });

const expectDispersal = (dispersal: Dispersal): Dispersal =>
  dispersal instanceof Dispersal ? dispersal : wrongType('dispersal', 'a dispersal that was accepted');

/**
 * Checks a slice against an accepted dispersal. A bank must get `valid` before it acknowledges a slice, and
 * must check separately that the index is its own. Never throws for a malformed slice.
 *
 * A valid slice does not guarantee that the dispersal opens. The dealer may have committed to fragments that
 * are not a codeword, or to an invalid ciphertext; {@link open} detects both, with the same verdict for
 * everyone.
 *
 * @throws `ArgumentError` if the dispersal did not come from {@link Dispersal.accept}.
 */
export function checkSlice(dispersal: Dispersal, slice: Slice): SliceVerdict {
  if (!isIndexValid(expectDispersal(dispersal), slice?.index)) return 'wrong-index';
  if (!isFragmentValid(dispersal, slice)) return 'wrong-fragment';
  return dispersal.keyCommitments.verify(keyShare(slice)) ? 'valid' : 'wrong-share';
}

/**
 * Like {@link checkSlice}, for a slice with only the digest of its fragment. Evidence against a dealer uses
 * this form to stay small. Never throws for a malformed digest.
 *
 * @throws `ArgumentError` if the dispersal did not come from {@link Dispersal.accept}.
 */
export function checkSliceDigest(dispersal: Dispersal, digest: SliceDigest): SliceVerdict {
  if (!isIndexValid(expectDispersal(dispersal), digest?.index)) return 'wrong-index';
  if (!isDigestValid(dispersal, digest)) return 'wrong-fragment';
  return dispersal.keyCommitments.verify(keyShare(digest)) ? 'valid' : 'wrong-share';
}

/**
 * The maximum number of slices that `open` accepts: every slice from every bank of the largest consortium.
 */
const MAX_SLICES = erasure.MAX_FRAGMENTS ** 2;

/**
 * The result of {@link open}. `incomplete` means that more slices are needed, and says nothing about the
 * dealer. The other verdicts are final and the same for everyone. The last two mean that the dealer is
 * faulty, which anyone with the signed header can confirm by opening the same slices.
 */
export type Opening =
  /** The dealer's payload; the same whichever slices it was opened from. */
  | { readonly verdict: 'opened'; readonly payload: Uint8Array }
  /** There are too few valid slices. */
  | { readonly verdict: 'incomplete' }
  /** The fragments are not the encoding of any ciphertext. */
  | { readonly verdict: 'not-codeword' }
  /** The ciphertext does not open under the shared key. */
  | { readonly verdict: 'not-decryptable' };

/**
 * Reconstructs and decrypts the payload from untrusted slices. Invalid slices are ignored, and more than k valid ones
 * do not change the result.
 *
 * All honest banks reach the same verdict, whichever slices they have:
 * - The root fixes at most one fragment per index. The k chosen fragments are decoded and *encoded again*, and the
 *   new root is compared. If it matches, all n fragments form that codeword, so any other k decode to the same bytes.
 *   If not, no ciphertext has that root, so any other k fail too. Without this comparison, a dealer could make
 *   different banks open different payloads.
 * - The first commitment fixes one shared scalar, and so one key.
 * - Decryption is then the same computation for all.
 *
 * The codeword is checked before the key, so `not-codeword` does not depend on which shares arrived.
 *
 * @throws `ArgumentError` if the dispersal did not come from {@link Dispersal.accept}, or `slices` is not an array of
 * at most 2^16 items.
 */
export function open(dispersal: Dispersal, slices: readonly Slice[]): Opening {
  const { header, binding, codedLength, keyCommitments } = expectDispersal(dispersal);
  const { n, k } = header;
  const held = expectList(slices, 'slices', MAX_SLICES).filter(
    (slice) => isIndexValid(dispersal, slice?.index) && isFragmentValid(dispersal, slice),
  );
  const fragments = new Map(held.map(({ index, fragment }) => [index, fragment]));
  if (fragments.size < k) return { verdict: 'incomplete' };

  const ciphertext = erasure.decode(fragments, k, n, codedLength);
  const again = root(leaves(binding, erasure.encode(ciphertext, k, n)));
  if (!equalBytes(again, header.fragmentRoot)) return { verdict: 'not-codeword' };

  const secret = keyCommitments.recover(held.map(keyShare))?.[0];
  if (secret === undefined) return { verdict: 'incomplete' };
  try {
    const payload = withCipher(secret, binding, (cipher) => cipher.decrypt(ciphertext));
    return { verdict: 'opened', payload };
  } catch {
    // Key, nonce and length are valid, so only a wrong authentication tag can throw here.
    return { verdict: 'not-decryptable' };
  }
}
