/**
 * Tells text in UTF-8 from text in another encoding. Validity alone does not, because the bytes of `SPÓŁKA` in
 * windows-1250 are valid UTF-8, and so are those of many short names in GBK. They then read as characters that
 * no word combines, as in `SPӣKA`. Nothing here uses Node.js.
 */

import { decodeStrictly } from './decoder.js';
import { type Encoding, isSingleByte } from './encodings.js';

/** The bytes of a line, or of a record of fixed length, with its number from 1. */
export interface EncodedLine {
  readonly line: number;
  readonly bytes: Uint8Array;
}

/** The lines that tell whether a file is UTF-8. Each is the first of its kind, or null. */
export interface Utf8Evidence {
  /** A line that reads as UTF-8 text beyond ASCII, at least up to an invalid cell. */
  readonly utf8Line: number | null;
  /** A line that is not valid UTF-8. */
  readonly invalidLine: number | null;
}

/** The signs and Latin letters of two bytes that are in everyday use. */
const LATIN = '[\u00a0-\u017fƏəƠơƯưȘșȚțʻʼ]';
/** The other alphabets of two bytes: Greek, Cyrillic, Armenian, Hebrew and Arabic. */
const ALPHABETS = ['[Ά-ώ]', '[Ѐ-џ]', '[Ա-ֆ]', '[א-״]', '[\u0621-\u06cc]'];

/** Matches a character of three or more bytes, a piece of a Latin word, or two letters of one alphabet. */
const TEXT = new RegExp(
  ['[\u0800-\uffff]', `\\w${LATIN}`, `${LATIN}\\w`, ...ALPHABETS.map((letter) => `${letter}{2}`)].join('|'),
);

/**
 * Matches a character of two bytes outside a Latin word, as in `£ 5`. A Chinese character often reads so by
 * chance, but two characters of a code page hardly ever do.
 */
const SIGN = /(?<![A-Za-z])[\u0080-\u07ff](?![A-Za-z])/;

/** Matches a sign or letter of Latin-1 that stands as a word in a line of ASCII, as in `Rent à Paris`. */
const LATIN_1_WORD = /^[\0-\x7f]*(?: [\u00a0-\u00ff]|[\u00a0-\u00ff] )[\0-\x7f]*$/;

/**
 * Examines a file up to its second line that is not valid UTF-8. One row from an older system thus never hides
 * that the others are UTF-8, and a file in a code page is hardly read.
 * @param rival the encoding that the file is said to have
 */
export function utf8Evidence(lines: Iterable<EncodedLine>, rival: Encoding): Utf8Evidence {
  const patterns = isSingleByte(rival) ? [TEXT, SIGN] : [TEXT, LATIN_1_WORD];
  let utf8Line: number | null = null;
  let invalidLine: number | null = null;
  for (const { line, bytes } of lines) {
    const whole = decodeStrictly('utf-8', bytes);
    if (whole === null && invalidLine !== null) break;
    if (whole === null) invalidLine = line;
    if (utf8Line !== null) continue;

    const text = (whole ?? validCells(bytes)).normalize();
    if (patterns.some((pattern) => pattern.test(text))) utf8Line = line;
  }
  return { utf8Line, invalidLine };
}

/**
 * Returns the first line of a whole file that reads as UTF-8 text, or null. In a long file of another encoding,
 * one may do so by chance.
 */
export function firstUtf8Line(lines: Iterable<EncodedLine>): number | null {
  for (const { line, bytes } of lines) {
    if (TEXT.test(decodeStrictly('utf-8', bytes)?.normalize() ?? '')) return line;
  }
  return null;
}

/** Returns the cells of a line before its first invalid one. JSON or XML may have all its records in one line. */
function validCells(bytes: Uint8Array): string {
  return /^[^\ufffd]*[,;|\t"<]/.exec(new TextDecoder().decode(bytes))?.[0] ?? '';
}

/**
 * Yields the lines that have a byte beyond ASCII.
 * @param chunks the bytes of a file in a streamable encoding, in chunks of whole lines
 */
export function* linesBeyondAscii(chunks: Iterable<Uint8Array>): Generator<EncodedLine> {
  let line = 1;
  for (const chunk of chunks) {
    let isAscii = true;
    for (let from = 0, at = 0; at < chunk.length; at++) {
      const byte = chunk[at]!;
      if (byte >= 0x80) isAscii = false;
      const isLineEnd = byte === 0x0a || (byte === 0x0d && chunk[at + 1] !== 0x0a);
      if (!isLineEnd && at + 1 < chunk.length) continue;
      if (!isAscii) yield { line, bytes: chunk.subarray(from, at + 1) };
      isAscii = true;
      from = at + 1;
      line++;
    }
  }
}
