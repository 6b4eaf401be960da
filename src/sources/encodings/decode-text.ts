/**
 * The decoding of a file's bytes into text. Decoding is strict, and errors give the position of the first
 * invalid byte (`error-position.ts`). Files in other formats are recognised and refused with advice.
 */

import { tableError } from '../table-error.js';
import { decodeStrictly, decodeWindows1252, type Encoding } from './encodings.js';
import { hasUtf8Bom, hasUtf16Bom, isUtf8, legacyFault, utf8Fault, utf16Fault } from './error-position.js';

/** The decoded text of a file. */
export interface TableText extends ChunkedText {
  /** Notices about assumptions made while decoding, without the file's name. */
  readonly notices: readonly string[];
}

/** The magic numbers of other file formats, each with a description and advice. */
const KINDS: readonly (readonly [magic: string, kind: string])[] = [
  [
    'PK\u0003\u0004',
    'a ZIP archive, as spreadsheets (.xlsx, .ods) are: name it .xlsx, or save the sheet as CSV',
  ],
  ['\u00d0\u00cf\u0011\u00e0', 'an old spreadsheet (.xls): save the sheet as CSV'],
  ['\u001f\u008b', 'compressed (gzip): unpack it first'],
  ['BZh', 'compressed (bzip2): unpack it first'],
  ['\u00fd7zXZ', 'compressed (xz): unpack it first'],
  ['(\u00b5/\u00fd', 'compressed (zstd): unpack it first'],
  ['7z\u00bc\u00af', 'an archive (7z): unpack it first'],
  ['PAR1', 'Parquet: name it .parquet, or export it as CSV'],
  ['SQLite format 3', 'a database (SQLite): export the table as CSV'],
  ['%PDF', 'a PDF'],
  ['{\\rtf', 'a document (RTF)'],
  ['{1:F01', 'a SWIFT message: name it .sta if it is an MT940'],
];

/** The patterns that start text formats other than CSV, after any byte-order mark and white space. */
const TEXTS: readonly (readonly [pattern: RegExp, kind: string])[] = [
  [/^<\?xml|^<Document[\s>]/, 'XML: convert it to CSV, or name it .xml if it is camt.053'],
  [/^<(!doctype |html|head|body|meta|style|div)/i, 'HTML, perhaps a page that says why there is no file'],
  [/^<table/i, 'HTML, as some programs call a spreadsheet: open it in one, and save the sheet as CSV'],
  [/^OFXHEADER|^<OFX>/, 'an OFX statement: convert it to CSV'],
  [/^!(Type|Account|Option):/i, 'QIF: convert it to CSV'],
  [/^01,[^,\n]*,[^,\n]*,[0-9]{6},[0-9]{4},/, 'BAI2: convert it to CSV, or name it .bai'],
  [/^101 [0-9 ]{9}[0-9 ]{10}[0-9]{6}/, 'NACHA: convert it to CSV'],
  [/^UNA.{6}|^UNB\+/, 'an EDIFACT message: convert it to CSV'],
  [/^:20:[^\n]*\r?\n:(21|25)/, 'an MT940 statement: name it .sta'],
  [/^[{[]\s*["{[]/, 'JSON: convert it to CSV, or name it .json'],
];

/**
 * Decodes a table file in its declared encoding.
 *
 * If none is declared, the file is read as UTF-8, with or without a byte-order mark. If it is invalid and has
 * no valid multi-byte character at all, it is read as windows-1252, with a notice. A file that mixes valid
 * and invalid UTF-8 is refused, because another encoding would corrupt its valid characters.
 *
 * @throws {@link TableError} `CSV_ENCODING` with the position of the first invalid byte; `CSV_NOT_A_TABLE`
 * for another format, such as a spreadsheet
 */
export function decodeTable(file: string, bytes: Uint8Array, encoding: Encoding | null): TableText {
  const start = String.fromCharCode(...bytes.subarray(0, 16));
  for (const [magic, kind] of KINDS) if (start.startsWith(magic)) return notATable(file, kind);
  const decoded = decodeText(file, bytes, encoding);
  const beginning = decoded.text.slice(0, 200).trimStart();
  for (const [pattern, kind] of TEXTS) if (pattern.test(beginning)) return notATable(file, kind);
  return decoded;
}

/** Decodes a file like {@link decodeTable}, without checking that it is a table. */
export function decodeText(file: string, bytes: Uint8Array, encoding: Encoding | null): TableText {
  return encoding === null
    ? decodeUndeclared(file, bytes)
    : { ...decodeDeclared(file, bytes, encoding), notices: [] };
}

/** Redacts a notice of {@link decodeText} by removing the sample word that it quotes from the file. */
export const redactNotice = (notice: string): string => notice.replace(/: ".*"\)/s, ')');

function notATable(file: string, kind: string): never {
  return tableError({ code: 'CSV_NOT_A_TABLE', file, kind });
}

function decodeDeclared(file: string, bytes: Uint8Array, encoding: Encoding): ChunkedText {
  switch (encoding) {
    case 'utf-8': {
      const text = decodeUtf8InChunks(bytes);
      if (text !== null) return text;
      const { offset, line } = utf8Fault(bytes);
      return notEncoded(file, bytes, offset, line, 'is not UTF-8');
    }
    case 'utf-16': {
      if (!hasUtf16Bom(bytes))
        return notEncoded(file, bytes, 0, 1, 'is not a byte-order mark: declare utf-16le or utf-16be');
      return { text: utf16(file, bytes, bytes[0] === 0xff) };
    }
    case 'utf-16le':
    case 'utf-16be':
      return { text: utf16(file, bytes, encoding === 'utf-16le') };
    default: {
      if (hasUtf16Bom(bytes) || hasUtf8Bom(bytes))
        return notEncoded(file, bytes, 0, 1, `is a byte-order mark, which ${encoding} does not use`);
      const text = decodeStrictly(encoding, bytes);
      if (text !== null) return { text };
      const { offset, line } = legacyFault(bytes, encoding);
      return notEncoded(file, bytes, offset, line, `is not ${encoding}`);
    }
  }
}

function utf16(file: string, bytes: Uint8Array, isLittle: boolean): string {
  const text = decodeStrictly(isLittle ? 'utf-16le' : 'utf-16be', bytes);
  if (text !== null) return text;
  const { offset, line } = utf16Fault(bytes, isLittle);
  return notEncoded(file, bytes, offset, line, 'is not well-formed UTF-16');
}

function decodeUndeclared(file: string, bytes: Uint8Array): TableText {
  if (hasUtf16Bom(bytes))
    return notEncoded(file, bytes, 0, 1, 'begins UTF-16: declare "encoding": "utf-16" in a dialect');
  const zero = bytes.indexOf(0);
  if (zero >= 0 && zero < 4)
    return notEncoded(
      file,
      bytes,
      zero,
      1,
      'is zero, as in UTF-16: declare "encoding": "utf-16le" or "utf-16be"',
    );
  const text = decodeUtf8InChunks(bytes);
  if (text !== null) return { ...text, notices: [] };
  if (isEbcdic(bytes)) return notATable(file, 'in EBCDIC, as mainframes write: convert it to UTF-8');
  const { offset, line, multiByteChars, invalidBytes } = utf8Fault(bytes);
  // Text in another encoding can contain a few valid UTF-8 sequences by chance.
  if (multiByteChars > 0 && invalidBytes > multiByteChars)
    return notEncoded(
      file,
      bytes,
      offset,
      line,
      'and most others outside ASCII are not UTF-8: declare the "encoding" in a dialect',
    );
  if (multiByteChars > 0)
    return notEncoded(
      file,
      bytes,
      offset,
      line,
      `is not UTF-8, while ${multiByteChars} other ${multiByteChars === 1 ? 'letter is' : 'letters are'}: fix it, or declare the "encoding" in a dialect`,
    );
  const word = decodeWindows1252(wordAt(bytes, offset));
  return {
    text: decodeWindows1252(bytes),
    notices: [
      `not UTF-8, read as windows-1252 (first at line ${line}: ${JSON.stringify(word)}); if letters are wrong, declare the "encoding"`,
    ],
  };
}

/**
 * Returns whether the bytes look like EBCDIC: mostly above ASCII, and without an ASCII space or line feed.
 */
function isEbcdic(bytes: Uint8Array): boolean {
  const start = bytes.subarray(0, 4096);
  const high = start.reduce((count, byte) => count + (byte >= 0x80 ? 1 : 0), 0);
  return 2 * high > start.length && !start.includes(0x20) && !start.includes(0x0a);
}

/** The maximum number of bytes shown on each side of a non-ASCII byte. */
const AROUND = 12;

/** Returns the word around a byte, so that a person can check whether it was decoded correctly. */
function wordAt(bytes: Uint8Array, offset: number): Uint8Array {
  const isOfWord = (byte: number | undefined): boolean =>
    byte !== undefined && (byte >= 0x80 || /[A-Za-z0-9]/.test(String.fromCharCode(byte)));
  let from = offset;
  let to = offset + 1;
  while (from > 0 && offset - from < AROUND && isOfWord(bytes[from - 1])) from--;
  while (to < bytes.length && to - offset < AROUND && isOfWord(bytes[to])) to++;
  return bytes.subarray(from, to);
}

function notEncoded(
  file: string,
  bytes: Uint8Array,
  offset: number,
  line: number | null,
  reason: string,
): never {
  return tableError({ code: 'CSV_ENCODING', file, line, offset, byte: bytes[offset] ?? null, reason });
}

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
