// Files that were joined as `cat` does are read whole or refused. Unused bytes and values that look like a
// file are no second file.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { zipSync } from 'fflate';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { defineDialect } from '../../../src/sources/index.js';
import { decode } from '../../../src/sources/readers/parquet/decoder.js';
import type { ColumnBatch, DecoderTask } from '../../../src/sources/sandbox/open.js';
import { SourceFile } from '../../../src/sources/source-file.js';
import { build, ROOT } from '../../cli/built.js';
import { Folder } from '../../cli/folder.js';
import { inDuckdb, rowsOf, writeTable } from '../forms.js';
import { camt } from './bank-statements/camt-writer.js';

const folder = new Folder();
afterAll(() => folder.remove());

const JOINED = 'several files joined into one';
/** The size of the pieces in which readers go through a file. */
const PIECE = 2 ** 16;

type Part = string | Uint8Array;
const cat = (...parts: Part[]): Buffer => Buffer.concat(parts.map((part) => Buffer.from(part)));
const zeros = (length: number): Buffer => Buffer.alloc(length);

async function firstColumn(name: string, ...parts: Part[]): Promise<string[]> {
  const rows = await rowsOf(folder.write(name, cat(...parts)));
  return rows.map(({ cells }) => cells[0]!);
}

describe('gzip', () => {
  const first = gzipSync('id\nA\n');
  const second = gzipSync('B\n');
  const read = (...parts: Part[]) => firstColumn('a.csv.gz', ...parts);

  it('is read whole if its parts have no padding between them', async () => {
    expect(await read(first, second)).toEqual(['A', 'B']);
    expect(await read(first, second, zeros(512))).toEqual(['A', 'B']);
  });

  it.each([
    ['one zero', zeros(1)],
    ['several pieces of zeros', zeros(3 * PIECE)],
    ['zeros and a line end', '\0\0\r\n\x1a'],
  ])('is read with %s after it', async (_, padding) => {
    expect(await read(first, padding)).toEqual(['A']);
  });

  it.each([1, 512, PIECE - first.length, 3 * PIECE])(
    'is refused with %i zeros between parts',
    async (length) => {
      await expect(read(first, zeros(length), second)).rejects.toThrow(JOINED);
    },
  );

  it.each([-1, 0, 1])('is refused if a padded part ends %i bytes from the end of a piece', async (offset) => {
    const stored = (length: number) => gzipSync(`id\n${'A\n'.repeat(PIECE)}`.slice(0, length), { level: 0 });
    const overhead = stored(PIECE - 100).length - (PIECE - 100);
    const part = stored(PIECE + offset - overhead);
    expect(part).toHaveLength(PIECE + offset);
    await expect(read(part, zeros(1), part, part)).rejects.toThrow(JOINED);
  });

  it('is refused if a plain table follows its padding', async () => {
    await expect(read(first, zeros(1), 'B\n')).rejects.toThrow(JOINED);
  });
});

describe('ZIP', () => {
  const zip = (text: Part, name = 'a.csv') => cat(zipSync({ [name]: cat(text) }, { level: 0 }));
  const first = zip('id\nA\n');
  const second = zip('id\nB\n');
  const read = (...parts: Part[]) => firstColumn('a.csv.zip', ...parts);
  const directoryOffset = (archive: Buffer) => archive.readUInt32LE(archive.length - 6);

  function withComment(archive: Buffer, length: number): Buffer {
    const commented = cat(archive, 'x'.repeat(length));
    commented.writeUInt16LE(length, archive.length - 2);
    return commented;
  }

  /** Returns an archive whose end record leaves the place of the directory to the records of ZIP64. */
  function asZip64(archive: Buffer): Buffer {
    const end = archive.length - 22;
    const record = cat('PK\x06\x06', zeros(52));
    const members = archive.readUInt16LE(end + 10);
    record.writeUInt32LE(44, 4);
    record.writeUInt32LE(members, 24);
    record.writeUInt32LE(members, 32);
    record.writeUInt32LE(end - directoryOffset(archive), 40);
    record.writeUInt32LE(directoryOffset(archive), 48);
    const locator = cat('PK\x06\x07', zeros(16));
    locator.writeUInt32LE(end, 8);
    locator.writeUInt32LE(1, 16);
    return cat(archive.subarray(0, end), record, locator, cat(archive.subarray(end)).fill(0xff, 8, 20));
  }

  /** Puts bytes before an archive of one member, and counts its offsets from their start. */
  function withPrefix(prefix: Buffer, archive: Buffer): Buffer {
    const moved = cat(archive);
    moved.writeUInt32LE(prefix.length, directoryOffset(archive) + 42);
    moved.writeUInt32LE(prefix.length + directoryOffset(archive), archive.length - 6);
    return cat(prefix, moved);
  }

  it.each<[string, Part[]]>([
    ['equally long archives', [first, second]],
    ['a longer archive and a shorter', [zip('id\nA\nC\n'), second]],
    ['a shorter archive and a longer', [first, zip('id\nB\nC\n')]],
    ['archives with padding', [first, zeros(3 * PIECE), second, zeros(512)]],
    ['archives with comments', [withComment(first, 300), withComment(second, 300)]],
    ['archives of ZIP64', [asZip64(first), asZip64(second)]],
    ['an archive and an empty one', [first, zipSync({})]],
    ['an archive and the beginning of another', [first, second.subarray(0, 40)]],
    ['an archive whose offsets count the one before it', [withPrefix(first, second)]],
  ])('is refused if it consists of %s', async (_, parts) => {
    await expect(read(...parts)).rejects.toThrow(JOINED);
  });

  it.each<[string, Part[]]>([
    ['the longest comment', [withComment(first, 0xffff)]],
    ['the records of ZIP64', [asZip64(first)]],
    ['the records of ZIP64 and the longest comment', [withComment(asZip64(first), 0xffff)]],
    ['padding after it', [first, zeros(10_240), '\n']],
    ['unused bytes before its member', [withPrefix(cat('x'.repeat(500)), first)]],
    ['unused bytes before its end record', [first.subarray(0, -22), 'x'.repeat(500), first.subarray(-22)]],
  ])('is read with %s', async (_, parts) => {
    expect(await read(...parts)).toEqual(['A']);
  });

  it('is read if it stores other archives without compression', async () => {
    const members = {
      '__MACOSX/old.zip': cat(first, second),
      'a.csv': cat('id\nC\n'),
      '__MACOSX/b.zip': first,
    };
    const archive = cat(zipSync(members, { level: 0 }));
    expect(await read(archive)).toEqual(['C']);
    expect(await read(asZip64(archive))).toEqual(['C']);
  });

  it.each([0, 4, 21, first.length - 1])(
    'is not called joined if it is cut after %i bytes',
    async (length) => {
      await expect(read(first.subarray(0, length))).rejects.toThrow(/truncated.*complete ZIP archive/);
    },
  );

  it('is refused if it joins archives of statements', async () => {
    const days = [0, 1].map((day) => zip(camt(day, 0, []), 'a.xml'));
    await expect(firstColumn('a.zip', ...days)).rejects.toThrow(JOINED);
  });

  it('is refused if it joins workbooks', async () => {
    const workbook = async (id: string) =>
      readFileSync(await writeTable(folder.at('a.xlsx'), { types: { id: 'text' }, rows: [[id]] }));
    const [a, b] = [await workbook('A'), await workbook('B')];
    await expect(firstColumn('a.xlsx', a, b)).rejects.toThrow(JOINED);
  });
});

describe('Parquet', () => {
  async function parquet(query: string, options = ''): Promise<Buffer> {
    const path = folder.at('part.parquet');
    await inDuckdb(':memory:', (db) =>
      db.run(`COPY (${query}) TO '${path}' (COMPRESSION uncompressed${options})`),
    );
    return readFileSync(path);
  }
  const numbers = (from: number, count: number) =>
    parquet(`SELECT ${from} + range AS id FROM range(${count})`);

  /** Counts the rows that the decoder delivers. It runs in this process, because a child would take longer. */
  async function count(...parts: Part[]): Promise<number> {
    const file = new SourceFile(folder.write('a.parquet', cat(...parts)));
    try {
      const decoder = await decode(file, {} as DecoderTask);
      let rows = 0;
      for await (const batch of decoder.batches(new Set([0]))) rows += (batch as ColumnBatch).count;
      return rows;
    } finally {
      file.close();
    }
  }

  /** Puts unused bytes before the footer of a file. */
  function withGap(file: Buffer, gap: Part): Buffer {
    const footer = file.length - 8 - file.readUInt32LE(file.length - 8);
    return cat(file.subarray(0, footer), gap, file.subarray(footer));
  }

  let first: Buffer;
  beforeAll(async () => {
    first = await numbers(100, 20);
  });

  it.each([20, 0, 3, 10_000])('is refused if a file of %i rows follows one of 20', async (rows) => {
    await expect(count(first, await numbers(200, rows))).rejects.toThrow(JOINED);
  });

  it.each([1, PIECE - 500, 3 * PIECE])('is refused with %i zeros between two files', async (length) => {
    await expect(count(first, zeros(length), first)).rejects.toThrow(JOINED);
  });

  it('is refused with a file of another kind between two files', async () => {
    await expect(count(first, '{"rows":20}\n', await numbers(200, 20))).rejects.toThrow(JOINED);
  });

  it('is refused if the footer of a large first file has the mark as a value', async () => {
    // The bytes before that value read as a length between 64 and 68 MiB.
    const part = await parquet("SELECT 'PAR1' AS branch");
    await expect(count(withGap(part, zeros(68 * 2 ** 20)), part)).rejects.toThrow(JOINED);
  });

  it.each([-2, 0, 2])(
    'is refused if the first file ends %i bytes from the end of a piece',
    async (offset) => {
      // The search begins at byte 8.
      const part = withGap(first, zeros(8 + PIECE + offset - first.length));
      await expect(count(part, first)).rejects.toThrow(JOINED);
    },
  );

  it.each(['pandas-default', 'spark-times', 'clickhouse-fixed', 'nanoparquet-integer64', 'parquetjs-rle'])(
    'is refused if %s is joined to itself',
    async (name) => {
      const part = readFileSync(new URL(`../written/programs/${name}.parquet`, import.meta.url));
      await expect(count(part, part)).rejects.toThrow(JOINED);
    },
  );

  it('is read with unused bytes, even if they have the mark of a file', async () => {
    expect(await count(withGap(first, zeros(3 * PIECE)))).toBe(20);
    expect(await count(withGap(first, cat('\x02\0\0\0PAR1PAR1'.repeat(50), zeros(3 * PIECE))))).toBe(20);
  });

  it('is read if its values are joined Parquet files, beside large Bloom filters', async () => {
    const value = `from_hex('${cat(first, first).toString('hex')}')`;
    const query = `SELECT range % 2 AS id, ${value} AS attachment, range % 1000 AS code FROM range(10000)`;
    const file = await parquet(query, ', DICTIONARY_SIZE_LIMIT 5000');
    expect(file.indexOf(cat(first, first))).toBeGreaterThan(0);
    expect(await count(file)).toBe(10_000);
  });

  it('reads a bounded number of bytes if many marks claim long footers', async () => {
    const mark = cat(zeros(4), 'PAR1PAR1');
    mark.writeUInt32LE(PIECE);
    const marks = Array.from({ length: 1000 }, () => mark);
    const file = withGap(first, cat(zeros(PIECE), ...marks, zeros(PIECE)));
    const read = vi.spyOn(SourceFile.prototype, 'read');
    expect(await count(file)).toBe(20);
    const bytes = read.mock.calls.reduce((sum, [from, to]) => sum + to - from, 0);
    read.mockRestore();
    expect(bytes).toBeLessThan(4 * file.length);
  });
});

describe('DuckDB', () => {
  const read = (...parts: Part[]) => firstColumn('a.duckdb', ...parts);

  let first: Buffer;
  beforeAll(async () => {
    await inDuckdb(folder.at('first.duckdb'), (db) => db.run("CREATE TABLE t AS SELECT 'A' AS id"));
    first = readFileSync(folder.at('first.duckdb'));
  });

  it('is refused if another database follows it and any padding', async () => {
    await expect(read(first, '\n', first)).rejects.toThrow(JOINED);
  });

  it('is read with unused blocks, even if a value in them looks like a header', async () => {
    expect(await read(first, zeros(100), 'DUCKS', zeros(2 ** 18))).toEqual(['A']);
  });
});

describe('MT940', () => {
  const mt940 = (account: number) =>
    `:20:X\n:25:${account}\n:28C:1\n:60F:C260608EUR5,\n:61:2606090609C25,NTRFA\n:62F:C260609EUR30,\n`;
  const bai2 = '01,A,B,260105,0700,1,,,2/\n02,B,A,1,260104,,USD,2/\n03,7/\n49,0,2/\n98,0,1,4/\n99,0,1,6/\n';
  const xml = camt(0, 0, []);
  const utf16 = (text: string) => Buffer.from(text, 'utf16le');

  async function countEntries(parts: Part[], encoding: string | null = null): Promise<number> {
    const dialect = defineDialect({ encoding });
    return (await rowsOf(folder.write('a.sta', cat(...parts)), { dialect })).length;
  }

  it.each<[string, Part[], string?]>([
    ['camt', [mt940(1), '-\n', xml]],
    ['camt with a prefix', [mt940(1), xml.replace(/<(\/?)(?=[A-Z])/g, '<$1c:')]],
    ['camt on the line of its last remark', [mt940(1), ':86:End', xml.replaceAll('\n', '')]],
    [
      'camt on the line of the next FIN blocks',
      [mt940(1), '-}', xml.replaceAll('\n', ''), '{4:\n', mt940(2)],
    ],
    ['camt in UTF-16', [mt940(1), utf16(xml)]],
    ['BAI2', [mt940(1), '-\n', bai2]],
    ['BAI2 on its last line', [mt940(1), '-}', bai2.replaceAll('\n', '')]],
    ['BAI2 whose group header ends at its date', [mt940(1), bai2.replace(',,USD,2/', '/')]],
    ['MT940 in UTF-16', [mt940(1), utf16(mt940(2))]],
    ['MT940 in UTF-8, if it is in UTF-16', [utf16(`\ufeff${mt940(1)}`), mt940(2)], 'utf-16'],
    ['MT940 in UTF-8, if it is in UTF-16BE', [utf16(`\ufeff${mt940(1)}`).swap16(), mt940(2)], 'utf-16'],
    [
      'a ZIP archive',
      [mt940(1), zipSync({ 'a.sta': cat(mt940(2)) }, { mtime: '2026-06-09' })],
      'windows-1252',
    ],
    ['gzip', [mt940(1), gzipSync(mt940(2))], 'windows-1252'],
  ])('is refused before %s', async (_, parts, encoding) => {
    await expect(countEntries(parts, encoding)).rejects.toThrow('seem to be joined');
  });

  it('is refused after another format', async () => {
    await expect(countEntries([xml, '\n', mt940(1)])).rejects.toThrow('seem to be joined');
  });

  it.each([
    ['FIN blocks', '{1:F01TEST}{2:I940TEST}{4:\n', '-}{5:{CHK:123456789ABC}}\n'],
    ['lines of the bank', 'TESTNL2A\n940\nTESTNL2A\n', '-XXX\n'],
    ['an XML envelope', '<Envelope><Body>\n', '-\n</Body></Envelope>\n'],
    ['control records', '01,BANK,OWNER,260609,1800,\n', '-\n02,END,1\n'],
    ['Chinese text', '本期月结单\n', '-\n'],
    ['padding', '\x01', '-\x03\0\0\0\n'],
  ])('is read whole with %s around each statement', async (_, head, tail) => {
    expect(await countEntries([head, mt940(1), tail, head, mt940(2), tail])).toBe(2);
  });

  it('is read in a small heap with a long line after it', () => {
    build();
    const path = folder.write('a.sta', `${mt940(1)}-\n${'x'.repeat(2 ** 22)}`);
    const program = `
      import { openSource } from 'concordat/sources';
      console.log((await openSource(${JSON.stringify(path)})).statements.format);`;
    const args = ['--max-old-space-size=96', '--input-type=module', '--eval', program];
    expect(execFileSync(process.execPath, args, { cwd: ROOT, encoding: 'utf8' })).toBe('mt940\n');
  });

  it('is read if the text of an entry quotes another format', async () => {
    const text = mt940(1).replace(':62F:', ':86:<BkToCstmrStmt>\n02,B,A,1,260104,,USD,2/\n$&');
    expect(await countEntries([text])).toBe(1);
  });
});
