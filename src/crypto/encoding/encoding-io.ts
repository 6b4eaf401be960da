import { expectAnyBytes } from './bytes.js';
import { ConcordatError, messageOf } from './error.js';

/** Why bytes were refused by a strict decoder. `offset` counts from the start of the decoded bytes. */
export type EncodingError =
  /** No Uint8Array. */
  | { readonly code: 'ENCODING_NOT_BYTES' }
  /** The bytes end within `what`, which begins at `offset`. */
  | { readonly code: 'ENCODING_TRUNCATED'; readonly what: string; readonly offset: number }
  /** `left` bytes follow the value, from `offset` on. */
  | { readonly code: 'ENCODING_TRAILING'; readonly offset: number; readonly left: number }
  /** `what` has `got` bytes or items, of which `limit` are allowed. */
  | {
      readonly code: 'ENCODING_TOO_LARGE';
      readonly what: string;
      readonly limit: number;
      readonly got: number;
    }
  /** `what`, at `offset`, is not in the one form that its value has. */
  | { readonly code: 'ENCODING_NOT_CANONICAL'; readonly what: string; readonly offset: number }
  /** The value to be written is none that `what` has a form for. */
  | { readonly code: 'ENCODING_OUT_OF_RANGE'; readonly what: string };

/** Throws a typed {@link EncodingError}. */
export function encodingError(detail: EncodingError): never {
  throw new ConcordatError<EncodingError>(detail, messageOf(detail));
}

/** Whether `width` is that of an integer which is written or read: more than 8 bytes are never needed below 2^53. */
const expectWidth = (width: number, what: string): void => {
  if (!Number.isSafeInteger(width) || width < 1 || width > 8)
    encodingError({ code: 'ENCODING_OUT_OF_RANGE', what });
};

/** How many integers so many bytes hold. */
const RANGES: readonly number[] = Array.from({ length: 9 }, (_, width) => 2 ** (8 * width));

/** Up to so many bytes a loop takes less than a call of the platform. */
const FEW = 32;

function copyOf(bytes: Uint8Array, from: number, length: number): Uint8Array {
  if (length > FEW) return bytes.slice(from, from + length);
  const out = new Uint8Array(length);
  for (let i = 0; i < length; i++) out[i] = bytes[from + i]!;
  return out;
}

const strictDecoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** The text of some bytes of ASCII, null for others. */
function asciiOf(bytes: Uint8Array, from: number, length: number): string | null {
  const codes = new Array<number>(length);
  for (let i = 0; i < length; i++) {
    const code = bytes[from + i]!;
    if (code >= 0x80) return null;
    codes[i] = code;
  }
  return String.fromCharCode.apply(null, codes);
}

/** Collects encoded bytes. */
export class Writer {
  // V8 keeps up to 64 bytes in its heap: more cost an allocation outside of it, which takes longer than most encodings.
  #buffer = new Uint8Array(64);
  #length = 0;

  /**
   * Appends a copy of these bytes.
   * @throws `BytesError` `BYTES_NOT_BYTES`.
   */
  bytes(bytes: Uint8Array): void {
    const at = this.#grow(expectAnyBytes(bytes, 'bytes').length);
    // A view of a few bytes costs more than they do.
    if (bytes.length >= FEW) this.#buffer.set(bytes, at);
    else for (let i = 0; i < bytes.length; i++) this.#buffer[at + i] = bytes[i]!;
  }

  /**
   * Appends an unsigned integer of `width` bytes, 1 to 8, big-endian.
   * @throws {@link EncodingError} `ENCODING_OUT_OF_RANGE`, naming `what`.
   */
  uint(value: number, width: number, what: string): void {
    // Most integers are one byte: this much is short enough to be compiled into its callers.
    if (
      width === 1 &&
      typeof value === 'number' &&
      (value & 255) === value &&
      this.#length < this.#buffer.length
    )
      this.#buffer[this.#length++] = value;
    else this.#anyUint(value, width, what);
  }

  #anyUint(value: number, width: number, what: string): void {
    expectWidth(width, what);
    if (!Number.isSafeInteger(value) || value < 0 || value >= RANGES[width]!)
      encodingError({ code: 'ENCODING_OUT_OF_RANGE', what });
    const at = this.#grow(width);
    const high = (value / 2 ** 32) | 0;
    const low = value | 0;
    for (let i = 0; i < width; i++) this.#buffer[at + width - 1 - i] = (i < 4 ? low : high) >> (8 * (i & 3));
  }

  /**
   * Appends a well-formed text in UTF-8, of at most `limit` bytes, after their number as LEB128.
   * @throws {@link EncodingError} `ENCODING_OUT_OF_RANGE` or `ENCODING_TOO_LARGE`, naming `what`.
   */
  text(text: string, limit: number, what: string): void {
    if (typeof text !== 'string' || !text.isWellFormed() || typeof limit !== 'number')
      encodingError({ code: 'ENCODING_OUT_OF_RANGE', what });
    const got = utf8Length(text);
    if (!(got <= limit)) encodingError({ code: 'ENCODING_TOO_LARGE', what, limit, got });
    let rest = got;
    for (; rest >= 128; rest = Math.floor(rest / 128)) this.uint((rest % 128) + 128, 1, what);
    this.uint(rest, 1, what);
    const at = this.#grow(got);
    writeUtf8(text, this.#buffer, at);
  }

  /** All that was appended, where it is: whoever appends more, or begins again, changes it. */
  view(): Uint8Array {
    return this.#buffer.subarray(0, this.#length);
  }

  /** All that was appended. */
  finish(): Uint8Array {
    return copyOf(this.#buffer, 0, this.#length);
  }

  /** Begins again with nothing appended: a writer that is used again need not grow again. */
  clear(): void {
    this.#length = 0;
  }

  /** Begins again, and overwrites what was appended. */
  erase(): void {
    if (this.#length > FEW) this.#buffer.fill(0, 0, this.#length);
    else for (let i = 0; i < this.#length; i++) this.#buffer[i] = 0;
    this.clear();
  }

  /** Makes room for so many bytes more, and returns where they begin. */
  #grow(count: number): number {
    const at = this.#length;
    this.#length += count;
    if (this.#length > this.#buffer.length) {
      const grown = new Uint8Array(Math.max(this.#length, 2 * this.#buffer.length, 512));
      grown.set(this.#buffer);
      this.#buffer = grown;
    }
    return at;
  }
}

const BEYOND_ASCII = /[\u0080-\uffff]/;
const isSurrogate = (unit: number): boolean => unit >= 0xd800 && unit <= 0xdfff;

/** Writes a well-formed text: for the short ones of records the platform's encoder takes ten times as long. */
function writeUtf8(text: string, out: Uint8Array, from: number): void {
  let at = from;
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (unit < 0x80) {
      out[at++] = unit;
      continue;
    }
    const point = isSurrogate(unit) ? text.codePointAt(i++)! : unit;
    if (point < 0x800) out[at++] = 0xc0 | (point >>> 6);
    else {
      if (point < 0x10000) out[at++] = 0xe0 | (point >>> 12);
      else {
        out[at++] = 0xf0 | (point >>> 18);
        out[at++] = 0x80 | ((point >>> 12) & 0x3f);
      }
      out[at++] = 0x80 | ((point >>> 6) & 0x3f);
    }
    out[at++] = 0x80 | (point & 0x3f);
  }
}

/** Bytes of a well-formed text in UTF-8. */
export function utf8Length(text: string): number {
  let length = text.length;
  if (length > FEW && !BEYOND_ASCII.test(text)) return length;
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    // Two units of a pair are four bytes.
    if (unit >= 0x80) length += unit < 0x800 || isSurrogate(unit) ? 1 : 2;
  }
  return length;
}

/**
 * Reads encoded bytes from the front; every read is bounds-checked, nothing is allocated before it is checked.
 *
 * What is read is copied, so that a network buffer may be used again. (Node's Buffer is a Uint8Array whose `slice` is a
 * view of the same memory: hence the plain view of whatever comes.)
 */
export class Reader {
  readonly #bytes: Uint8Array;
  #offset = 0;

  /** @throws {@link EncodingError} `ENCODING_NOT_BYTES` on anything but a Uint8Array. */
  constructor(bytes: Uint8Array) {
    if (!(bytes instanceof Uint8Array)) encodingError({ code: 'ENCODING_NOT_BYTES' });
    // To ask a small array for its buffer moves it out of the heap.
    const isPlain = bytes.constructor === Uint8Array;
    this.#bytes = isPlain ? bytes : new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  /** Bytes read so far. */
  get offset(): number {
    return this.#offset;
  }

  /** Passes over these bytes if they come next, and says whether they did. */
  skips(prefix: Uint8Array): boolean {
    expectAnyBytes(prefix, 'prefix');
    if (!prefix.every((byte, i) => this.#bytes[this.#offset + i] === byte)) return false;
    this.#offset += prefix.length;
    return true;
  }

  /** Bytes not read yet. */
  get left(): number {
    return this.#bytes.length - this.#offset;
  }

  /**
   * The next `length` bytes, a copy.
   * @throws {@link EncodingError} `ENCODING_TRUNCATED`, or `ENCODING_OUT_OF_RANGE` for what is no length, naming `what`.
   */
  bytes(length: number, what: string): Uint8Array {
    return copyOf(this.#bytes, this.#pass(length, what), length);
  }

  /**
   * The next `length` bytes as UTF-8; null when they are not well-formed.
   * @throws {@link EncodingError} as {@link Reader.bytes} does.
   */
  text(length: number, what: string): string | null {
    const from = this.#pass(length, what);
    const ascii = length <= FEW ? asciiOf(this.#bytes, from, length) : null;
    try {
      return ascii ?? strictDecoder.decode(copyOf(this.#bytes, from, length));
    } catch {
      return null;
    }
  }

  /** Goes on by so many bytes, and returns where they begin. */
  #pass(length: number, what: string): number {
    if (!Number.isSafeInteger(length) || length < 0) encodingError({ code: 'ENCODING_OUT_OF_RANGE', what });
    if (length > this.left) encodingError({ code: 'ENCODING_TRUNCATED', what, offset: this.#offset });
    this.#offset += length;
    return this.#offset - length;
  }

  /**
   * The next unsigned integer of `width` bytes, 1 to 8, big-endian.
   * @throws {@link EncodingError} `ENCODING_TRUNCATED`, or `ENCODING_OUT_OF_RANGE` from 2^53 on.
   */
  uint(width: number, what: string): number {
    return width === 1 && this.#offset < this.#bytes.length
      ? this.#bytes[this.#offset++]!
      : this.#anyUint(width, what);
  }

  #anyUint(width: number, what: string): number {
    expectWidth(width, what);
    if (width > this.left) encodingError({ code: 'ENCODING_TRUNCATED', what, offset: this.#offset });
    let value = 0;
    for (let i = 0; i < width; i++) value = value * 256 + this.#bytes[this.#offset++]!;
    if (!Number.isSafeInteger(value)) encodingError({ code: 'ENCODING_OUT_OF_RANGE', what });
    return value;
  }

  /** @throws {@link EncodingError} `ENCODING_TRAILING` unless all bytes were read. */
  finish(): void {
    if (this.left > 0) encodingError({ code: 'ENCODING_TRAILING', offset: this.#offset, left: this.left });
  }
}
