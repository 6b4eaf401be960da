import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { defineSchema } from '../../../src/index.js';
import { defineDialect, openSource, readSource } from '../../../src/sources/index.js';

const folder = mkdtempSync(join(tmpdir(), 'fixed-width-'));
afterAll(() => rmSync(folder, { recursive: true }));
const schema = defineSchema({
  name: 'entries',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: {
    id: { type: 'string' },
    amount: { type: 'decimal', scale: 2 },
    name: { type: 'string', optional: true },
    day: { type: 'date', optional: true, formats: ['yyyy/M/d'] },
  },
});

async function load(content: string | Buffer, fixedWidth: object) {
  const file = join(folder, 'a.dat');
  writeFileSync(file, content);
  const dialect = defineDialect({
    fixedWidth,
    impliedDecimals: { amount: 2 },
    constants: { name: '', day: '' },
  });
  return readSource(schema, await openSource(file, { dialect }));
}

async function read(content: string | Buffer, fixedWidth: object): Promise<string[]> {
  const rows = (await load(content, fixedWidth)).dataset.toObjects();
  return rows.map(({ id, amount, name }) => `${id} ${amount} ${name}`).sort();
}

describe('a line that ends early', () => {
  const layout = { positions: { id: [1, 4], amount: [5, 11], name: [12, 21] }, signed: ['amount'] };

  test('has a shorter last text, as GnuCOBOL writes LINE SEQUENTIAL', async () => {
    expect(
      await read('K001001234uEAST\nK0020012345NORTH WEST\nK003001234p\nK00400000014711\n', layout),
    ).toEqual(['K001 -123.45 EAST', 'K002 123.45 NORTH WEST', 'K003 -123.40 null', 'K004 0.01 4711']);
  });

  test('may end in a text of several bytes a letter', async () => {
    expect(await read('K0010000100Zoë\n', layout)).toEqual(['K001 1.00 Zoë']);
  });

  test.each([
    ['before', 'Al    0000100X\nZoë   0000123ABCDEF\n'],
    ['after', 'Zoë   0000123ABCDEF\nAl    0000100X\n'],
  ])(
    'causes a full non-ASCII line to be refused as possibly shifted, if it comes %s that line',
    async (_, text) => {
      const positions = { id: [1, 6], amount: [7, 13], name: [14, 20] };
      await expect(read(text, { positions })).rejects.toThrow('its columns may be shifted');
    },
  );

  test.each([
    ['a number', 'K00100123\n', layout],
    ['a date', 'K100012026/1/2\n', { positions: { id: [1, 2], amount: [3, 6], day: [7, 16] } }],
    ['a file without its last line end', 'K0010012345NOR', layout],
  ])('is refused within %s', async (_, text, fixedWidth) => {
    await expect(read(text, fixedWidth)).rejects.toThrow(/is cut short/);
  });
});

describe('numbers that are not text', () => {
  // GnuCOBOL 3.1.2 wrote these records: X(2), S9(5)V99 COMP-3, 9(4) COMP-3, S9(7)V99 COMP and S9(16)V99 COMP.
  const records = Buffer.from(
    '4b310012345d01234fffffcfc7f21f494c589c0001' + '4b320002625c00010f00000a41000000000000000a',
    'hex',
  );

  test.each([
    ['packed', [3, 6], '-123.45', '26.25'],
    ['packed', [7, 9], '12.34', '0.10'],
    ['binary', [10, 13], '-123.45', '26.25'],
    ['binary', [14, 21], '-9999999999999999.99', '0.10'],
  ])('are read if %s at %j', async (kind, amount, first, second) => {
    const layout = { positions: { id: [1, 2], amount }, recordLength: 21, [kind]: ['amount'] };
    expect(await read(records, layout)).toEqual([`K1 ${first} null`, `K2 ${second} null`]);
  });

  const positions = { id: [1, 4], amount: [5, 8], name: [9, 9] };
  const ebcdic = { positions, packed: ['amount'], recordLength: 9, ebcdic: '037' };

  test('are read among EBCDIC', async () => {
    expect(await read(Buffer.from('d2f0f0f10012345dc2', 'hex'), ebcdic)).toEqual(['K001 -123.45 B']);
  });

  test.each(['40404040', '00123456', '001a345c'])('are refused if %s is declared as packed', async (hex) => {
    await expect(read(Buffer.from(`d2f0f0f1${hex}c2`, 'hex'), ebcdic)).rejects.toThrow(
      '"amount" is not packed',
    );
  });
});

describe('text in no column', () => {
  const positions = { id: [2, 3], amount: [6, 8] };
  const gapNotices = async (content: string | Buffer, layout: object) =>
    (await load(content, { positions, ...layout })).notices.filter((notice) =>
      notice.includes('in no column'),
    );

  test.each([
    ['a sign between columns', ' A1  500\n A2 -700\n', {}, /records have text at \[4, 5\],.*line 2/],
    [
      'marks before and after them',
      'XA1  500  A2  700C',
      { recordLength: 9 },
      /at \[1, 1\], \[9, 9\],.*line 1/,
    ],
    [
      'a letter of EBCDIC',
      Buffer.from('40c1f140c3f5f0f0', 'hex'),
      { ebcdic: '037', recordLength: 8 },
      /\[4, 5\]/,
    ],
    [
      'the currency of a header',
      'HEUR\nDA1  500\n',
      {
        positions: { ...positions, type: [1, 1] },
        types: { column: 'type', read: ['D'], skip: [] },
        header: { type: 'H', columns: [] },
      },
      /headers have text at \[2, 8\]/,
    ],
  ])('gets a notice: %s', async (_, content, layout, notice) => {
    expect(await gapNotices(content, layout)).toEqual([expect.stringMatching(notice)]);
  });

  test.each([
    ['spaces and zero bytes', ' A1 \u0000500  \n', {}],
    ['line ends within the record length', ' A1  500\r\n A2  700\r\n', { recordLength: 10 }],
    ['spaces of EBCDIC', Buffer.from('40c1f14040f5f0f0', 'hex'), { ebcdic: '037', recordLength: 8 }],
    ['a column that overlaps others', 'XA1-X500\n', { positions: { ...positions, all: [1, 8] } }],
  ])('is not found in %s', async (_, content, layout) => {
    expect(await gapNotices(content, layout)).toEqual([]);
  });
});

describe('headers and trailers', () => {
  const details = { type: [1, 1], id: [2, 3], amount: [4, 9] };
  const types = { column: 'type', read: ['D'], skip: ['X'] };
  const trailer = { type: 'T', count: 'count', total: 'total', of: 'amount' };
  const layout = {
    positions: { ...details, name: [2, 6], count: [2, 3], total: [4, 9] },
    signed: ['amount', 'total'],
    types,
    header: { type: 'H', columns: ['name'] },
    trailer,
  };
  const LINES = ['HEAST', 'DA1000500', 'X', 'DA200070}', 'T0200020}', 'HWEST', 'DB1000100', 'T01000100'];
  const text = (lines: string[]): string => `${lines.join('\n')}\n`;

  test('give their columns to the details, and are checked without a notice', async () => {
    expect(await read(text(LINES), layout)).toEqual(['A1 5.00 EAST', 'A2 -7.00 EAST', 'B1 1.00 WEST']);
    expect((await load(text(LINES), layout)).notices.join()).not.toMatch(/count|total|in no column/);
  });

  test.each([
    ['lost a record', LINES.toSpliced(1, 1), /record 4: the trailer's count is not the 1 found/],
    ['has a changed amount', LINES.with(1, 'DA1000501'), /record 5: the trailer's total/],
    ['lost its end', LINES.slice(0, -1), /ends without its trailer/],
    ['ends after a header', LINES.slice(0, -2), /ends without its trailer/],
    ['is empty', [], /ends without its trailer/],
    ['lost a header', LINES.toSpliced(5, 1), /record 6: it follows no header/],
  ])('refuse a file that %s', async (_, lines, message) => {
    await expect(read(text(lines), layout)).rejects.toThrow(message);
  });

  test('refuse a header whose columns may be shifted', async () => {
    const positions = { type: [1, 1], id: [2, 3], amount: [8, 14], name: [15, 20] };
    const header = { type: 'H', columns: ['amount', 'name'] };
    await expect(read('HZoë   0000123\nDA1\n', { positions, types, header })).rejects.toThrow(
      /record 1: .* may be shifted/,
    );
  });

  test('do not make a detail look shifted or cut short', async () => {
    const wide = { positions: { ...details, name: [10, 30], count: [15, 16] }, types };
    const counting = { ...wide, trailer: { type: 'T', count: 'count' } };
    expect(await read('DA1000500Zoë Smith\nT             01\n', counting)).toEqual(['A1 5.00 Zoë Smith']);
    const headed = { positions: { ...details, name: [2, 9] }, types, header: layout.header };
    expect(await read('HEAST\nDA1000500', headed)).toEqual(['A1 5.00 EAST']);
  });

  test('may count themselves', async () => {
    const all = { ...layout, trailer: { ...trailer, counted: ['H', 'D', 'T'] } };
    expect(await read('HEAST\nDA1000500\nT03000500\n', all)).toEqual(['A1 5.00 EAST']);
  });

  test('cause a notice if they are only skipped', async () => {
    const { notices } = await load('DA1000500\n', { positions: details, types });
    expect(notices.join()).toContain('no count or total is checked');
  });

  test.each([
    [{ trailer: { type: 'T', total: 'total' } }, /both "total" and "of"/],
    [{ trailer: { type: 'D' } }, /do not "read" the type "D"/],
    [{ header: { type: 'H', columns: ['x'] } }, /names "x"/],
    [{ packed: ['amount'] }, /needs "recordLength"/],
    [{ positions: { constructor: 1 } }, /first and last byte/],
    [{ footer: 1 }, /invalid at "footer"/],
  ])('are not declared by %j', (more, message) => {
    expect(() => defineDialect({ fixedWidth: { ...layout, ...more } })).toThrow(message);
  });
});
