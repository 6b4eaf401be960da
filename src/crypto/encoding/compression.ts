/**
 * DEFLATE (RFC 1951) for untrusted input. Bytes are compressed in independent blocks, so a decompression bomb is
 * noticed after one block and costs no memory.
 */

import { deflateSync, inflateSync } from 'fflate';
import { bytes, encodingError, Reader, varint, Writer } from './encoding.js';

const BLOCK_BYTES = 65_536;
/** Shorter blocks are not worth an attempt. */
const MIN_DEFLATED_BYTES = 48;

/** Returns the length of `plain`, followed by its blocks. A block is left as it is unless deflating shortens it. */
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

/**
 * Reverses {@link compress}.
 * @throws `EncodingError` if the input is malformed, or stands for more than `limit` bytes
 */
export function decompress(compressed: Uint8Array, limit: number): Uint8Array {
  const reader = new Reader(compressed);
  const length = varint.read(reader);
  if (length > limit)
    encodingError({ code: 'ENCODING_TOO_LARGE', what: 'inflated bytes', limit, got: length });
  const writer = new Writer();
  for (let at = 0; at < length; at += BLOCK_BYTES) {
    const { offset } = reader;
    const expected = Math.min(BLOCK_BYTES, length - at);
    const stored = bytes(expected, 'block').read(reader);
    const block = stored.length === expected ? stored : inflate(stored, expected);
    if (block?.length !== expected) encodingError({ code: 'ENCODING_NOT_CANONICAL', what: 'block', offset });
    writer.bytes(block);
  }
  reader.finish();
  return writer.view();
}

function inflate(deflated: Uint8Array, expected: number): Uint8Array | null {
  try {
    // fflate silently drops what does not fit, so one spare byte shows that there was too much.
    return inflateSync(deflated, { out: new Uint8Array(expected + 1) });
  } catch {
    return null;
  }
}
