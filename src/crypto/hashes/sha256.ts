// SHA-256 (FIPS 180-4) and HMAC (RFC 2104), by `node:crypto` where the runtime has it and by @noble/hashes
// elsewhere. This file only lays out messages, in one reused buffer, so that hashing a large dataset
// allocates little.

import { hmac } from '@noble/hashes/hmac.js';
import { sha256 as nobleSha256 } from '@noble/hashes/sha2.js';
import { type NodeCrypto, nodeCrypto } from './node-crypto.js';

/** The length of a digest, in bytes. */
const DIGEST_LENGTH = 32;

/**
 * A callback that writes message number `index` into `memory` at the offset `at`. It may write at most
 * {@link MAX_WRITTEN} bytes, and must not hash anything itself, because all hashes share that buffer.
 * @returns the offset at which the message ends
 */
export type WriteMessage = (index: number, memory: Uint8Array, at: number) => number;

/** The longest message that a {@link WriteMessage} may write, in bytes. */
export const MAX_WRITTEN: number = 2 ** 17;

/** Holds a message while it is hashed, and zeros at all other times. */
const scratch = new Uint8Array(MAX_WRITTEN);

/** The views of the start of {@link scratch}, by length. They save an allocation for each short message. */
const shortViews = new Array<Uint8Array | undefined>(1024).fill(undefined);

function firstBytes(length: number): Uint8Array {
  if (length >= shortViews.length) return scratch.subarray(0, length);
  shortViews[length] ??= scratch.subarray(0, length);
  return shortViews[length];
}

const PAIR_LENGTH = 2 * DIGEST_LENGTH;
/**
 * The views of consecutive pairs of hashes from offset 1 of {@link scratch}, each with the byte before it.
 */
const pairViews = Array.from({ length: 64 }, (_, i) =>
  scratch.subarray(PAIR_LENGTH * i, PAIR_LENGTH * (i + 1) + 1),
);

let nativeModule: NodeCrypto | null | undefined;

/**
 * Returns `node:crypto`, which is loaded at the first hash to keep imports fast. Returns null also in
 * runtimes that imitate it without its one-shot `hash`.
 */
export function nativeCrypto(): NodeCrypto | null {
  if (nativeModule === undefined) {
    const host = nodeCrypto();
    nativeModule = typeof host?.hash === 'function' ? host : null;
  }
  return nativeModule;
}

function digestInto(message: Uint8Array, out: Uint8Array, at: number): void {
  const native = nativeCrypto();
  if (!native) {
    out.set(nobleSha256(message), at);
    return;
  }
  // Request the digest as a latin1 string, one character per byte. For a short message, allocating a Buffer
  // would take longer than the hash.
  const digest = native.hash('sha256', message, 'latin1');
  for (let i = 0; i < DIGEST_LENGTH; i++) out[at + i] = digest.charCodeAt(i);
}

/**
 * Computes SHA-256 of a message.
 *
 * The digest cannot be erased reliably: under Node it passes through a string, which stays in memory until it
 * is garbage-collected.
 * @returns 32 bytes
 */
export function sha256(bytes: Uint8Array): Uint8Array {
  const digest = new Uint8Array(DIGEST_LENGTH);
  digestInto(bytes, digest, 0);
  return digest;
}

/**
 * SHA-256 of a message that `write` puts into the shared buffer, which saves an allocation. The message is
 * erased afterwards.
 * @param length of the message, in bytes
 * @returns 32 bytes
 */
export function sha256Written(length: number, write: (memory: Uint8Array, at: number) => void): Uint8Array {
  const message = length <= MAX_WRITTEN ? firstBytes(length) : new Uint8Array(length);
  try {
    write(message, 0);
    return sha256(message);
  } finally {
    message.fill(0);
  }
}

/**
 * Computes one layer of a Merkle tree: `SHA-256(0x01 ‖ left ‖ right)` for each consecutive pair of hashes.
 * @param hashes an even number of concatenated hashes, 32 bytes each
 * @param out receives half as many hashes
 */
export function sha256Pairs(hashes: Uint8Array, out: Uint8Array): void {
  const batchLength = PAIR_LENGTH * pairViews.length;
  for (let from = 0; from < hashes.length; from += batchLength) {
    const batch = hashes.subarray(from, from + batchLength);
    scratch.set(batch, 1);
    for (let at = 0; at < batch.length; at += PAIR_LENGTH) {
      // The prefix overwrites the last byte of the previous pair, which has been hashed.
      scratch[at] = 0x01;
      digestInto(pairViews[at / PAIR_LENGTH]!, out, (from + at) / 2);
    }
  }
  scratch.fill(0, 0, 1 + Math.min(hashes.length, batchLength));
}

/**
 * SHA-256 of many short messages, which are erased afterwards.
 * @param out takes the digests, 32 bytes each, in the order of the messages
 */
export function sha256Each(count: number, write: WriteMessage, out: Uint8Array): void {
  let longest = 0;
  try {
    for (let index = 0; index < count; index++) {
      const length = write(index, scratch, 0);
      longest = Math.max(longest, length);
      digestInto(firstBytes(length), out, DIGEST_LENGTH * index);
    }
  } catch (error) {
    // After an exception it is unknown how much `write` wrote, so erase the whole buffer.
    longest = MAX_WRITTEN;
    throw error;
  } finally {
    scratch.fill(0, 0, longest);
  }
}

/**
 * HMAC-SHA-256. The result never passes through a string, so the caller can erase it.
 * @returns 32 bytes
 */
export function hmacSha256(key: Uint8Array, message: Uint8Array): Uint8Array {
  const native = nativeCrypto();
  if (!native) return hmac(nobleSha256, key, message);
  const buffer = native.createHmac('sha256', key).update(message).digest();
  const tag = new Uint8Array(buffer);
  buffer.fill(0);
  return tag;
}
