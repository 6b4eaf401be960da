import { parseSchema } from '../../src/data/definition/schema-json.js';
import { formatValue } from '../../src/data/schema/value.js';
import { isConcordatError } from '../../src/errors/error.js';
import { defineDialect } from '../../src/sources/dialects/define-dialect.js';
import type { SourceRow } from '../../src/sources/index.js';
import { readCellAt } from '../../src/sources/table/cell.js';

export interface Case {
  readonly type: string;
  readonly text: string | null;
  readonly field: object;
}

const of = (type: string, field: object, ...texts: (string | null)[]): Case[] =>
  texts.map((text) => ({ type, text, field }));
const decimals = (digits: number, scale: number, ...texts: (string | null)[]) =>
  of(`decimal(${digits},${scale})`, { type: 'decimal', scale }, ...texts);
const LONG = '12345678901234567890123456789012345678';

export const CASES: Case[] = [
  ...decimals(38, 0, '9'.repeat(38), `-${'9'.repeat(38)}`),
  ...Array.from({ length: 10 }, (_, i) =>
    decimals(38, i + 1, `${LONG.slice(0, -i - 1)}.${LONG.slice(-i - 1)}`),
  ).flat(),
  ...decimals(9, 2, '-0.00', '1.10', '-0.07', '1234.56', null),
  ...decimals(18, 2, '9999999999999.99', '90071992547409.93'),
  ...decimals(9, 3, '1.005'),
  ...decimals(38, 10, '0.0000000001', '-12345.6789012345'),
  ...of('bigint', { type: 'integer' }, '0', '999999999999999', '9007199254740993', '-9223372036854775808'),
  ...decimals(20, 0, '12345678901234567890'),
  ...of(
    'date',
    { type: 'date' },
    '0001-01-01',
    '0099-12-31',
    '1582-10-10',
    '1900-02-28',
    '1900-03-01',
    '1969-12-31',
    '2024-02-29',
    '9999-12-31',
    'infinity',
  ),
  ...of(
    'timestamptz',
    { type: 'timestamp' },
    '0001-01-01T00:00:00Z',
    '1969-12-31T23:59:59.999Z',
    '2024-03-31T02:30:00Z',
    '2024-12-31T08:30:00.001Z',
    '9999-12-31T23:59:59.999Z',
    '2024-12-31T08:30:00.000001Z',
    '2016-12-31T23:59:60Z',
  ),
  ...of(
    'text',
    { type: 'string' },
    '12345678901234567890',
    '000123',
    '1E5',
    '',
    null,
    'NULL',
    ' padded ',
    'a,"b"<&\'',
    'two\r\nlines',
    '_x0041_',
    '=1+1',
    'Müller 株 𠮷',
    '\ufeffmark',
    '2024-01-02',
  ),
  ...of('boolean', { type: 'boolean' }, 'true', 'false', null),
];

/** No source may give a value for these. */
export const NO_VALUES = ['infinity', '2024-12-31T08:30:00.000001Z', '2016-12-31T23:59:60Z'];

/** No database holds a leap second as a time. */
export const storedType = ({ type, text }: Case): string => (text?.endsWith(':60Z') ? 'text' : type);

/** A workbook's times have no zone. */
export const IN_UTC = defineDialect({ zone: 'Z' });

/**
 * Converts each value to a field and back to text, and returns `exact`, `refused`, or the text that it
 * became.
 */
export function verdicts(row: SourceRow, dialect = defineDialect({})): string[] {
  return CASES.map(({ field: declared, text }, column) => {
    const fields = { id: { type: 'integer' }, value: { ...declared, optional: true } };
    const field = parseSchema({
      name: 'one',
      version: 1,
      absence: 'abstain',
      key: ['id'],
      fields,
    }).fields.find(({ name }) => name === 'value')!;
    try {
      const back = formatValue(field, readCellAt(field, row, column, dialect));
      return back === (text === '-0.00' ? '0.00' : (text ?? '')) ? 'exact' : code(back);
    } catch (error) {
      if (!isConcordatError(error, 'VALUE_INVALID')) throw error;
      return 'refused';
    }
  });
}

export const code = (text: string | null): string =>
  text === null
    ? 'null'
    : `\`${JSON.stringify(text)
        .replace('\ufeff', '\\ufeff')
        .replace(/^"(\S+)"$/, '$1')}\``;

/**
 * Returns `same`, or else the value that a package gave. A float counts as the same if its shortest text is
 * the expected number.
 */
export function plainVerdict({ type, text }: Case, value: unknown): string {
  if (value instanceof Error) return 'throws';
  const got = plainText(type, value);
  const bare = (written: string) =>
    type.startsWith('decimal')
      ? written
          .replace(/(\.\d*?)0+$/, '$1')
          .replace(/\.$/, '')
          .replace(/^-0$/, '0')
      : written;
  return bare(got) === bare(text ?? '') || (got === 'Infinity' && text === 'infinity')
    ? 'same'
    : `**${code(got)}**`;
}

function plainText(type: string, value: unknown): string {
  if (typeof value === 'number' && Math.abs(value) < 1e-6) return value.toFixed(20).replace(/\.?0+$/, '');
  if (!(value instanceof Date) || Number.isNaN(value.getTime())) return String(value ?? '');
  return type === 'date'
    ? value.toISOString().replace('T00:00:00.000Z', '')
    : value.toISOString().replace('.000Z', 'Z');
}
