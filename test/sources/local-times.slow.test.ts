import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { defineSchema } from '../../src/data/definition/schema-json.js';
import { formatValue } from '../../src/data/schema/value.js';
import { defineDialect, openSource, readSource } from '../../src/sources/index.js';
import { writeTable } from './forms.js';

const folder = mkdtempSync(join(tmpdir(), 'local-times-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Stores texts in a column of an SQL type, and reads that column as a field. */
async function roundTrip(
  name: string,
  stored: string,
  texts: string[],
  type: 'date' | 'timestamp',
  dialect: object,
) {
  const path = await writeTable(join(folder, name), {
    types: { booked: stored },
    rows: texts.map((text) => [text]),
  });
  const schema = defineSchema({
    name: 'book',
    version: 1,
    absence: 'vote',
    key: ['booked'],
    fields: { booked: { type } },
  });
  const source = await openSource(path, { dialect: defineDialect(dialect) });
  const { dataset, badRows } = await readSource(schema, source, { skipBadRows: true });
  return {
    values: dataset.entries.map(({ values }) => formatValue(schema.fields[0]!, values[0]!)).sort(),
    reasons: badRows.map(({ reason }) => reason),
  };
}

it.each(['xlsx', 'parquet', 'duckdb'])('local times in %s follow summer time', async (format) => {
  const local = ['2026-01-15T09:00:00', '2026-07-15T09:00:00', '2026-03-29T02:30:00', '2026-10-25T02:30:00'];
  // The workbook writer takes a time in UTC, and stores its serial number without a zone.
  const texts = format === 'xlsx' ? local.map((text) => `${text}Z`) : local;
  const stored = format === 'xlsx' ? 'timestamptz' : 'timestamp';
  expect(await roundTrip(`local.${format}`, stored, texts, 'timestamp', { zone: 'Europe/Berlin' })).toEqual({
    values: ['2026-01-15T08:00:00Z', '2026-07-15T07:00:00Z'],
    reasons: [expect.stringContaining('does not exist'), expect.stringContaining('occurs twice')],
  });
});

it.each(['parquet', 'duckdb'])('an instant in %s has a day only in a zone', async (format) => {
  const dayIn = (name: string, zone: string | null) =>
    roundTrip(`${name}.${format}`, 'timestamptz', ['2026-07-01T22:30:00Z'], 'date', {
      dateFromTime: true,
      zone,
    });
  expect((await dayIn('berlin', 'Europe/Berlin')).values).toEqual(['2026-07-02']);
  expect((await dayIn('nowhere', null)).reasons).toEqual([expect.stringContaining('"zone" names it')]);
});
