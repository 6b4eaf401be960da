import { decodeWindows1252 } from '../dialects/windows-1252.js';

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
