import { expect, it, vi } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { writeKey, writeRecord } from '../../../src/data/schema/record.js';
import { unlessRefused } from '../../../src/errors/error.js';
import { defineDialect, PLAIN_DIALECT } from '../../../src/sources/dialects/define-dialect.js';
import { readCell } from '../../../src/sources/table/cell.js';
import { PlainRowEncoder } from '../../../src/sources/table/plain-row-encoder.js';

const TEXTS = [
  ...[7, 8, 15, 23, 31, 32, 39, 47, 48].flatMap((bits) =>
    [-1, 0, 1].flatMap((by) => [`${2 ** bits + by}`, `-${2 ** bits + by}`]),
  ),
  ...[
    '',
    ' ',
    '0',
    '-0',
    '-0.00',
    '-',
    '1.',
    '.5',
    '1.5',
    '1.234',
    '1,234',
    '007',
    '1e3',
    '999999999999999',
    '9007199254740993',
  ],
  ...[
    '1.250.000',
    '-12.345,5',
    '0.125',
    '01.250',
    '.125',
    '1234.567',
    '1.23.456',
    '1.2a4',
    '1 250',
    '1,250.5',
  ],
  ...['29.02.2024', '29.02.2023', '1.3.2024', '01/02/2024', '13/02/2024', '01.01.0001', '010224'].flatMap(
    (day) => ['', ' ', ' 02:30:00', 'T02:30:00+01', ' 00:00:00Z'].map((time) => day + time),
  ),
  ...['0001-01-01', '0000-01-01', '9999-12-31', '2023-02-29', '2024-02-29', '1969-12-31'].flatMap((day) =>
    ['', 'T00:00:00Z', 'T23:59:59.999Z', 'T23:59:60Z', 'T24:00:00Z', 'T01:00:00+01:00'].map(
      (time) => day + time,
    ),
  ),
  ...['2024-03-31', '2024-10-27', '0001-01-01', '9999-12-31'].flatMap((day) =>
    ['', '.5', '.250', '.2501', '+00', '-23:30', '+24', '+0100', ' Z'].map((end) => `${day} 02:30:00${end}`),
  ),
  ...[
    'true',
    'false',
    'a',
    ' a',
    'A',
    'é',
    'e\u0301',
    '\u212b',
    '\u07ff\u0800€',
    '😀',
    '\ud800',
    '\u007f',
    '\u0085',
    '\t',
    '\n',
    'a\r\nb',
    'Ά\u0387',
    '가\u11a8',
    '\u0000',
  ],
  ...[127, 128, 300, 301].map((length) => 'x'.repeat(length)),
  'é'.repeat(151),
];
const DIALECTS = [
  PLAIN_DIALECT,
  ...[
    { delimiter: ';', zone: '+02:00', dateFormats: ['d.M.yyyy'] },
    { decimal: ',', thousands: '.' },
    { thousands: ' ', zone: 'Europe/Berlin', dateFormats: ['dd/MM/yyyy', 'MM/dd/yyyy', 'ddMMyy'] },
    { dateFormats: ['dd.MM.yyyy'], dateFromMidnight: true },
    { nulls: ['0', 'a'] },
    { nulls: { cell: ['A', 'true', '2024-02-29'] }, thousands: ',', negative: ['trailing'] },
    { normalise: { cell: ['lower', { dropPrefix: '1' }] }, impliedDecimals: { id: 1 } },
    { dateFromMidnight: true, serialDates: true },
    { dateFromTime: true, zone: 'Europe/Berlin' },
  ].map((json) => defineDialect(json)),
];

it.each([
  { type: 'integer' },
  { type: 'integer', min: '-128', max: '127' },
  { type: 'decimal', scale: 3 },
  { type: 'date' },
  { type: 'date', formats: ['ddMMyy'], pivot: 10 },
  { type: 'timestamp' },
  { type: 'boolean' },
  { type: 'enum', values: ['A', 'a', 'é'] },
  { type: 'string', maxLength: 300 },
  { type: 'string', normalise: ['trim', 'upper'] },
])('the fast path encodes or refuses a row like the general path: %j', (kind) => {
  let taken = 0;
  for (const optional of [false, true]) {
    const fields = { cell: { ...kind, optional }, id: { type: 'integer' }, part: { type: 'string' } };
    const schema = parseSchema({ name: 'cells', version: 1, absence: 'vote', key: ['part', 'id'], fields });
    for (const dialect of DIALECTS) {
      const plain = new PlainRowEncoder(schema, [0, 1, 2], dialect);
      const fast: string[] = [];
      const general: string[] = [];
      for (const cells of TEXTS.map((text) => [text, '50', 'p'])) {
        const read = (i: number) => readCell(schema.fields[i]!, cells[i]!, dialect);
        let isParsed = false;
        const parse = (i: number) => {
          isParsed = true;
          return read(i);
        };
        const values = unlessRefused(() => [0, 1, 2].map(read));
        const encoded = unlessRefused(() => [plain.record(cells, parse)!, plain.key()].map(toHex));
        const expected = values && [writeRecord(schema, values), writeKey(schema, values)].map(toHex);
        fast.push(`${cells[0]}: ${encoded}`);
        general.push(`${cells[0]}: ${expected}`);
        if (!isParsed) taken++;
      }
      expect(fast).toEqual(general);
    }
  }
  expect(taken).toBeGreaterThan(8);
});

it('a row in the notation of a dialect needs no general parser', () => {
  const fields = {
    id: { type: 'integer' },
    amount: { type: 'decimal', scale: 2 },
    due: { type: 'date' },
    booked: { type: 'timestamp' },
  };
  const schema = parseSchema({ name: 'cells', version: 1, absence: 'vote', key: ['id'], fields });
  const dialect = defineDialect({
    decimal: ',',
    thousands: '.',
    dateFormats: ['dd.MM.yyyy'],
    zone: 'Europe/Berlin',
    nulls: ['NULL'],
  });
  const cells = ['1.001', '-1.250.000,5', '02.01.1970', '01.01.1970 02:00:00'];
  const parse = vi.fn();
  const record = new PlainRowEncoder(schema, [0, 1, 2, 3], dialect).record(cells, parse)!;
  expect(parse).not.toHaveBeenCalled();
  expect(toHex(record)).toBe(toHex(writeRecord(schema, [1001n, -125_000_050n, 1n, 3_600_000n])));
});
