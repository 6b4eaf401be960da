import { gunzipSync } from 'node:zlib';
import { sourceError } from '../source-error.js';
import { readWholeFile, type SourceBytes } from '../source-file.js';
import { listMembers, unpack } from './bank-statements/archive.js';
import { MAX_TABLE_BYTES } from './csv/read-csv.js';

/**
 * Unpacks a gzip file, or the only file of a ZIP archive, into at most 256 MiB of memory.
 * @throws `SourceError`
 */
export async function openPacked(path: string): Promise<SourceBytes> {
  const bytes = /\.gz$/i.test(path) ? gunzip(path) : await unzip(path);
  return { name: path, size: bytes.length, read: (from, to) => bytes.subarray(from, to), close: () => {} };
}

function gunzip(path: string): Buffer {
  const packed = readWholeFile(path, MAX_TABLE_BYTES);
  const maxOutputLength = Math.min(MAX_TABLE_BYTES, 2 ** 20 + 200 * packed.length);
  try {
    return gunzipSync(packed, { maxOutputLength });
  } catch (error) {
    if ((error as { code?: string }).code === 'ERR_BUFFER_TOO_LARGE') tooLarge(path, maxOutputLength);
    return sourceError('SOURCE_UNREADABLE', path, 'it is damaged or not gzip: fetch it again');
  }
}

async function unzip(path: string): Promise<Buffer> {
  const [member, second] = await listMembers(path);
  if (!member || second) sourceError('SOURCE_INVALID', path, 'it must hold one file: pack the table alone');
  if (member.size > MAX_TABLE_BYTES) tooLarge(path, MAX_TABLE_BYTES);
  return unpack(path, member);
}

function tooLarge(path: string, limit: number): never {
  return sourceError('SOURCE_TOO_LARGE', path, `it unpacks to more than ${limit} bytes: unpack it first`);
}
