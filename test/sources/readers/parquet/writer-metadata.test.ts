import { join } from 'node:path';
import type { FileMetaData } from 'hyparquet';
import { expect, it, onTestFinished } from 'vitest';
import { decode } from '../../../../src/sources/readers/parquet/decoder.js';
import { writerMetadata } from '../../../../src/sources/readers/parquet/writer-metadata.js';
import type { ColumnBatch, DecoderTask } from '../../../../src/sources/sandbox/open.js';
import { SourceFile } from '../../../../src/sources/source-file.js';

/** Returns the first cell of a column, from a file that `written/data-frames.py` wrote. */
async function firstCell(name: string, column: string): Promise<string | undefined> {
  const file = new SourceFile(join(import.meta.dirname, `../../written/programs/${name}.parquet`));
  onTestFinished(() => file.close());
  const decoder = await decode(file, { acceptsFloats: false } as DecoderTask);
  const position = decoder.header.cells.indexOf(column);
  const { columns } = (await decoder.batches(new Set([position])).next()).value as ColumnBatch;
  expect(columns).toHaveLength(decoder.header.cells.length);
  return String(columns[position]).split('\0')[0];
}

it.each([
  ['pandas-default', 'month', /period\[M\].*cast it/],
  ['pandas-default', 'term', /timedelta.*cast it/],
  ['pandas-default', 'account', /index=True/],
  ['polars-duration', 'term', /Duration.*cast it/],
  ['arrow-date64', 'raw', /Date64.*cast it/],
])('%s: refuses the column %s with a remedy', (name, column, reason) =>
  expect(firstCell(name, column)).rejects.toThrow(reason),
);

it.each([
  ['pandas-default', 'cents', '1999'],
  ['pandas-corrected', 'month', '2026-03'],
  ['pandas-corrected', 'term', '1 days'],
  ['pandas-corrected', 'account', '1001'],
  ['polars-duration', 'day', '2026-03-01'],
  ['arrow-date64', 'converted', '2026-03-01'],
])('%s: reads the column %s', (name, column, cell) => expect(firstCell(name, column)).resolves.toBe(cell));

it.each([
  ['pandas', '{"columns":1}'],
  ['ARROW:schema', '/////xAAAAD///9/'],
])('refuses damaged metadata under the key %s', (key, value) => {
  expect(() => writerMetadata({ key_value_metadata: [{ key, value }] } as FileMetaData)).toThrow('damaged');
});
