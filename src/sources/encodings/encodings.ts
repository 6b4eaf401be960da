import { CODE_PAGES, type CodePage } from './code-pages.js';

/**
 * The text encodings that a dialect may declare: some of the WHATWG Encoding Standard, and the DOS code
 * pages.
 */
export const ENCODINGS: readonly Encoding[] = [
  'utf-8',
  'utf-16',
  'utf-16le',
  'utf-16be',
  'windows-1252',
  'iso-8859-1',
  'iso-8859-2',
  'iso-8859-15',
  'windows-1250',
  'windows-1251',
  'windows-1253',
  'windows-1254',
  'windows-1257',
  'shift_jis',
  'euc-jp',
  'euc-kr',
  'big5',
  'gb18030',
  ...(Object.keys(CODE_PAGES) as CodePage[]),
];

/**
 * A text encoding that a dialect may declare. `utf-16` requires a byte-order mark. `iso-8859-1` is read as
 * windows-1252, which has printable characters in place of the C1 controls.
 *
 * @category Formats
 * @stable
 */
export type Encoding =
  | `utf-${'8' | '16' | '16le' | '16be'}`
  | `windows-${1250 | 1251 | 1252 | 1253 | 1254 | 1257}`
  | `iso-8859-${1 | 2 | 15}`
  | `ibm${437 | 737 | 775 | 850 | 852 | 855 | 857 | 858 | 860 | 861 | 863 | 865 | 866}`
  | 'shift_jis'
  | 'euc-jp'
  | 'euc-kr'
  | 'big5'
  | 'gb18030';

/** Returns whether an encoding is UTF-16, the only one that uses the bytes of line ends within characters. */
export const isUtf16 = (encoding: Encoding | null): encoding is `utf-16${'' | 'le' | 'be'}` =>
  encoding?.startsWith('utf-16') ?? false;

/**
 * Returns the encoding that a name stands for, in upper or lower case, or null if there is none. A code page
 * may also be named by its number, as in `cp852`, `IBM-852`, `IBM00858` or `1250`.
 */
export function encodingNamed(name: string): Encoding | null {
  const lower = name.toLowerCase();
  const page = /^(?:cp|ibm|dos|oem|windows)?[-_ ]?0*(\d{3,4})$/.exec(lower)?.[1];
  const names = page === undefined ? [lower] : [`ibm${page}`, `windows-${page}`];
  return ENCODINGS.find((encoding) => names.includes(encoding)) ?? null;
}

const isCodePage = (encoding: Encoding): encoding is CodePage => Object.hasOwn(CODE_PAGES, encoding);

/** Returns whether every character of an encoding is one byte, with ASCII below 128. */
export const isSingleByte = (encoding: Encoding): boolean =>
  isCodePage(encoding) || /^(windows|iso)-/.test(encoding);

/**
 * Decodes bytes and strips any byte-order mark. Returns null if the bytes are invalid or the platform lacks
 * the encoding.
 */
export function decodeStrictly(encoding: Exclude<Encoding, 'utf-16'>, bytes: Uint8Array): string | null {
  if (encoding === 'windows-1252' || encoding === 'iso-8859-1') return decodeWindows1252(bytes);
  if (isCodePage(encoding)) {
    const text = decodeSingleBytes(CODE_PAGES[encoding], bytes);
    return text.includes('\ufffd') ? null : text;
  }
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    return null;
  }
}

/**
 * Returns the offset of the first character that is invalid in an encoding. It advances in steps that it
 * halves when they fail. No encoding has a state or a character of more than four bytes, so one of four
 * lengths ends between two.
 */
export function faultOffset(encoding: Exclude<Encoding, 'utf-16'>, bytes: Uint8Array): number {
  let offset = 0;
  const isValid = (length: number): boolean =>
    offset + length <= bytes.length &&
    decodeStrictly(encoding, bytes.subarray(offset, offset + length)) !== null;
  for (let step = 2 ** 16; step >= 1; ) {
    const length = [step, step + 1, step + 2, step + 3].find(isValid);
    if (length === undefined) step /= 2;
    else offset += length;
  }
  return offset;
}

/** The characters of the bytes 0x80 to 0x9f in windows-1252. Every other byte equals its code point. */
const C1 = '€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8dŽ\x8f\x90‘’“”•–—˜™š›œ\x9džŸ';
/**
 * The number of units passed to one `String.fromCharCode` call, because runtimes limit the number of
 * arguments.
 */
const CHUNK = 8192;

/**
 * Decodes windows-1252, in which every byte string is valid. `TextDecoder` is avoided because several
 * releases of Node.js 20 to 23 decode windows-1252 as ISO 8859-1, so banks would read the same file
 * differently.
 */
export function decodeWindows1252(bytes: Uint8Array): string {
  return decodeSingleBytes(C1, bytes);
}

/**
 * Decodes an encoding with one byte for each character.
 * @param upper the characters of the bytes from 0x80 on; every other byte equals its code point
 */
function decodeSingleBytes(upper: string, bytes: Uint8Array): string {
  const table = Uint16Array.from({ length: 256 }, (_, byte) => upper.codePointAt(byte - 0x80) ?? byte);
  let text = '';
  for (let at = 0; at < bytes.length; at += CHUNK) {
    const units = new Uint16Array(bytes.subarray(at, at + CHUNK)).map((byte) => table[byte]!);
    text += String.fromCharCode(...units);
  }
  return text;
}
