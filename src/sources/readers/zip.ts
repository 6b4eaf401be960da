import { Readable } from 'node:stream';
import { crc32 } from 'node:zlib';
import yauzl from 'yauzl';
import { expectAtMost } from '../sandbox/decoder.js';
import { piecesOf, type SourceBytes } from '../source-file.js';

const MAX_MEMBERS = 10_000;
const MAX_MEMBER_BYTES = 2 ** 31;
/**
 * The maximum compression ratio, against zip bombs. Real sheets reach 10 to 20, while DEFLATE can reach
 * 1,000.
 */
const MAX_RATIO = 200;

/** A file in a ZIP archive. */
export interface ZipMember {
  /** The path within the archive. That of a folder ends with a slash. */
  readonly name: string;
  /** The unpacked size in bytes. Reading fails if the content has another size. */
  readonly size: number;
  /**
   * Streams the content without writing to disk, and finally checks it against its checksum.
   * @throws `LimitExceeded` for a zip bomb, or a plain `Error` for damage
   */
  chunks(): AsyncGenerator<Buffer>;
}

/**
 * Lists the members of a ZIP archive.
 * @throws `LimitExceeded`, or a plain `Error` for damage
 */
export async function listZip(archive: SourceBytes): Promise<ZipMember[]> {
  const reader = new RangeReader(archive);
  const zip = await yauzl.fromRandomAccessReaderPromise(reader, archive.size, { autoClose: false });
  expectAtMost(zip.entryCount, MAX_MEMBERS, 'parts');
  const members: ZipMember[] = [];
  for await (const entry of zip.eachEntry()) {
    members.push({ name: entry.fileName, size: entry.uncompressedSize, chunks: () => unpack(zip, entry) });
  }
  return members;
}

class RangeReader extends yauzl.RandomAccessReader {
  constructor(private readonly file: SourceBytes) {
    super();
  }

  override _readStreamForRange(from: number, to: number): Readable {
    return Readable.from(piecesOf(this.file, from, to), { objectMode: false });
  }
}

async function* unpack(zip: yauzl.ZipFile, entry: yauzl.Entry): AsyncGenerator<Buffer> {
  const { fileName, uncompressedSize, compressedSize } = entry;
  if (entry.isEncrypted()) throw new Error('it is encrypted: unpack it with its password first');
  // yauzl enforces the declared size of a member, so checking that size is enough.
  expectAtMost(
    uncompressedSize,
    Math.min(MAX_MEMBER_BYTES, 2 ** 20 + MAX_RATIO * compressedSize),
    `bytes in /${fileName}, packed into ${compressedSize}`,
  );
  let checksum = 0;
  for await (const bytes of await zip.openReadStreamPromise(entry)) {
    checksum = crc32(bytes, checksum);
    yield bytes;
  }
  if (checksum !== entry.crc32) throw new Error(`it is damaged: /${fileName} fails its checksum`);
}
