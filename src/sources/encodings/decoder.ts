import { decode, encodingExists } from 'iconv-lite';

/** Returns whether the decoder knows an encoding by this name. */
export const hasDecoder = (name: string): boolean => encodingExists(name);

/**
 * Decodes bytes, or returns null if they are invalid. A byte-order mark stays in the text. Node.js's own
 * decoder is not used, because it misreads Big5, EUC-KR and Shift JIS, and in some releases windows-1252.
 */
export function decodeStrictly(encoding: string, bytes: Uint8Array): string | null {
  try {
    return decode(bytes, encoding, { fatal: true, stripBOM: false });
  } catch {
    return null;
  }
}
