import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { formatValue } from '../../../src/data/schema/value.js';
import { isConcordatError } from '../../../src/errors/error.js';
import { defineDialect, PLAIN_DIALECT } from '../../../src/sources/dialects/define-dialect.js';
import type { Dialect } from '../../../src/sources/dialects/dialect.js';
import { readCell } from '../../../src/sources/table/cell.js';

const schema = defineSchema({
  name: 's',
  version: 1,
  absence: 'vote',
  key: ['integer'],
  fields: {
    integer: { type: 'integer' },
    decimal: { type: 'decimal', scale: 2 },
    date: { type: 'date', formats: ['d/M/yyyy', 'M/d/yyyy'] },
    timestamp: { type: 'timestamp' },
    boolean: { type: 'boolean' },
    string: { type: 'string', maxLength: 3 },
  },
});
type Type = 'integer' | 'decimal' | 'date' | 'timestamp' | 'boolean' | 'string';
const fieldOf = (type: Type) => schema.fields.find(({ name }) => name === type)!;

/**
 * Returns the hint that follows the reason for refusing a text. It is empty if there is no hint, and null if
 * the text is accepted.
 */
function remedy(type: Type, text: string, dialect: Dialect = PLAIN_DIALECT): string | null {
  try {
    readCell(fieldOf(type), text, dialect);
    return null;
  } catch (error) {
    if (!isConcordatError(error, 'VALUE_INVALID')) throw error;
    return /; (.*)$/.exec(error.message)?.[1] ?? '';
  }
}

describe('a refused cell', () => {
  it.each<[Type, string, string]>([
    ['decimal', '1.234,50', '"decimal": "," with "thousands": "." makes it 1234.50'],
    ['decimal', '1234,5', '"decimal": "," makes it 1234.50'],
    ['decimal', '1,500', '"thousands": "," makes it 1500.00, "decimal": "," makes it 1.50'],
    ['decimal', '(1’234,50)', `"decimal": "," with "thousands": "'" makes it -1234.50`],
    ['integer', '1.000', '"decimal": "," with "thousands": "." makes it 1000'],
    ['decimal', '€ 5.00', 'a "replace" under "normalise" can remove "€", which is then not compared'],
    [
      'date',
      '11/12/2024',
      '"dateFormats": ["d/M/yyyy"] makes it 2024-12-11, "dateFormats": ["M/d/yyyy"] makes it 2024-11-12',
    ],
    ['date', '31.12.2024', '"dateFormats": ["d.M.yyyy"] makes it 2024-12-31'],
    ['date', '2024-12-31 00:00:00', '"dateFromMidnight": true reads the day of a moment at midnight'],
    [
      'date',
      '45657',
      '"serialDates": true makes it 2024-12-31, as spreadsheets count days; if it counts from 1970, as Debezium does, it is 2095-01-02 and must be exported as a date',
    ],
    ['date', '31DEC24', '"dateFormats": ["dMMMyy"] makes it 2024-12-31'],
    ['date', '2-Okt-2024', 'a "replace" under "normalise" can make its month one of Jan to Dec'],
    [
      'timestamp',
      '2024-12-31 08:30',
      '"zone" names the time zone in which the program wrote it ("Z" for UTC, or a place such as "Europe/Berlin")',
    ],
    [
      'timestamp',
      '31-DEC-24 08.30.00.123456 AM',
      '"dateFormats": ["d-MMM-yy"] makes its day 2024-12-31, "zone" names the time zone in which the program wrote it ("Z" for UTC, or a place such as "Europe/Berlin"), "dropMicroseconds": true drops what is finer than a millisecond',
    ],
    ['boolean', 'wahr', 'a "map" under "normalise" can translate it'],
  ])('of type %s, %j, gets a hint with the dialect settings that would read it', (type, text, said) =>
    expect(remedy(type, text)).toBe(`in a dialect, ${said}`),
  );

  it.each<[Type, string, Dialect, string, number, string]>([
    ['decimal', '1.005', PLAIN_DIALECT, '1.005', 3, '1005.00'],
    ['decimal', '-12,505', defineDialect({ decimal: ',' }), '-12.505', 3, '-12505.00'],
    ['integer', '1.250', PLAIN_DIALECT, '1.250', 2, '1250'],
  ])(
    'of type %s, %j, is offered a wider scale before a reading a thousand times as large',
    (type, text, dialect, plain, scale, other) => {
      const [first, second] = remedy(type, text, dialect)!.split('; ');
      expect(first).toBe(`if it means ${plain}, the schema needs a decimal with "scale": ${scale}`);
      expect(second).toMatch(new RegExp(`^otherwise, in a dialect, .* makes it ${other}$`));
    },
  );

  it.each([
    ['1.5 Mio', 'would change the value'],
    ['5%', 'would change the value'],
    ['5.00 Débit', 'would change the value'],
    ['EUR 5.00 D', 'its letters may be its sign'],
    ['0012J', '"impliedDecimals"'],
  ])('%j gets no advice that would change its value without a warning', (text, warning) =>
    expect(remedy('decimal', text)).toContain(warning),
  );

  it('that is a date with a time of day needs consent to drop the time', () =>
    expect(remedy('date', '2024-12-31 08:30:00')).toMatch(/^in a dialect, "dateFromTime": true/));

  it('that is empty in a numeric field gets a hint about "debits"', () =>
    expect(remedy('decimal', ' ')).toContain('"debits" in a dialect names it'));

  it('that a spreadsheet has shortened has lost digits, which no dialect brings back', () =>
    expect(remedy('integer', '1.23E+11')).toContain('export the column in full'));

  it.each<[Type, string]>([
    ['decimal', 'x'],
    ['decimal', '12.5055'],
    ['decimal', '1.2.3'],
    ['date', '2024-02-30'],
    ['date', '31-Feb-24'],
    ['timestamp', '2024-12'],
    ['timestamp', '2024-12-31T23:59:60Z'],
    ['string', 'long'],
  ])('of type %s, %j, has no advice where none is known', (type, text) =>
    expect(remedy(type, text)).toBe(''),
  );

  it('is read as the hint promised once the suggested settings are declared', () => {
    const texts = fc.stringMatching(/^[-(]?[0-9]{1,3}([.,' ][0-9]{3}){0,2}([.,][0-9]{1,3})?[-)]?$/);
    fc.assert(
      fc.property(texts, (text) => {
        const said = remedy('decimal', text) ?? '';
        for (const [, members, value] of said.matchAll(
          /((?:"\w+": (?:"[^"]+"|\[[^\]]+\])(?: with )?)+) makes it ([-0-9.]+)/g,
        )) {
          const dialect = defineDialect(JSON.parse(`{${members!.replaceAll(' with ', ', ')}}`));
          expect(formatValue(fieldOf('decimal'), readCell(fieldOf('decimal'), text, dialect))).toBe(value);
        }
      }),
    );
  });
});
