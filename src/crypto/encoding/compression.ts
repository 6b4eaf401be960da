/**
 * Compression with DEFLATE (RFC 1951). Its inverse is in `decompression.ts`, which a verifier needs without
 * `fflate`.
 */

import { deflateSync } from 'fflate';
import { BLOCK_BYTES } from './decompression.js';
import { bytes, varint, Writer } from './encoding.js';

/** Shorter blocks are not worth an attempt. */
const MIN_DEFLATED_BYTES = 48;

/**
 * Returns the length of `plain`, followed by its blocks. A block is left as it is unless deflating shortens
 * it.
 */
export function compress(plain: Uint8Array): Uint8Array {
  const writer = new Writer();
  varint.write(writer, plain.length);
  for (let at = 0; at < plain.length; at += BLOCK_BYTES) {
    const block = plain.subarray(at, at + BLOCK_BYTES);
    const deflated = block.length < MIN_DEFLATED_BYTES ? block : deflateSync(block);
    bytes(BLOCK_BYTES).write(writer, deflated.length < block.length ? deflated : block);
  }
  return writer.finish();
}
