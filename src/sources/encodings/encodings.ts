import { decodeWindows1252 } from '../dialects/windows-1252.js';

/** Encodings of one or more bytes a letter, other than UTF-8 and UTF-16, by their names in the WHATWG Encoding Standard. */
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

/** Encodings of text that a table file may be declared to have. */
export const ENCODINGS = ['utf-8', 'utf-16', 'utf-16le', 'utf-16be', ...LEGACY] as const;
/**
 * One of {@link ENCODINGS}. `utf-16` takes the order of bytes from the mark that the file must begin with; `iso-8859-1` is
 * read as windows-1252, which has letters where it has controls.
 */
export type Encoding = (typeof ENCODINGS)[number];

/** An encoding whose text has no byte-order mark. */
export type LegacyEncoding = (typeof LEGACY)[number];

/** The text, without its byte-order mark, or null when the bytes are not of that encoding, or the platform has none of it. */
export function decodeStrictly(encoding: Exclude<Encoding, 'utf-16'>, bytes: Uint8Array): string | null {
  if (encoding === 'windows-1252' || encoding === 'iso-8859-1') return decodeWindows1252(bytes);
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    return null;
  }
}

/** Whether text in this encoding may begin with these bytes, which may end within a letter. */
export function isValidPrefix(encoding: LegacyEncoding, bytes: Uint8Array): boolean {
  try {
    new TextDecoder(encoding, { fatal: true }).decode(bytes, { stream: true });
    return true;
  } catch {
    return false;
  }
}
