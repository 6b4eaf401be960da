import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import iconv from 'iconv-lite';
import { afterAll, describe, expect, it } from 'vitest';
import { defineDialect } from '../../../src/sources/dialects/dialect.js';
import { decodeTable } from '../../../src/sources/encodings/decode-text.js';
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

  it.each(['cp037', 'cp8520', 'constructor', 852])('do not include %s', (encoding) => {
    expect(() => defineDialect({ encoding })).toThrow(/"encoding" is none of .*"ibm852"/);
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
