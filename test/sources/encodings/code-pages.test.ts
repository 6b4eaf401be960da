import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import iconv from 'iconv-lite';
import { afterAll, describe, expect, it } from 'vitest';
import { defineDialect } from '../../../src/sources/dialects/define-dialect.js';
import { decodeTable } from '../../../src/sources/encodings/decode-text.js';
import { encodingNamed, isSingleByte } from '../../../src/sources/encodings/encodings.js';
import { openSource } from '../../../src/sources/open.js';

const folder = mkdtempSync(join(tmpdir(), 'code-pages-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Writes a text in an encoding, and returns the cells of the last row that is read from the file. */
async function lastRow(name: string, text: string, encoding: string): Promise<readonly string[]> {
  const file = join(folder, name);
  writeFileSync(file, iconv.encode(text, encoding));
  const source = await openSource(file, { dialect: defineDialect({ encoding }) });
  let last: readonly string[] = [];
  for await (const batch of source.batches(new Set(source.header.cells.keys())))
    for (const { cells } of batch) last = cells;
  await source.close();
  return last;
}

describe('DOS code pages', () => {
  it('give the line of a byte that has no character', () => {
    expect(() => decodeTable('b.csv', Uint8Array.of(0x61, 0x0a, 0x98, 0xd5, 0x62), 'ibm857')).toThrow(
      expect.objectContaining({ detail: expect.objectContaining({ line: 2 }) }),
    );
  });

  it.each([
    ['cp852', 'ibm852'],
    ['IBM-850', 'ibm850'],
    ['IBM00858', 'ibm858'],
    ['437', 'ibm437'],
    ['CP1250', 'windows-1250'],
  ])('may be declared as %s', (encoding, name) => {
    expect(defineDialect({ encoding }).encoding).toBe(name);
  });

  it.each(['cp037', 'cp8520', 'constructor', 'hex', 'base64', '', 852])('do not include %s', (encoding) => {
    expect(() => defineDialect({ encoding })).toThrow(/"encoding" is not the name of an encoding/);
  });

  it.each([
    ['cp852', 'Příliš žluťoučký'],
    ['cp857', 'İş Bankası'],
    ['cp866', 'Оплата счёта'],
  ])('%s is read beyond the first chunk of a CSV file', async (encoding, name) => {
    const text = `id,name\n${`1,${'x'.repeat(100)}\n`.repeat(700)}2,${name}\n`;
    expect(await lastRow('bank.csv', text, encoding)).toEqual(['2', name]);
  });

  it('are read in an MT940 statement', async () => {
    const lines = [
      ':20:1',
      ':25:PL61109010140000071219812874',
      ':28C:1',
      ':60F:C240102PLN10,00',
      ':61:2401020102D1,00NTRFNONREF',
      ':86:Zażółć gęślą jaźń',
      ':62F:C240102PLN9,00',
    ];
    expect(await lastRow('bank.sta', lines.join('\r\n'), 'ibm852')).toContain('Zażółć gęślą jaźń');
  });
});

describe('the other encodings of iconv-lite', () => {
  it.each([
    ['windows-1255', 'f9ece5ed', 'שלום'],
    ['cp1256', 'c8e4df', 'بنك'],
    ['TIS-620', 'e4b7c2', 'ไทย'],
    ['macintosh', '5a9f72696368', 'Zürich'],
    ['GBK', 'b2e8b9dd', '茶馆'],
    ['cp932', '87408be28d73', '①銀行'],
  ])('include %s', (name, hex, text) => {
    const { encoding } = defineDialect({ encoding: name });
    expect(decodeTable('b.csv', Buffer.from(hex, 'hex'), encoding).text).toBe(text);
  });

  it('keep their name when a dialect is read again', () => {
    const names = iconv.getEncodings().flatMap((name) => encodingNamed(name) ?? []);
    expect(iconv.getEncodings().length - names.length).toBeLessThan(5);
    expect(names.filter((name) => encodingNamed(name) !== name)).toEqual([]);
  });

  it.each([
    ['65001', 'utf-8'],
    ['UCS-2', 'utf-16le'],
    ['cp1201', 'utf-16be'],
    ['UTF16', 'utf-16'],
  ])('give %s the rules of %s', (encoding, name) => {
    expect(defineDialect({ encoding }).encoding).toBe(name);
  });

  // U+4E0A has the byte of a line feed in UTF-16 and UTF-32.
  it.each(['ucs-2', 'utf-32', 'utf-32le', 'utf-32be', 'utf-7', 'iso-2022-jp', 'gbk', 'cp932'])(
    'read a long file in %s',
    async (encoding) => {
      const text = `id,name\n${`1,${'上'.repeat(100)}\n`.repeat(700)}2,上下\n`;
      expect(await lastRow('bank.csv', text, encoding)).toEqual(['2', '上下']);
    },
  );

  it('have one byte for each character only if they write no character with more', () => {
    for (const name of new Set(iconv.getEncodings().flatMap((each) => encodingNamed(each) ?? []))) {
      const hasLongCharacter = [...'aé中한'].some(
        (letter) => name !== 'binary' && iconv.encode(letter, name).length > 1,
      );
      expect(isSingleByte(name), name).toBe(!hasLongCharacter);
    }
  });
});
