import fc from 'fast-check';
import { getEncodings } from 'iconv-lite';
import { describe, expect, it } from 'vitest';
import { concatBytes, utf8 } from '../../../src/crypto/encoding/bytes.js';
import { ConcordatError } from '../../../src/errors/error.js';
import { decodeTable } from '../../../src/sources/encodings/decode-text.js';
import { type Encoding, encodingNamed } from '../../../src/sources/encodings/encodings.js';

const text = (bytes: Uint8Array, encoding: Encoding | null = null) =>
  decodeTable('b.csv', bytes, encoding).text;
const refused = (detail: object) =>
  expect.objectContaining({ detail: expect.objectContaining({ file: 'b.csv', ...detail }) });
const utf16 = (value: string, isLittle: boolean): Uint8Array =>
  Uint8Array.from(
    [...value].flatMap((_, i) => {
      const unit = value.charCodeAt(i);
      return isLittle ? [unit & 255, unit >> 8] : [unit >> 8, unit & 255];
    }),
  );

describe('the text of a file without a declared encoding', () => {
  it('is UTF-8 with or without a mark', () => {
    expect(text(utf8('a,é'))).toBe('a,é');
    expect(text(utf8('\ufeffa,é'))).toBe('a,é');
  });

  it('is refused with the line of an invalid byte if the rest is UTF-8', () => {
    const bytes = concatBytes(
      utf8('id,name\r\n1,Müller\r\n2,Zoë\r\n3,caf'),
      Uint8Array.of(0xe9),
      utf8('\r\n4,x'),
    );
    expect(() => text(bytes)).toThrow(refused({ code: 'CSV_ENCODING', line: 4 }));
    expect(() => text(bytes)).toThrow(/^b\.csv:4: the text is not UTF-8 here, but has UTF-8 in line 2/);
  });

  it('is refused where most bytes outside ASCII are of another encoding, even if some pass for letters', () => {
    const bytes = Uint8Array.of(0xc3, 0xa9, 0x0a, 0x8b, 0xe0, 0x8a, 0x7a);
    expect(() => text(bytes)).toThrow(/^b\.csv:2: the text is not UTF-8/);
  });

  it('is refused if it is in a code page, even after a true replacement character', () => {
    const lodz = Uint8Array.of(0xa3, 0xf3, 0x64, 0x9f);
    expect(() => text(concatBytes(utf8('id\r'), lodz))).toThrow(refused({ code: 'CSV_ENCODING', line: 2 }));
    expect(() => text(concatBytes(utf8('\ufffd\n\n'), lodz))).toThrow(refused({ line: 3 }));
  });

  it.each([
    ['overlong', [0xc0, 0xaf]],
    ['a surrogate', [0xed, 0xa0, 0x80]],
    ['beyond the last plane', [0xf4, 0x90, 0x80, 0x80]],
    ['cut off', [0xe2, 0x82]],
    ['a continuation alone', [0x80]],
  ])('names the place of bytes that are %s', (_, bad) => {
    const bytes = concatBytes(utf8('é\n\n'), Uint8Array.from(bad));
    expect(() => text(bytes)).toThrow(refused({ code: 'CSV_ENCODING', line: 3 }));
  });

  it('names a byte that lies far into a file of letters of every length', () => {
    const good = utf8('aé☃😀\n'.repeat(20_000));
    expect(() => text(concatBytes(good, Uint8Array.of(0xf0, 0x9f), good))).toThrow(
      refused({ code: 'CSV_ENCODING', line: 20_001 }),
    );
  });

  it('is refused as joined if a part in UTF-16 follows', () => {
    const bytes = concatBytes(utf8('id\n1\n'), utf16('\ufeffid\n2\n', true));
    expect(() => text(bytes)).toThrow(/^b\.csv:3: .*files seem to be joined/);
  });

  it('is UTF-16 only with a mark', () => {
    for (const isLittle of [true, false]) {
      expect(text(utf16('\ufeffid,é', isLittle))).toBe('id,é');
      expect(() => text(utf16('id,name', isLittle))).toThrow(/name "utf-16le" or "utf-16be"/);
    }
  });
});

describe('the text of a file with a declared encoding', () => {
  it.each<[Encoding, Uint8Array]>([
    ['utf-8', utf8('\ufeffé,€')],
    ['utf-16', utf16('\ufeffé,€', true)],
    ['utf-16', utf16('\ufeffé,€', false)],
    ['utf-16le', utf16('é,€', true)],
    ['utf-16be', utf16('é,€', false)],
    ['windows-1252', Uint8Array.of(0xe9, 0x2c, 0x80)],
    ['iso-8859-1', Uint8Array.of(0xe9, 0x2c, 0x80)],
    ['iso-8859-15', Uint8Array.of(0xe9, 0x2c, 0xa4)],
    ['windows-1250', Uint8Array.of(0xe9, 0x2c, 0x80)],
    // The mark decides.
    ['windows-1252', utf8('\ufeffé,€')],
    ['windows-1252', utf16('\ufeffé,€', true)],
    ['utf-16le', utf16('\ufeffé,€', false)],
  ])('is read in %s', (encoding, bytes) => expect(text(bytes, encoding)).toBe('é,€'));

  it.each<[Encoding, number[], string]>([
    ['iso-8859-2', [0xa3, 0xf3, 0x64, 0xbc], 'Łódź'],
    ['windows-1250', [0xa3, 0xf3, 0x64, 0x9f], 'Łódź'],
    ['windows-1251', [0xcc, 0xe8, 0xf0], 'Мир'],
    ['windows-1253', [0xc1, 0xe8], 'Αθ'],
    ['windows-1254', [0xdd, 0xfe], 'İş'],
    ['windows-1257', [0xd0, 0xfe], 'Šž'],
    ['shift_jis', [0x8b, 0xe0, 0x8a, 0x7a], '金額'],
    ['euc-jp', [0xb6, 0xe2, 0xb3, 0xdb], '金額'],
    ['euc-kr', [0xb1, 0xdd, 0xbe, 0xd7], '금액'],
    ['big5', [0xaa, 0xf7, 0xc3, 0x42], '金額'],
    ['gb18030', [0xbd, 0xf0, 0xb6, 0xee], '金额'],
    ['ibm852', [0x9d, 0xa2, 0x64, 0xab], 'Łódź'],
    ['windows-1252', [0x80, 0x81, 0x9f], '€\x81Ÿ'],
    // The decoder of Node.js misreads these.
    ['big5', [0x96, 0xf5, 0x90, 0x68], '埗邨'],
    ['euc-kr', [0x8c, 0x63], '똠'],
    ['shift_jis', [0x93, 0x8c, 0x1a], '東\x1a'],
  ])('of one or two bytes a letter, is read in %s', (encoding, bytes, letters) =>
    expect(text(Uint8Array.from(bytes), encoding)).toBe(letters),
  );

  it('is refused with the line of the first invalid byte, also after multi-byte characters', () => {
    const japanese = [0x8b, 0xe0, 0x0a, 0x8a, 0x7a, 0x41];
    for (const bad of [[0x8b, 0x20], [0x8b], [0xfd]])
      expect(() => text(Uint8Array.from([...japanese, ...bad, 0x0a, 0x42]), 'shift_jis')).toThrow(
        refused({ code: 'CSV_ENCODING', line: 2 }),
      );
    const units = [0x41, 0x0a, 0xd83d, 0xde00, 0xd83d, 0x42].flatMap((unit) => [unit & 255, unit >> 8]);
    expect(() => text(Uint8Array.from(units), 'utf-16le')).toThrow(
      refused({ code: 'CSV_ENCODING', line: null }),
    );
  });

  it.each<[string, Encoding, Uint8Array]>([
    ['invalid UTF-8', 'utf-8', Uint8Array.of(0x61, 0xe9)],
    ['UTF-16 without a mark', 'utf-16', utf16('a', true)],
    ['UTF-16 of odd length', 'utf-16le', Uint8Array.of(0x61, 0, 0x62)],
    ['half a surrogate pair', 'utf-16be', Uint8Array.of(0xd8, 0x3d)],
  ])('is refused if it is %s', (_, encoding, bytes) =>
    expect(() => text(bytes, encoding)).toThrow(refused({ code: 'CSV_ENCODING' })),
  );
});

describe('a file of another kind', () => {
  it.each<[string, string]>([
    ['PK\u0003\u0004\u0014', 'ZIP'],
    ['\u00d0\u00cf\u0011\u00e0\u00a1', 'spreadsheet'],
    ['\u001f\u008b\b', 'gzip'],
    ['BZh91AY', 'bzip2'],
    ['\u00fd7zXZ\0', 'xz'],
    ['(\u00b5/\u00fd$', 'zstd'],
    ['7z\u00bc\u00af\u0027', '7z'],
    ['PAR1\u0015', 'Parquet'],
    ['SQLite format 3\0', 'SQLite'],
    ['12345678DUCK@\0', 'DuckDB'],
    ['PGCOPY\n\u00ff\r\n\0', 'PostgreSQL'],
    ['%PDF-1.7', 'PDF'],
    ['{\\rtf1', 'RTF'],
    ['{1:F01BANKDEFFAXXX', 'SWIFT'],
    ['<?xml version="1.0"?>', 'XML'],
    ['  <Document xmlns="x">', 'XML'],
    ['<!DOCTYPE html>', 'HTML'],
    [':20:STATEMENT\r\n:25:1', 'MT940'],
    ['<table><tr><td>', 'HTML, as some programs'],
    ['OFXHEADER:100\r\n', 'OFX'],
    ['!Type:Bank\nD12/31/2024', 'QIF'],
    ['01,122099999,123456789,040621,0200,1,65,,2/', 'BAI2'],
    ['101 091000019 1234567892412310830A094101FEDERAL', 'NACHA'],
    ["UNA:+.? 'UNB+UNOA:3", 'EDIFACT'],
    ['[{"id":1}]', 'JSON'],
    ['{"rows":[]}', 'JSON'],
  ])('is refused with the name of its format: %j', (start, kind) => {
    const bytes = Uint8Array.from(start, (c) => c.charCodeAt(0));
    for (const encoding of [null, 'windows-1252', 'utf-8'] as const)
      expect(() => text(bytes, encoding)).toThrow(
        encoding === 'utf-8' && /[\u0080-\u00ff]/.test(start)
          ? refused({ code: 'CSV_NOT_A_TABLE' })
          : refused({ code: 'CSV_NOT_A_TABLE', kind: expect.stringContaining(kind) }),
      );
  });

  it('is refused if it is in EBCDIC', () => {
    // "reference,amount" and a line end in code page 500.
    const hex = '998586859985958385' + '6b' + '8194968495a3' + '25';
    const bytes = Uint8Array.from(hex.match(/../g)!, (byte) => Number.parseInt(byte, 16));
    expect(() => text(bytes)).toThrow(refused({ code: 'CSV_ENCODING' }));
  });

  it('is not confused with a table that begins with similar characters', () => {
    for (const table of ['[id],name\n', 'PK,name\n1,2', '{id},x', 'BZ,h\n', '%,x\n'])
      expect(text(utf8(table))).toBe(table);
  });
});

it('never throws anything but a typed error, whatever the bytes and what is declared', () => {
  const encodings = new Set(getEncodings().map(encodingNamed));
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 40 }), fc.constantFrom(null, ...encodings), (bytes, encoding) => {
      try {
        expect(typeof text(bytes, encoding)).toBe('string');
      } catch (error) {
        expect(error).toBeInstanceOf(ConcordatError);
      }
    }),
  );
});
