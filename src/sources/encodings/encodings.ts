import { CODE_PAGES, type CodePage } from './code-pages.js';

/**
 * The supported encodings other than UTF-8 and UTF-16: some of the WHATWG Encoding Standard, by its names, and
 * the DOS code pages.
 */
const LEGACY = [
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
] as const;

/** The text encodings that a dialect may declare. */
export const ENCODINGS = [
  'utf-8',
  'utf-16',
  'utf-16le',
  'utf-16be',
  ...LEGACY,
] as const satisfies readonly Encoding[];
/**
 * A text encoding that a dialect may declare. `utf-16` requires a byte-order mark. `iso-8859-1` is read as
 * windows-1252, which has printable characters in place of the C1 controls.
 *
 * @category Formats
 * @experimental
 */
export type Encoding =
  | 'utf-8'
  | 'utf-16'
  | 'utf-16le'
  | 'utf-16be'
  | 'windows-1252'
  | 'iso-8859-1'
  | 'iso-8859-2'
  | 'iso-8859-15'
  | 'windows-1250'
  | 'windows-1251'
  | 'windows-1253'
  | 'windows-1254'
  | 'windows-1257'
  | 'shift_jis'
  | 'euc-jp'
  | 'euc-kr'
  | 'big5'
  | 'gb18030'
  | 'ibm437'
  | 'ibm737'
  | 'ibm775'
  | 'ibm850'
  | 'ibm852'
  | 'ibm855'
  | 'ibm857'
  | 'ibm858'
  | 'ibm860'
  | 'ibm861'
  | 'ibm863'
  | 'ibm865'
  | 'ibm866';

/** An encoding other than UTF-8 and UTF-16, which has no byte-order mark. */
export type LegacyEncoding = (typeof LEGACY)[number];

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
 * Returns whether the bytes are the start of a valid text in this encoding. They may end within a character.
 */
export function isValidPrefix(encoding: LegacyEncoding, bytes: Uint8Array): boolean {
  if (isCodePage(encoding)) return decodeStrictly(encoding, bytes) !== null;
  try {
    new TextDecoder(encoding, { fatal: true }).decode(bytes, { stream: true });
    return true;
  } catch {
    return false;
  }
}

/**
 * The code points of windows-1252 bytes 0x80 to 0x9f (WHATWG Encoding Standard). Every other byte equals its
 * code point.
 */
const C1 = [
  0x20ac, 0x81, 0x201a, 0x0192, 0x201e, 0x2026, 0x2020, 0x2021, 0x02c6, 0x2030, 0x0160, 0x2039, 0x0152, 0x8d,
  0x017d, 0x8f, 0x90, 0x2018, 0x2019, 0x201c, 0x201d, 0x2022, 0x2013, 0x2014, 0x02dc, 0x2122, 0x0161, 0x203a,
  0x0153, 0x9d, 0x017e, 0x0178,
];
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
  return decodeSingleBytes(String.fromCharCode(...C1), bytes);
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
