import { looseForm, spellerOf } from '../../data/schema/spelling.js';

const DOS_PAGES = [437, 737, 775, 850, 852, 855, 857, 858, 860, 861, 863, 865, 866] as const;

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
  ...DOS_PAGES.map((page) => `ibm${page}` as const),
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

const spellEncoding = spellerOf(ENCODINGS, {
  utf8sig: 'utf-8',
  utf8bom: 'utf-8',
  latin1: 'iso-8859-1',
  latin2: 'iso-8859-2',
  latin9: 'iso-8859-15',
  sjis: 'shift_jis',
});

/**
 * Returns the encoding that a name stands for, as in `UTF8` or `Latin-1`, or null if there is none. A code
 * page may also be named by its number, as in `cp852`, `IBM-852`, `IBM00858` or `1250`.
 */
export function encodingNamed(name: string): Encoding | null {
  const page = /^(?:cp|ibm|dos|oem|win|windows)?0*(\d{3,4})$/.exec(looseForm(name))?.[1];
  const names = page === undefined ? [spellEncoding(name)] : [`ibm${page}`, `windows-${page}`];
  return ENCODINGS.find((encoding) => names.includes(encoding)) ?? null;
}

/** Returns whether every character of an encoding is one byte, with ASCII below 128. */
export const isSingleByte = (encoding: Encoding): boolean => /^(windows|iso|ibm)/.test(encoding);
