import { decode } from 'iconv-lite';
import type { Encoding } from './encodings.js';

/**
 * Decodes bytes, or returns null if they are invalid. A byte-order mark stays in the text. Node.js's own
 * decoder is not used, because it misreads Big5, EUC-KR and Shift JIS, and in some releases windows-1252.
 */
export function decodeStrictly(encoding: Encoding, bytes: Uint8Array): string | null {
  const name = encoding === 'iso-8859-1' ? 'windows-1252' : encoding;
  try {
    return decode(bytes, name, { fatal: true, stripBOM: false });
  } catch {
    return null;
  }
}
