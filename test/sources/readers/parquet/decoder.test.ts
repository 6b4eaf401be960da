import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { decode } from '../../../../src/sources/readers/parquet/decoder.js';
import { formatterOf } from '../../../../src/sources/readers/parquet/types.js';
import type { ColumnBatch, DecoderTask } from '../../../../src/sources/sandbox/open.js';
import { SourceFile } from '../../../../src/sources/source-file.js';

/** Returns the first column of a file in `written/programs`. */
async function firstColumn(name: string): Promise<ColumnBatch['columns'][number] | undefined> {
  const file = new SourceFile(join(import.meta.dirname, `../../written/programs/${name}.parquet`));
  onTestFinished(() => file.close());
  const decoder = await decode(file, { acceptsFloats: true } as DecoderTask);
  return ((await decoder.batches(new Set([0])).next()).value as ColumnBatch).columns[0];
}

// @dsnp/parquetjs 1.8.9 wrote the file: 30, 60 and 120 as UINT_32 with `encoding: 'RLE'`. hyparquet reads 0, 1 and 1.
it('refuses the integers that parquetjs encodes as RLE', () =>
  expect(firstColumn('parquetjs-rle')).rejects.toThrow(/"days" is encoded as RLE.*PLAIN/));

// nanoparquet 0.4.3 wrote the file from R's `bit64::as.integer64(c(1999, -1999, -2999))`.
it('refuses the negative integers that nanoparquet stores as doubles', async () => {
  const fault = { fault: expect.stringContaining('integer64') };
  expect(await firstColumn('nanoparquet-integer64')).toEqual(['9.876e-321', fault, fault]);
});

it.each([
  ['a negative number', 0xc029_0000_0000_0000n, '-12.5'],
  ['negative infinity', 0xfff0_0000_0000_0000n, '-Infinity'],
  ['the usual NaN', 0x7ff8_0000_0000_0000n, 'NaN'],
  ['the NaN of x86 arithmetic', 0xfff8_0000_0000_0000n, 'NaN'],
  ["R's NA with a sign", 0xfff8_0000_0000_07a2n, 'NaN'],
  ['the integer -1', -1n, { fault: expect.any(String) }],
  ['a negative integer of 15 digits', -999_999_999_999_999n, { fault: expect.any(String) }],
])('formats a double with the bits of %s', (_, bits, cell) => {
  const format = formatterOf({ name: 'rate', type: 'DOUBLE' }, false)!;
  expect(format(BigInt.asIntN(64, bits))).toEqual(cell);
});

it('refuses every file on a big-endian processor', async () => {
  const endianness = vi.spyOn(os, 'endianness').mockReturnValueOnce('BE');
  syncBuiltinESMExports();
  onTestFinished(() => {
    endianness.mockRestore();
    syncBuiltinESMExports();
  });

  await expect(firstColumn('polars-duration')).rejects.toThrow(/big-endian.*CSV/);
  await expect(firstColumn('polars-duration')).resolves.toBe('2026-03-01');
});
