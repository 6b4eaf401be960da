import { decodeStrictly } from '../encodings/encodings.js';
import { isUtf8 } from '../encodings/error-position.js';

/** Bytes that become text at once: that of a whole file would take up to twice as much memory as the file, beside it. */
const CHUNK_BYTES = 2 ** 20;
const LF = 0x0a;

/** A text of which the rest may not be there yet. */
export interface ChunkedText {
  /** Its beginning, up to the end of a line, or all of it. */
  readonly text: string;
  /** The next piece, up to the end of a line, and null after the last; left out where `text` is all. */
  readonly more?: () => string | null;
}

/** The text of a file in UTF-8 without its byte-order mark, in pieces when it is long; null when it is not UTF-8. */
export function decodeUtf8InChunks(bytes: Uint8Array): ChunkedText | null {
  if (bytes.length <= CHUNK_BYTES) {
    const text = decodeStrictly('utf-8', bytes);
    return text === null ? null : { text };
  }
  if (!isUtf8(bytes)) return null;
  let end = 0;
  // A mark within the text is a letter.
  const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
  const more = (): string | null => {
    if (end === bytes.length) return null;
    const from = end;
    const line = bytes.indexOf(LF, Math.min(from + CHUNK_BYTES, bytes.length) - 1);
    end = line < 0 ? bytes.length : line + 1;
    return decoder.decode(bytes.subarray(from, end));
  };
  const text = more()!;
  return { text: text.startsWith('\ufeff') ? text.slice(1) : text, more };
}
