import fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { partition } from '../../../src/data/schema/partition.js';
import type { Schema } from '../../../src/data/schema/schema.js';
import { defineDialect } from '../../../src/sources/dialects/define-dialect.js';
import { inBatches, readSource, type Source } from '../../../src/sources/source.js';
import type { ReadTable } from '../../../src/sources/table/table-loader.js';

const schema = parseSchema({
  name: 'book',
  version: 1,
  absence: 'vote',
  key: ['id', 'leg'],
  fields: {
    id: { type: 'string', normalise: ['trim', 'upper'] },
    leg: { type: 'integer' },
    amount: { type: 'decimal', scale: 2 },
  },
});

type Rows = readonly (readonly string[])[];

const sourceOf = (names: readonly string[], rows: Rows): Source => ({
  name: 'book',
  header: { line: 1, cells: names },
  notices: [],
  batches: () => inBatches(rows.map((cells, i) => ({ line: i + 2, cells }))),
  close: async () => {},
});
const read = (under: Schema, rows: Rows) =>
  readSource(under, sourceOf(['id', 'leg', 'amount'], rows), { skipBadRows: true });
const recordsOf = ({ dataset }: ReadTable): string[] => dataset.entries.map(({ bytes }) => toHex(bytes));
const faultsOf = ({ badRows }: ReadTable): string[] => badRows.map((row) => JSON.stringify(row));

describe.each([
  { keys: 'hashed', parts: partition(schema, 3) },
  { keys: 'bounded', parts: partition(schema, 3, ['B', 'Ü']) },
])('the partitions of one export with $keys keys', ({ parts }) => {
  it('together report every record, bad row and repeated key of the whole table', async () => {
    const row = fc.tuple(
      fc.constantFrom('A', ' a', 'B', 'b', 'C', 'Ü', '😀', ''),
      fc.constantFrom('1', '01', '2', '3', 'x'),
      fc.constantFrom('1.50', '1.5', '2.00', 'many'),
    );
    const rows = fc.array(fc.oneof({ arbitrary: row, weight: 9 }, fc.constant(['A', '1'])), {
      maxLength: 30,
    });
    await fc.assert(
      fc.asyncProperty(rows, async (cells) => {
        const whole = await read(schema, cells);
        const tables = await Promise.all(parts.map((part) => read(part, cells)));
        expect(tables.flatMap(recordsOf).sort()).toEqual(recordsOf(whole).sort());
        expect(tables.flatMap(({ repeats }) => repeats).sort((a, b) => a.line - b.line)).toEqual(
          whole.repeats,
        );
        // Every partition reports a row whose key cannot be read.
        expect(new Set(tables.flatMap(faultsOf))).toEqual(new Set(faultsOf(whole)));
      }),
    );
  });

  it('leave a bad cell to the partition that has its row, which the others name', async () => {
    const tables = await Promise.all(parts.map((part) => read(part, [['C', '1', 'many']])));
    const owner = tables.findIndex(({ badRows }) => badRows.length > 0);
    for (const { badRows, noticeData } of tables.filter((_, index) => index !== owner)) {
      expect(badRows).toEqual([]);
      expect(noticeData).toContainEqual({ kind: 'other-partition', line: 2, count: 1, partition: owner });
    }
  });

  it('all refuse debits of both signs, wherever those rows belong', async () => {
    const dialect = defineDialect({ debits: { amount: 'debit' } });
    const rows = [
      ['A', '1', '', '1.00'],
      ['C', '1', '', '-1.00'],
    ];
    for (const part of parts) {
      const reading = readSource(part, { ...sourceOf(['id', 'leg', 'amount', 'debit'], rows), dialect });
      await expect(reading).rejects.toMatchObject({ code: 'CSV_SIGNS_MIXED' });
    }
  });
});

describe('a long cell', () => {
  async function readLong(cell: string, normalise: string[] = []) {
    const fields = { id: { type: 'string', maxLength: 2000, normalise } };
    const texts = parseSchema({ name: 'texts', version: 1, absence: 'vote', key: ['id'], fields });
    return readSource(texts, sourceOf(['id'], [[cell]]), { skipBadRows: true });
  }

  it('is refused without being normalised if it is far too long', async () => {
    const native = vi.spyOn(String.prototype, 'normalize');
    const { badRows } = await readLong(`a${'\u0301\u0316'.repeat(5000)}`).finally(() => {
      expect(native.mock.contexts.filter((text) => String(text).length > 1000)).toEqual([]);
      native.mockRestore();
    });
    expect(badRows).toMatchObject([{ reason: 'is longer than 2000 bytes' }]);
  });

  it('is read if composing or a step makes it fit', async () => {
    const composed = await readLong('u\u0308\u0304'.repeat(1000));
    expect(composed.dataset.toObjects()).toEqual([{ id: 'ǖ'.repeat(1000) }]);
    const collapsed = await readLong(`a${' '.repeat(9000)}b`, ['collapse-spaces']);
    expect(collapsed.dataset.toObjects()).toEqual([{ id: 'a b' }]);
  });
});
