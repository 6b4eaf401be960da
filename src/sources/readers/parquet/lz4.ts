import type { Compressors } from 'hyparquet';
import { importOptional } from '../../import-optional.js';

/** The most bytes that one byte of an LZ4 block can expand to. */
const MAX_RATIO = 255;

/** Unpacks one LZ4 block, and throws if it is malformed or holds more than `limit` bytes. */
type BlockDecoder = (block: Uint8Array, limit: number) => Buffer;

/**
 * Loads the decompressors for Parquet's two LZ4 codecs. They return only the bytes that a page really holds,
 * so that a page that is too short is noticed, and is not filled with zeros.
 * @param source the file's name, for the error if the package is missing
 */
export async function lz4Compressors(source: string): Promise<Compressors> {
  const { uncompressSync } = await importOptional(source, ['lz4-napi'], () => import('lz4-napi'));
  const decodeBlock: BlockDecoder = (block, limit) => {
    // The package takes the limit on the output from four bytes before the block.
    const prefix = Buffer.alloc(4);
    prefix.writeUInt32LE(Math.min(limit, MAX_RATIO * block.length));
    try {
      return uncompressSync(Buffer.concat([prefix, block]));
    } catch (cause) {
      throw new Error('it is damaged: a page is not LZ4 of the size that it declares', { cause });
    }
  };
  return {
    LZ4_RAW: decodeBlock,
    // Under the older codec, Hadoop writes frames, while early versions of Arrow wrote a bare block.
    LZ4: (page, length) => {
      try {
        return decodeHadoopFrames(page, length, decodeBlock);
      } catch {
        return decodeBlock(page, length);
      }
    },
  };
}

/**
 * Unpacks the frames of Hadoop's `BlockCompressorStream`. A frame is its unpacked size, and then one or more
 * blocks that each follow their packed size. Sizes have four bytes, big-endian.
 */
function decodeHadoopFrames(page: Uint8Array, length: number, decodeBlock: BlockDecoder): Buffer {
  const view = new DataView(page.buffer, page.byteOffset, page.length);
  const parts: Buffer[] = [];
  let at = 0;
  let written = 0;
  while (at < page.length) {
    const frameEnd = written + view.getUint32(at);
    if (frameEnd > length) throw new RangeError('a frame is larger than its page');
    at += 4;
    while (written < frameEnd) {
      const start = at + 4;
      at = start + view.getUint32(at);
      if (at > page.length) throw new RangeError('a block ends after its page');
      const part = decodeBlock(page.subarray(start, at), frameEnd - written);
      parts.push(part);
      written += part.length;
    }
  }
  return Buffer.concat(parts);
}
