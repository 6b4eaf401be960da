import { expect, it } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { formatValue } from '../../../src/data/schema/value.js';
import { readCsv } from '../../../src/sources/readers/csv/read-csv.js';
import { describeWithExternalData } from '../../external-data.js';
import { FAILED_BANKS_SCHEMA, readFailedBanks } from '../../fixtures/failed-banks.js';

const schema = defineSchema(FAILED_BANKS_SCHEMA);

describeWithExternalData('the ten copies of the failed-banks list', () => {
  const tables = readFailedBanks().map(({ file, bytes }) =>
    readCsv(schema, bytes, { file, skipBadRows: true }),
  );

  it('are read without a bad row', () => {
    expect(tables.map((table) => table.badRows)).toEqual(Array(10).fill([]));
    expect(tables.map((table) => table.dataset.size)).toEqual([
      569, 568, 567, 564, 556, 532, 550, 555, 559, 465,
    ]);
  });

  it('hold 569 certificate numbers between them', () => {
    const keys = new Set(
      tables.flatMap(({ dataset }) => dataset.entries.map((entry) => toHex(entry.keyDigest))),
    );
    expect(keys.size).toBe(569);
  });

  it('agree in form: dates and states are the same values in all', () => {
    const column = (name: string) => schema.fields.findIndex((field) => field.name === name);
    for (const { dataset } of tables)
      for (const { values } of dataset.entries) {
        expect(values[column('state')]).toMatch(/^[A-Z]{2}$/);
        expect(formatValue(schema.fields[column('closed')]!, values[column('closed')]!)).toMatch(
          /^20[012]\d-\d\d-\d\d$/,
        );
      }
  });

  it('differ on exactly 69 keys', () => {
    const versions = new Map<string, Set<string>>();
    for (const { dataset } of tables)
      for (const entry of dataset.entries) {
        const key = toHex(entry.keyDigest);
        versions.set(key, (versions.get(key) ?? new Set()).add(toHex(entry.digest)));
      }
    const differing = [...versions.values()].filter((digests) => digests.size > 1).length;
    expect(differing).toMatchInlineSnapshot(`69`);
  });
});
