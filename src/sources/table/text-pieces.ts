import { decodeStrictly } from '../encodings/encodings.js';
import { isUtf8 } from '../encodings/error-position.js';

/**
 * The number of bytes decoded at a time. The text of a whole file would take up to twice the file's size in
 * extra memory.
 */
const CHUNK_BYTES = 2 ** 20;
const LF = 0x0a;

/** A text that may be delivered in chunks. */
export interface ChunkedText {
  /** The whole text, or its first chunk, which ends at a line end. */
  readonly text: string;
  /**
   * Returns the next chunk, which ends at a line end, or null after the last. It is omitted if `text` is
   * complete.
   */
  readonly more?: () => string | null;
}

/**
 * Decodes UTF-8 without its byte-order mark, in chunks if the input is long. Returns null if the bytes are
 * not UTF-8.
 */
export function decodeUtf8InChunks(bytes: Uint8Array): ChunkedText | null {
  if (bytes.length <= CHUNK_BYTES) {
    const text = decodeStrictly('utf-8', bytes);
    return text === null ? null : { text };
  }
  if (!isUtf8(bytes)) return null;
  let end = 0;
  // A U+FEFF at the start of a later chunk is an ordinary character.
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
