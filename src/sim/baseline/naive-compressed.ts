import { type NodeZlib, nodeZlib } from '../../crypto/hashes/node-crypto.js';
import { type NaiveOptions, runNaive } from './naive.js';

const QUALITY = 9;
/** Canonical bytes that are compressed without being asked for, at most: less than a second's work. */
const DEFAULT_COMPRESSION_LIMIT = 2 << 20;

/**
 * Bytes on the wire of naive broadcast in which every message of records is compressed by brotli (RFC 7932) at quality 9.
 * It is run so, and nothing is estimated: what was not compressed has no figure.
 *
 * @param asked whether to measure; left out, only where the books are small
 * @returns null where it was not measured, or the host has no brotli
 */
export function compressedNaiveBytes(options: NaiveOptions, asked?: boolean): number | null {
  const zlib = nodeZlib();
  if (zlib === null || !(asked ?? isSmall(options))) return null;
  return runNaive({ ...options, pack: (message) => brotli(zlib, message) }).bytes;
}

/** A data set that several banks share is compressed once. */
function isSmall({ datasets }: NaiveOptions): boolean {
  let size = 0;
  for (const { entries } of new Set(datasets))
    for (const { bytes } of entries) {
      size += bytes.length;
      if (size > DEFAULT_COMPRESSION_LIMIT) return false;
    }
  return true;
}

/** With the smallest window that holds the message: setting up a larger one takes ten times as long as a small book does. */
function brotli(zlib: NodeZlib, message: Uint8Array): Uint8Array {
  const { BROTLI_PARAM_QUALITY, BROTLI_PARAM_LGWIN } = zlib.constants;
  // A window has 2^bits − 16 bytes, for 10 to 24 bits.
  const bits = Math.min(24, Math.max(10, Math.ceil(Math.log2(message.length + 16))));
  return zlib.brotliCompressSync(message, {
    params: { [BROTLI_PARAM_QUALITY]: QUALITY, [BROTLI_PARAM_LGWIN]: bits },
  });
}
