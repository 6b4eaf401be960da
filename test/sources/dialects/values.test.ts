import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { utf8 } from '../../../src/crypto/encoding/bytes.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { formatDecimal, formatValue } from '../../../src/data/schema/value.js';
import { defineDialect } from '../../../src/sources/dialects/define-dialect.js';
import { readCsv } from '../../../src/sources/readers/csv/read-csv.js';

const AMOUNT = { type: 'decimal', scale: 2 };
const DATE = { type: 'date' };
const TIME = { type: 'timestamp' };

/** Reads rows of `value;other`, which start in line 2, and returns the formatted values in file order. */
function read(field: object, dialect: object, rows: readonly string[], skipBadRows = false) {
  const fields = { id: { type: 'integer' }, value: field };
  const schema = parseSchema({ name: 'book', version: 1, absence: 'vote', key: ['id'], fields });
  const lines = rows.map((row, id) => `${id};${row}${row.includes(';') ? '' : ';'}\n`);
  const { dataset, notices } = readCsv(schema, utf8(`id;value;other\n${lines.join('')}`), {
    file: 'b.csv',
    dialect: defineDialect({ delimiter: ';', ...dialect }),
    skipBadRows,
  });
  const values = dataset.entries
    .map((entry) => entry.values)
    .sort((a, b) => Number(a[0]) - Number(b[0]))
    .map((record) => formatValue(schema.fields[1]!, record[1]!));
  return { values, notices: notices.join('\n') };
}

const reader =
  (field: object) =>
  (dialect: object, ...rows: string[]): string[] =>
    read(field, dialect, rows).values;
const amounts = reader(AMOUNT);
const days = reader(DATE);
const times = reader(TIME);

const COLUMN = { debits: { value: 'other' } };
const INDICATOR = { debits: { value: { column: 'other', debit: ['D'], credit: ['C'] } } };

describe('signs under "debits"', () => {
  it('are not mixed by an excluded refund or an excluded bad amount', () => {
    expect(amounts({ ...COLUMN, where: ['id = 3'] }, ';-15.00', '-1.00;', ';x', ';40.00')).toEqual([
      '-40.00',
    ]);
  });

  it.each([
    ['a leading minus', COLUMN, [';40.00', ';-15.00'], 3],
    ['a refund that comes first', COLUMN, [';-15.00', ';40.00'], 2],
    ['a trailing minus', { ...COLUMN, negative: ['trailing'] }, [';40.00', ';15.00-'], 3],
    ['parentheses', { ...COLUMN, negative: ['parentheses'] }, [';40.00', ';(15.00)'], 3],
    ['an indicator', INDICATOR, ['40.00;D', '-15.00;D'], 3],
    ['negative credits', INDICATOR, ['40.00;D', '-15.00;C'], 3],
    ['a reversed credit', COLUMN, ['40.00;', '-15.00;'], 3],
    ['a refund that is the only selected debit', { ...COLUMN, where: ['id = 1'] }, [';40.00', ';-15.00'], 3],
    ['a refund before the excluded debits', { ...COLUMN, where: ['id = 0'] }, [';-15.00', ';40.00'], 2],
    ['a refund that a condition would hide', { ...COLUMN, where: ['value > 0'] }, [';40.00', ';-15.00'], 3],
  ])('are refused if mixed, even when bad rows are skipped: %s', (_, dialect, rows, line) => {
    const attempt = () => read(AMOUNT, dialect, rows, true);
    expect(attempt).toThrow(expect.objectContaining({ code: 'CSV_SIGNS_MIXED' }));
    expect(attempt).toThrow(new RegExp(`^b\\.csv:${line}: .*"minus" says`));
  });

  it.each([
    ['reversal', ['-40.00', '15.00', '3.00', '-2.00']],
    ['debit', ['40.00', '-15.00', '3.00', '-2.00']],
    ['credit', ['-40.00', '15.00', '-3.00', '2.00']],
    ['ignored', ['-40.00', '-15.00', '3.00', '2.00']],
  ])('follow "minus": "%s"', (minus, expected) => {
    expect(amounts({ ...COLUMN, minus }, ';40.00', ';-15.00', '3.00;', '-2.00;')).toEqual(expected);
    expect(amounts({ ...INDICATOR, minus }, '40.00;D', '-15.00;D', '3.00;C', '-2.00;C')).toEqual(expected);
  });

  it('may all be negative among the debits, with a notice until the dialect confirms it', () => {
    const rows = [';-1.00', ';0.00', '2.00;0.00'];
    const { values, notices } = read(AMOUNT, COLUMN, rows);
    expect(values).toEqual(['-1.00', '0.00', '2.00']);
    expect(notices).toMatch(/line 2, and none is read as a refund/);
    expect(read(AMOUNT, { ...COLUMN, minus: 'debit' }, rows)).toEqual({ values, notices: '' });
  });

  it('do not count in footers and in rows that are left out', () => {
    expect(amounts({ ...COLUMN, footerRows: 1 }, ';1.00', ';-1.00')).toEqual(['-1.00']);
    expect(amounts({ ...COLUMN, where: ['id != 1'] }, ';1.00', ';-1.00')).toEqual(['-1.00']);
  });

  it('must agree with a suffix, unless reversals are declared', () => {
    const dialect = { ...COLUMN, negative: ['DR'] };
    expect(amounts(dialect, ';1.00', ';2.00 DR', '3.00 CR;')).toEqual(['-1.00', '-2.00', '3.00']);
    expect(() => amounts(dialect, ';1.00', ';2.00 CR')).toThrow(/:3: column "other": .* among the debits/);
    expect(amounts({ ...dialect, minus: 'reversal' }, ';2.00 CR', '3.00 DR;')).toEqual(['2.00', '-3.00']);
  });
});

describe('the suffixes CR and DR', () => {
  it('give the declared sign', () => {
    expect(amounts({ negative: ['DR'] }, '1.00 DR', '2.00Cr', '3.00 Dr.')).toEqual([
      '-1.00',
      '2.00',
      '-3.00',
    ]);
    expect(amounts({ negative: ['CR'] }, '1.00 DR', '2.00 CR', '3.00')).toEqual(['1.00', '-2.00', '3.00']);
  });

  it.each(['-1.00 CR', '-1.00 DR', '(1.00) CR', '1.00- DR', 'DR', '1.00 IDR'])('are refused in %j', (text) =>
    expect(() => amounts({ negative: ['DR', 'trailing', 'parentheses'] }, text)).toThrow(/is not a number/),
  );

  it('are never advised to be removed', () => {
    expect(() => amounts({}, '1.00 DR')).toThrow(/"negative": \["DR"\] or \["CR"\]/);
    expect(() => amounts({}, '1.00 S')).toThrow(/its letters may be its sign/);
  });
});

describe('"negate"', () => {
  const negate = ['value'];

  it('inverts every sign, after "debits" and before conditions', () => {
    expect(amounts({ negate }, '40.00', '-15.00', '0.00')).toEqual(['-40.00', '15.00', '0.00']);
    expect(amounts({ ...COLUMN, negate }, ';1.00', '2.00;')).toEqual(['1.00', '-2.00']);
    expect(amounts({ negate, where: ['value > 0'] }, '1.00', '-2.00')).toEqual(['2.00']);
  });

  it("applies the field's constraints to the result", () => {
    const counts = reader({ type: 'integer', min: '0', optional: true });
    expect(counts({ negate }, '-7', '')).toEqual(['7', '']);
    expect(() => counts({ negate }, '7')).toThrow(/:2: column "value": is below its min/);
    expect(() => amounts({ negate }, '')).toThrow(/is empty/);
  });
});

describe('a time zone', () => {
  it.each([
    ['Europe/Berlin', '2026-03-29 01:59:59.999', '2026-03-29T00:59:59.999Z'],
    ['Europe/Berlin', '2026-03-29 03:00', '2026-03-29T01:00:00Z'],
    ['Europe/Berlin', '2026-10-25 01:59:59.999', '2026-10-24T23:59:59.999Z'],
    ['Europe/Berlin', '2026-10-25 03:00', '2026-10-25T02:00:00Z'],
    ['Europe/Berlin', '2026-10-25 02:30+01:00', '2026-10-25T01:30:00Z'],
    ['Australia/Lord_Howe', '2024-10-06 02:30', '2024-10-05T15:30:00Z'],
    ['Asia/Kathmandu', '2024-01-01 00:00', '2023-12-31T18:15:00Z'],
    ['Africa/Monrovia', '1970-01-01 00:00', '1970-01-01T00:44:30Z'],
    ['America/New_York', '0001-01-01 00:00', '0001-01-01T04:56:02Z'],
    ['-03:30', '2026-07-01 12:00', '2026-07-01T15:30:00Z'],
  ])('%s reads %s as %s', (zone, text, instant) => expect(times({ zone }, text)).toEqual([instant]));

  it.each([
    ['America/New_York', '9999-12-31 23:59:59'],
    ['Asia/Tokyo', '0001-01-01 00:00:00'],
    ['Z', '9999-12-31T23:59:59-00:01'],
  ])('%s refuses %s because of its year in UTC', (zone, text) =>
    expect(() => times({ zone }, text)).toThrow('is outside the years 1 to 9999 in UTC'),
  );

  it.each([
    ['Europe/Berlin', '2026-03-29 02:00'],
    ['America/Sao_Paulo', '2018-11-04 00:30'],
    ['Australia/Lord_Howe', '2024-10-06 02:29'],
    ['Pacific/Apia', '2011-12-30 12:00'],
  ])('%s refuses the skipped time %s', (zone, text) =>
    expect(() => times({ zone }, text)).toThrow(
      /^b\.csv:2: column "value": .* does not exist in .*: check the/,
    ),
  );

  it.each([
    ['Europe/Berlin', '2026-10-25 02:00', '2026-10-25T00:00:00Z or 2026-10-25T01:00:00Z'],
    ['America/New_York', '2025-11-02 1:30 AM', '2025-11-02T05:30:00Z or 2025-11-02T06:30:00Z'],
    ['Australia/Lord_Howe', '2024-04-07 01:45', '2024-04-06T14:45:00Z or 2024-04-06T15:15:00Z'],
  ])('%s refuses the repeated time %s', (zone, text, choices) =>
    expect(() => times({ zone }, text)).toThrow(
      new RegExp(`^b\\.csv:2: .* occurs twice .* write it as ${choices}`),
    ),
  );
});

describe('"dateFromTime"', () => {
  const dateFromTime = true;

  it('takes the written day', () => {
    const texts = [
      '2026-03-03 12:34:56.123456',
      '2026-03-03T23:30-05:00',
      '3.3.2026 0:01',
      '46084.99',
      '3.3.2026',
    ];
    expect(days({ dateFromTime, dateFormats: ['d.M.yyyy'], serialDates: true }, ...texts)).toEqual(
      texts.map(() => '2026-03-03'),
    );
  });

  it("takes the day in the dialect's zone if the time has an offset", () =>
    expect(
      days(
        { dateFromTime, zone: 'Europe/Berlin' },
        '2026-01-01T22:30Z',
        '2026-07-01T22:30Z',
        '2026-10-25 02:30',
      ),
    ).toEqual(['2026-01-01', '2026-07-02', '2026-10-25']));

  it.each(['2026-02-30 12:00', '2026-03-03 25:00', '2026-03-03 12:00+99:00', '9999-12-31T23:30Z'])(
    'refuses %s',
    (text) =>
      expect(() => days({ dateFromTime, zone: 'Asia/Tokyo' }, text)).toThrow(/^b\.csv:2: column "value"/),
  );
});

describe('a condition with a placeholder', () => {
  it.each([
    [DATE, 'Pending', '2026-03-03'],
    [DATE, '00.00.0000', '2026-03-03'],
    [DATE, '', '2026-03-03'],
    [TIME, 'not yet', '2026-03-03T00:00:00Z'],
    [AMOUNT, 'n/a', '1.00'],
    [{ type: 'enum', values: ['booked'] }, 'pending', 'booked'],
  ])('leaves out rows before they are parsed: %j, %j', (field, word, value) => {
    const { values, notices } = read(field, { where: [`value != ${word}`] }, [` ${word} `, value]);
    expect(values).toEqual([value]);
    expect(notices).toContain('leaves out 1 row');
  });

  it('works beside values and other conditions, and hides no other bad cell', () => {
    const where = ['value >= 2026-01-01', 'value != Pending|2026-03-04'];
    expect(days({ where }, 'Pending', '2025-01-01', '2026-03-04', '2026-03-05')).toEqual(['2026-03-05']);
    expect(() => days({ where }, 'Held')).toThrow(/"Held" is not a date/);
    expect(amounts({ ...COLUMN, where: ['value != |open'] }, ';', ';open', ';1.00')).toEqual(['-1.00']);
  });

  it.each([
    [DATE, 'value != 2026-13-01'],
    [DATE, 'value = Pending'],
    [{ type: 'enum', values: ['booked'] }, 'value != boked'],
  ])('is refused if it looks like a mistake: %j, %s', (field, condition) =>
    expect(() => read(field, { where: [condition] }, [])).toThrow(/a condition on rows/),
  );
});

it.each([
  ['zone', { zone: 'BST' }],
  ['zone', { zone: 'Etc/GMT+1' }],
  ['zone', { zone: 'Mars/Olympus' }],
  ['negative', { negative: ['CR', 'DR'] }],
  ['minus', { minus: 'reversal' }],
  ['negate', { negate: ['value'] }],
  ['negate', { negate: ['missing'] }],
])('"%s" is refused in %j', (member, dialect) =>
  expect(() => days(dialect)).toThrow(new RegExp(`^"${member}" `)),
);

describe('random values are read back exactly', () => {
  const NOTATIONS = {
    leading: (digits: string, isNegative: boolean) => (isNegative ? `-${digits}` : digits),
    trailing: (digits: string, isNegative: boolean) => (isNegative ? `${digits}-` : digits),
    parentheses: (digits: string, isNegative: boolean) => (isNegative ? `(${digits})` : digits),
    DR: (digits: string, isNegative: boolean) => `${digits} ${isNegative ? 'DR' : 'CR'}`,
    CR: (digits: string, isNegative: boolean) => `${digits} ${isNegative ? 'CR' : 'DR'}`,
  };

  it('for amounts in every layout and notation', () => {
    const variants = fc.record({
      layout: fc.constantFrom({}, COLUMN, INDICATOR),
      notation: fc.constantFrom(...(Object.keys(NOTATIONS) as (keyof typeof NOTATIONS)[])),
      minus: fc.constantFrom('reversal', 'debit', 'credit'),
      isNegated: fc.boolean(),
      marks: fc.constantFrom(['.', ','], [',', '.'], [',', ' '], ['.', "'"]),
    });
    const entry = fc.record({ cents: fc.bigInt(-(10n ** 20n), 10n ** 20n), isDebit: fc.boolean() });
    fc.assert(
      fc.property(variants, fc.array(entry), ({ layout, notation, minus, isNegated, marks }, entries) => {
        const [decimal, thousands] = marks;
        const hasSides = 'debits' in layout;
        const rows = entries.map(({ cents, isDebit }) => {
          const amount = isNegated ? -cents : cents;
          const digits = formatDecimal(amount < 0n ? -amount : amount, 2)
            .replace('.', decimal)
            .replace(/\B(?=(\d{3})+\D)/g, thousands);
          if (!hasSides) return NOTATIONS[notation](digits, amount < 0n);
          const factor = { reversal: isDebit ? -1n : 1n, debit: 1n, credit: -1n }[minus];
          const text =
            notation === 'DR' || notation === 'CR'
              ? NOTATIONS.DR(digits, amount < 0n)
              : NOTATIONS[notation](digits, factor * amount < 0n);
          if (layout === INDICATOR) return `${text};${isDebit ? 'D' : 'C'}`;
          return isDebit ? `;${text}` : text;
        });
        const dialect = {
          ...layout,
          decimal,
          thousands,
          minus: hasSides ? minus : null,
          negative: notation === 'leading' ? [] : [notation],
          negate: isNegated ? ['value'] : [],
        };
        expect(amounts(dialect, ...rows)).toEqual(entries.map(({ cents }) => formatDecimal(cents, 2)));
      }),
      { seed: 1, numRuns: 200 },
    );
  });

  it.each(['Europe/Dublin', 'America/St_Johns', 'Australia/Lord_Howe', 'Africa/Casablanca', 'Asia/Tehran'])(
    'for times and their days in %s',
    (zone) => {
      // Swedish writes a local time as yyyy-MM-dd HH:mm:ss.
      const clock = new Intl.DateTimeFormat('sv-SE', {
        timeZone: zone,
        dateStyle: 'short',
        timeStyle: 'medium',
      });
      const seconds = fc.noBias(fc.integer({ min: -2_500_000_000, max: 4_000_000_000 }));
      const instants = fc
        .sample(seconds, { seed: 1, numRuns: 200 })
        .map((second) => 1000 * second)
        .filter((at) =>
          [-60, -30, 30, 60].every((by) => clock.format(at + 60_000 * by) !== clock.format(at)),
        );
      const local = instants.map((instant) => clock.format(instant));
      const utc = instants.map((instant) => new Date(instant).toISOString().replace('.000', ''));
      expect(times({ zone }, ...local)).toEqual(utc);
      for (const texts of [local, utc])
        expect(days({ zone, dateFromTime: true }, ...texts)).toEqual(local.map((text) => text.slice(0, 10)));
    },
  );
});
