import { describe, expect, it } from 'vitest';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { defineDialect } from '../../../src/sources/dialects/define-dialect.js';
import { inBatches, readSource, type Source } from '../../../src/sources/source.js';
import type { SourceRow } from '../../../src/sources/source-row.js';

const schemaOf = (key: string[], fields: object) =>
  parseSchema({ name: 'book', version: 1, absence: 'vote', key, fields });

const sourceOf = (names: string[], row: Omit<SourceRow, 'line'>, more: Partial<Source> = {}): Source => ({
  name: 'book',
  header: { line: 1, cells: names },
  notices: [],
  batches: () => inBatches([{ line: 2, ...row }]),
  close: async () => {},
  ...more,
});

describe('beside a sensitive field, a bad cell', () => {
  const decimal = { type: 'decimal', scale: 2 };
  const date = { type: 'date' };
  const time = { type: 'timestamp' };
  const float = { typed: [false, false, true], floats: new Map([[2, 'double']]) };
  const twoOrders = { dateFormats: ['d/M/yyyy', 'M/d/yyyy'] };

  // Every cell has the digits 77 or 07, which no remedy has.
  it.each<[string, object, object, RegExp, object?]>([
    ['77,50', decimal, {}, /"decimal": ","/],
    ['77.775', decimal, {}, /"scale": 3/],
    ['77.770000000001', decimal, {}, /"floats": "round"/],
    ['77.775', decimal, { floats: 'round' }, /round it where it is exported/, float],
    ['Ada 77', decimal, {}, /a "replace" under "normalise"/],
    ['77.5', decimal, { impliedDecimals: { value: 2 } }, /declared to be implied/],
    ['77', { ...decimal, max: '50' }, {}, /above its max/],
    ['077', { type: 'integer', leadingZeros: 'refuse' }, {}, /make the field a "string"/],
    ['77', { type: 'enum', values: ['EUR', 'CHF'] }, {}, /"EUR", "CHF"/],
    ['77', { type: 'boolean' }, {}, /a "map" under "normalise"/],
    ['Ada77', { type: 'string', maxLength: 4 }, {}, /longer than 4 bytes/],
    ['07.01.1977', date, {}, /"dateFormats": \["d.M.yyyy"\]/],
    ['07/01/1977', date, twoOrders, /is two days/],
    ['45077', date, {}, /"serialDates": true/],
    ['1977-01-07 10:00', date, { dateFromMidnight: true }, /"dateFromTime": true/],
    ['1977-01-07T10:00:00', time, {}, /"zone" names/],
    ['07/01/1977 10:00Z', time, twoOrders, /is two days/],
    ['2007-10-28 02:30', time, { zone: 'Europe/Berlin' }, /occurs twice.*export the column in UTC/],
    ['2007-03-25 02:30', time, { zone: 'Europe/Berlin' }, /does not exist in Europe\/Berlin/],
  ])(
    'such as %s keeps its remedy, and shows no part of its value',
    async (cell, value, dialect, remedy, row) => {
      const [plain, hidden] = await Promise.all(
        [false, true].map(async (sensitive) => {
          const holder = { type: 'string', sensitive };
          const schema = schemaOf(['id'], { id: { type: 'integer' }, holder, value });
          const cells = ['1', 'Bob', cell];
          const source = sourceOf(
            ['id', 'holder', 'value'],
            { cells, ...row },
            { dialect: defineDialect(dialect) },
          );
          return (await readSource(schema, source, { skipBadRows: true })).badRows[0]!;
        }),
      );
      expect(plain).toMatchObject({ cell, reason: expect.stringMatching(remedy) });
      expect(hidden).toMatchObject({ cell: '***', reason: expect.stringMatching(remedy) });
      expect(hidden!.reason).not.toMatch(/77|07|Ada|2023|2093/);
    },
  );
});

describe('a bad row of a database', () => {
  const read = (cells: string[], { sensitive = false, isUnordered = true } = {}) => {
    const fields = {
      account: { type: 'string', sensitive },
      leg: { type: 'integer' },
      amount: { type: 'integer' },
    };
    const source = sourceOf(['account', 'leg', 'amount'], { cells }, { isUnordered });
    return readSource(schemaOf(['account', 'leg'], fields), source);
  };

  it('is named by its key', async () => {
    await expect(read(['DE07', '2', 'x'])).rejects.toThrow('in the row with account "DE07" and leg "2"');
  });

  it('is named by the rest of its key if a part is invalid', async () => {
    await expect(read(['DE07', 'x', '5'])).rejects.toThrow('(in the row with account "DE07")');
  });

  it('keeps a sensitive part of its key hidden', async () => {
    await expect(read(['DE07', '2', 'x'], { sensitive: true })).rejects.toThrow('account *** and leg "2"');
  });

  it('differs in that from a row of a file, which its line names', async () => {
    await expect(read(['DE07', '2', 'x'], { isUnordered: false })).rejects.toThrow(/^book:2: .*integer$/);
  });
});
