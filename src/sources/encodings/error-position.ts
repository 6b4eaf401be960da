import { decodeStrictly, isValidPrefix, type LegacyEncoding } from './encodings.js';

/** The position of the first invalid byte: its offset from 0 and its line from 1. */
export interface EncodingErrorPosition {
  readonly offset: number;
  readonly line: number;
}

/** Returns whether the bytes start with a UTF-16 byte-order mark. */
export const hasUtf16Bom = ([a, b]: Uint8Array): boolean =>
  (a === 0xff && b === 0xfe) || (a === 0xfe && b === 0xff);
/** Returns whether the bytes start with a UTF-8 byte-order mark. */
export const hasUtf8Bom = ([a, b, c]: Uint8Array): boolean => a === 0xef && b === 0xbb && c === 0xbf;

/**
 * Locates the first byte that is not valid UTF-8 (RFC 3629, section 4). Also counts the valid multi-byte
 * characters (`multiByteChars`) and the invalid bytes (`invalidBytes`) in the whole input.
 */
export function utf8Fault(
  bytes: Uint8Array,
): EncodingErrorPosition & { readonly multiByteChars: number; readonly invalidBytes: number } {
  let fault: { offset: number; line: number } | null = null;
  let multiByteChars = 0;
  let invalidBytes = 0;
  let line = 1;
  for (let at = 0; at < bytes.length; ) {
    const length = sequenceAt(bytes, at);
    if (length === 0) {
      fault ??= { offset: at, line };
      invalidBytes++;
      at++;
      continue;
    }
    if (length > 1 && !(at === 0 && hasUtf8Bom(bytes))) multiByteChars++;
    const byte = bytes[at];
    if (byte === 0x0a || (byte === 0x0d && bytes[at + 1] !== 0x0a)) line++;
    at += length;
  }
  return { ...(fault ?? { offset: bytes.length, line }), multiByteChars, invalidBytes };
}

/** Returns whether the bytes are valid UTF-8. This is much faster than decoding them. */
export function isUtf8(bytes: Uint8Array): boolean {
  for (let at = 0; at < bytes.length; ) {
    const length = bytes[at]! < 0x80 ? 1 : sequenceAt(bytes, at);
    if (length === 0) return false;
    at += length;
  }
  return true;
}

/** Returns the length of the valid UTF-8 sequence at offset `at`, or 0 if there is none. */
function sequenceAt(bytes: Uint8Array, at: number): number {
  const first = bytes[at]!;
  if (first < 0x80) return 1;
  const length =
    first >= 0xc2 && first <= 0xdf
      ? 2
      : first >= 0xe0 && first <= 0xef
        ? 3
        : first >= 0xf0 && first <= 0xf4
          ? 4
          : 0;
  const second = bytes[at + 1];
  if (length === 0 || second === undefined) return 0;
  const low = first === 0xe0 ? 0xa0 : first === 0xf0 ? 0x90 : 0x80;
  const high = first === 0xed ? 0x9f : first === 0xf4 ? 0x8f : 0xbf;
  if (second < low || second > high) return 0;
  for (let i = 2; i < length; i++) {
    const next = bytes[at + i];
    if (next === undefined || next < 0x80 || next > 0xbf) return 0;
  }
  return length;
}

/** Locates the first error in UTF-16: an unpaired surrogate or an incomplete unit. */
export function utf16Fault(bytes: Uint8Array, isLittle: boolean): EncodingErrorPosition {
  const unitAt = (at: number): number =>
    at + 1 < bytes.length ? bytes[at + (isLittle ? 1 : 0)]! * 256 + bytes[at + (isLittle ? 0 : 1)]! : 0;
  let line = 1;
  for (let at = 0; at + 1 < bytes.length; at += 2) {
    const unit = unitAt(at);
    if (unit === 0x0a) line++;
    if (unit < 0xd800 || unit > 0xdfff) continue;
    const next = unitAt(at + 2);
    if (unit > 0xdbff || next < 0xdc00 || next > 0xdfff) return { offset: at, line };
    at += 2;
  }
  return { offset: Math.max(0, bytes.length - 1), line };
}

/**
 * Locates the first error in a legacy encoding. None of them uses a line feed within a character, so each
 * line is decoded separately.
 */
export function legacyFault(bytes: Uint8Array, encoding: LegacyEncoding): EncodingErrorPosition {
  let line = 1;
  for (let from = 0; from < bytes.length; line++) {
    const end = bytes.indexOf(0x0a, from);
    const to = end < 0 ? bytes.length : end + 1;
    if (decodeStrictly(encoding, bytes.subarray(from, to)) === null) {
      let good = from;
      let bad = to;
      while (bad - good > 1) {
        const middle = (good + bad) >>> 1;
        if (isValidPrefix(encoding, bytes.subarray(from, middle))) good = middle;
        else bad = middle;
      }
      // If the error is within a multi-byte character, report its first byte.
      while (decodeStrictly(encoding, bytes.subarray(from, good)) === null) good--;
      return { offset: good, line };
    }
    from = to;
  }
  return { offset: 0, line: 1 };
}
