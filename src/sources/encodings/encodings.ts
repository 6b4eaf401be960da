/** The supported encodings other than UTF-8 and UTF-16, by their names in the WHATWG Encoding Standard. */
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
] as const;

/** The text encodings that a dialect may declare. */
export const ENCODINGS = ['utf-8', 'utf-16', 'utf-16le', 'utf-16be', ...LEGACY] as const;
/**
 * One of {@link ENCODINGS}. `utf-16` requires a byte-order mark. `iso-8859-1` is read as windows-1252, which
 * has printable characters in place of the C1 controls.
 */
export type Encoding = (typeof ENCODINGS)[number];

/** An encoding other than UTF-8 and UTF-16, which has no byte-order mark. */
export type LegacyEncoding = (typeof LEGACY)[number];

/**
 * Decodes bytes and strips any byte-order mark. Returns null if the bytes are invalid or the platform lacks
 * the encoding.
 */
export function decodeStrictly(encoding: Exclude<Encoding, 'utf-16'>, bytes: Uint8Array): string | null {
  if (encoding === 'windows-1252' || encoding === 'iso-8859-1') return decodeWindows1252(bytes);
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
  let text = '';
  for (let at = 0; at < bytes.length; at += CHUNK) {
    const units = Uint16Array.from(bytes.subarray(at, at + CHUNK), (byte) => C1[byte - 0x80] ?? byte);
    text += String.fromCharCode(...units);
  }
  return text;
}
