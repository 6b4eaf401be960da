// Follows the advice of schema inference literally, and judges the result by the raw cells.
import { describe, expect, it, onTestFinished } from 'vitest';
import { parseSchema, reconcile } from '../../src/index.js';
import { defineDialect, openSource, readSource } from '../../src/sources/index.js';
import { inferSchema } from '../../src/sources/inference/infer.js';
import { fieldNames } from '../../src/sources/inference/layout.js';
import { readSample, type TableSample } from '../../src/sources/inference/read-sample.js';
import { Folder } from '../cli/folder.js';

/** Returns a table with the key `id`, and these cells in the column `v`. Its delimiter must be part of any dialect. */
const table = (...cells: string[]): string => `id;v\n${cells.map((cell, i) => `K${i};${cell}\n`).join('')}`;

/** The files of some banks, which are called a, b and so on. */
class Exports {
  readonly #folder = new Folder();
  readonly #banks: string[];

  constructor(texts: readonly string[], dialects: readonly (object | null)[] = []) {
    onTestFinished(() => this.#folder.remove());
    this.#banks = [...'abcdef'].slice(0, texts.length);
    for (const [i, bank] of this.#banks.entries()) {
      this.#folder.write(`${bank}.csv`, texts[i]!);
      if (dialects[i]) this.#folder.write(`${bank}.csv.dialect.json`, { delimiter: ';', ...dialects[i] });
    }
  }

  /** Infers a schema from the first two rows and the outliers, accepts it, and reconciles. */
  async infer() {
    const samples: TableSample[] = [];
    for (const bank of this.#banks)
      samples.push(await readSample(bank, this.#folder.at(`${bank}.csv`), 2, samples));
    const { questions, dialects, ...definition } = inferSchema('x', samples, [samples[0]!.columns[0]!]);
    const schema = parseSchema(definition);

    const datasets = [];
    for (const { bank, dialectFile } of samples) {
      const dialect = defineDialect(dialectFile.declared ?? dialects[bank] ?? dialects['*']);
      const source = await openSource(this.#folder.at(`${bank}.csv`), { dialect });
      datasets.push([bank, (await readSource(schema, source)).dataset] as const);
    }
    const { breaks } = await reconcile({
      schema,
      datasets: Object.fromEntries(datasets),
      seed: 1,
      statistics: 'none',
    });

    const asked = questions.map(({ question }) => question).join('\n');
    const keys = breaks.map(({ key }) => Object.values(key!).join()).sort();
    return { fields: definition.fields, type: definition.fields.v?.type, asked, keys };
  }

  /** Saves the first dialect that each question spells out, and infers again. */
  async followAdvice() {
    const { asked } = await this.infer();
    for (const [, choice, path] of asked.matchAll(
      /save (.*) as .*(\w\.csv\.dialect\.json), and infer again/g,
    )) {
      this.#folder.write(path!, choice!.split(' or ')[0]!);
    }
    return this.infer();
  }
}

describe('the dialect that a question spells out', () => {
  // In each pair, the first row is equal and the second differs.
  it.each([
    [
      'timestamp',
      ['2030-03-04T10:00:00Z', '2030-03-04T11:00:00Z'],
      ['2030-03-04 10:00:00', '2030-03-04 11:00:01'],
    ],
    ['timestamp', ['2030-03-25T10:00:00Z', '2030-03-04T11:00:00Z'], ['25/03/2030 10:00', '03/04/2030 11:00']],
    ['timestamp', ['2030-03-04T10:00:00Z', '2030-03-05T10:00:00Z'], ['04/03/2030 10:00', '05/03/2030 11:00']],
    [
      'timestamp',
      ['2030-03-04T10:00:00.123Z', '2030-03-04T11:00:00Z'],
      ['2030-03-04T10:00:00.123456Z', '2030-03-04T11:00:00.001Z'],
    ],
    ['timestamp', ['2030-03-04T00:00:00Z', '2030-03-04T11:00:00Z'], ['2030-03-04', '2030-03-04 12:00:00']],
    [
      'timestamp',
      ['2030-03-04T00:00:00Z', '2030-03-04T11:00:00Z'],
      ['2030-03-04 00:00:00', '2030-03-04 00:00:00'],
    ],
    ['date', ['2030-03-04', '2030-03-05'], ['2030-03-04 00:00:00.000', '2030-03-06 00:00:00.000']],
    ['date', ['2030-03-04', '2030-03-05'], ['2030-03-04T00:00:00+09:00', '2030-03-06T00:00:00+09:00']],
    ['date', ['2030-03-04', '2030-03-05'], ['2030-03-04 10:00:00', '2030-03-06 10:00:00']],
    ['date', ['2030-03-04 00:00', '2030-03-05 00:00'], ['04.03.2030 00:00:00', '06.03.2030 00:00:00']],
  ])('makes a %s of %j and %j at once', async (type, a, b) => {
    const files = new Exports([table(...a), table(...b)]);
    expect((await files.infer()).type).toBe('string');

    const answered = await files.followAdvice();
    expect(answered).toMatchObject({ type, keys: ['K1'] });
    expect(answered.asked).not.toMatch(/save|does not read|no one type/);
  });

  it.each([
    ['decimal', ['1250.5', '-7'], ['$1,250.50', '$7.00']],
    ['decimal', ['-1250.5', '7'], ['-1.250,50 EUR', '7,01 EUR']],
    ['integer', ['-5', '6'], ['-US$5', '7']],
  ])('is not needed to make a %s of %j and %j, but the currency is a question', async (type, a, b) => {
    const proposed = await new Exports([table(...a), table(...b)]).infer();
    expect(proposed).toMatchObject({ type, keys: ['K1'] });
    expect(proposed.asked).toContain('Are those of all files in that currency');
  });

  it('also removes the currency of amounts whose separator is in doubt', async () => {
    const files = new Exports([table('1250', '7'), table('$1,250', '$8')]);
    expect((await files.infer()).asked).toMatch(/save .*"replace":"\$".*"thousands":","/);
    expect((await files.followAdvice()).type).toMatch(/integer|decimal/);
  });

  it.each([3, 6])('is right for each of %i files', async (banks) => {
    const cells = ['2030-03-04', '2030-03-04 00:00:00', '04.03.2030 00:00'];
    const texts = Array.from({ length: banks }, (_, i) => table(cells[i % 3]!, 'N/A'));
    expect(await new Exports(texts).followAdvice()).toMatchObject({ type: 'date', keys: [] });
  });

  it('has the settings of all columns, and keeps those that were declared', async () => {
    const plain = 'id;Net Amount;day;time\nK;1250.5;2030-03-25;2030-03-04T01:00:00.123Z\n';
    const local = 'id;Net Amount;day;time\nK;*1250.50;25.03.2030 00:00;2030-03-04 10:00:00.123456\n';
    const declared = { zone: 'Asia/Tokyo', normalise: { net_amount: [{ dropPrefix: '*' }] } };
    const { fields, keys } = await new Exports([plain, local], [null, declared]).followAdvice();
    expect(Object.values(fields).map(({ type }) => type)).toEqual(['string', 'decimal', 'date', 'timestamp']);
    expect(keys).toEqual([]);
  });

  it.each([
    ['2030-03-04 00:00:00', '2030-03-04 10:00:00'],
    ['2030-03-04 10:00:00', '2030-03-04 10:00:00.123456'],
    ['2030-03-04T10:00:00Z', '2030-03-04 10:00:00'],
    ['2030-03-04 10:00:00', '2030-03-04'],
    ['03/04/2030 10:00', '03/25/2030 10:00'],
    ['', '2030-03-04 10:00:00'],
  ])('reads %j and, beyond the sample, %j', async (usual, late) => {
    const text = table(usual, usual, usual, usual, late);
    expect((await new Exports([text, text]).followAdvice()).type).toBe('timestamp');
  });

  it('says that its zone is only an example', async () => {
    const text = table('2030-03-04 10:00:00');
    expect((await new Exports([text, text]).infer()).asked).toMatch(/"zone":"Z".*replace "Z"/);
  });

  it.each([
    [['$5.00'], ['€5.00']],
    [
      ['$5.00', '$6.00', '$7.00', '€8.00'],
      ['5.00', '6.00', '7.00', '8.00'],
    ],
    [['INV 5'], ['5']],
  ])('never removes what tells %j from %j', async (a, b) => {
    const { type, asked } = await new Exports([table(...a), table(...b)]).followAdvice();
    expect(type).toBe('string');
    expect(asked).not.toContain('normalise');
  });
});

describe('a dialect file', () => {
  const BOTH = { zone: 'Asia/Tokyo', dateFromMidnight: true };

  it('tells equal times in two zones apart', async () => {
    const texts = [
      table('2030-03-04 10:00', '2030-03-04 10:00'),
      table('2030-03-04 19:00', '2030-03-04 10:00'),
    ];
    const files = new Exports(texts, [{ zone: 'Z' }, { zone: 'Asia/Tokyo' }]);
    expect(await files.infer()).toMatchObject({ type: 'timestamp', keys: ['K1'] });
  });

  it.each([
    ['2030-03-04', {}],
    ['2030-03-04', BOTH],
    ['2030-03-04 00:00', { dateFromMidnight: true }],
  ])('with a zone makes dates of midnights if another file has %s and %j', async (cell, dialect) => {
    const files = new Exports([table(cell), table('2030-03-04 00:00:00')], [dialect, BOTH]);
    expect(await files.infer()).toMatchObject({ type: 'date', keys: [] });
  });

  it('raises a question if midnights in all files could be either type', async () => {
    const text = table('2030-03-04 00:00:00');
    const { type, asked } = await new Exports([text, text], [BOTH, BOTH]).infer();
    expect(type).toBe('timestamp');
    expect(asked).toContain('All times are midnights');
  });

  it('with dateFromTime drops no times that all files have', async () => {
    const dialect = { dateFromTime: true };
    const files = new Exports([table('2030-03-04 10:00'), table('2030-03-04 11:00')], [dialect, dialect]);
    expect((await files.infer()).keys).toEqual(['K0']);
    expect(await files.followAdvice()).toMatchObject({ type: 'timestamp', keys: ['K0'] });
  });

  it('leads to the refusal of a time that its zone repeats, and not to the same question', async () => {
    const files = new Exports([table('2030-10-27 02:30')], [{ zone: 'Europe/Berlin' }]);
    await expect(files.infer()).rejects.toThrow('occurs twice');
  });

  it('names the fields as the draft does, also if their headers have no Latin letter', async () => {
    const plain = 'номер;имя;сумма\nA;x;1.5\nB;y;2.5\nC;z;3.125\n';
    const reordered = 'сумма;номер;имя\n₽1.5;A;x\n₽2.5;B;y\n₽3.125;C;z\n';
    const dialect = { decimal: '.', normalise: { field_3: [{ replace: '₽', with: '' }] } };
    const { fields, keys } = await new Exports(
      [plain.replace('3.125', '3.5'), reordered],
      [null, dialect],
    ).infer();
    expect(fields.field_3).toMatchObject({ type: 'decimal', scale: 3, columns: ['сумма'] });
    expect(keys).toEqual(['C']);
  });

  it.each(['id', 'ref'])('applies its steps for %s to a key that has two headers', async (field) => {
    const texts = ['id;v\n1;x\n2;y\n', 'ref;v\nNO-1;x\nNO-2;z\n'];
    const dialect = { normalise: { [field]: [{ dropPrefix: 'NO-' }] } };
    const { fields, keys, asked } = await new Exports(texts, [null, dialect]).infer();
    expect(Object.keys(fields).sort()).toEqual([field, 'v']);
    expect(fields[field]!.type).toBe('integer');
    expect(asked).toContain('has mostly the same values');
    expect(keys).toEqual(['2']);
  });

  it('applies nulls and impliedDecimals to a header of several words', async () => {
    const texts = [
      'id;Due Day;Net Sum\nA;2030-03-04;1.50\nB;;2.00\n',
      'id;Due Day;Net Sum\nA;2030-03-04;150\nB;open;200\n',
    ];
    const dialect = { nulls: { due_day: ['open'] }, impliedDecimals: { net_sum: 2 } };
    const { fields, keys, asked } = await new Exports(texts, [null, dialect]).infer();
    expect(fields.due_day!.type).toBe('date');
    expect(asked).not.toContain('in cents');
    expect(keys).toEqual([]);
  });
});

describe('the headers of two files', () => {
  const namesOf = (...headers: string[]) => new Set(fieldNames(headers.map((header) => [header])).flat());

  it.each([
    ['100', '-100'],
    ['100', '−100'],
    ['100', '100-'],
    ['100', '(100)'],
    ['1.250', '1,250'],
    ['EUR 100', 'EUR -100'],
    ['EUR 100', '-EUR100'],
    ['100 EUR', '100- EUR'],
    ['Shock 100bp', 'Shock –100bp'],
  ])('%s and %s are two fields', (a, b) => expect(namesOf(a, b).size).toBe(2));

  it.each([
    ['-100', ' -100'],
    ['address-1', 'Address_1'],
    ['Balance 2030-03', 'balance_2030_03'],
    ['Balance - 2030', 'Balance (2030)'],
  ])('%s and %s are one field', (a, b) => expect(namesOf(a, b).size).toBe(1));

  it.each([
    ['OrderDate', 'order_date'],
    ['order_date', 'OrderDate'],
    ['ORDERDATE', 'OrderDate', 'Order Date'],
  ])('%s and %s are the field order_date', (...headers) => {
    expect([...namesOf(...headers)]).toEqual(['order_date']);
  });

  it('stay two fields if one file has both', () => {
    expect(fieldNames([['OrderDate', 'order_date'], ['order_date']])).toEqual([
      ['orderdate', 'order_date'],
      ['order_date'],
    ]);
  });

  it('give a dialect the name that a later file spells, also in the search for outliers', async () => {
    const texts = ['id;NetSum\nA;open\nB;1.5\nC;1.5\nD;1.25\n', 'id;net_sum\nA;\nB;1.5\nC;1.5\nD;1.5\n'];
    const { keys } = await new Exports(texts, [{ nulls: { net_sum: ['open'] } }]).infer();
    expect(keys).toEqual(['D']);
  });

  it('cause breaks if they are first rows whose amounts have opposite signs', async () => {
    const { keys } = await new Exports(['P0;5000.50\nP1;10.50\n', 'P0;-5000.50\nP1;10.50\n']).infer();
    expect(keys).toContain('P1');
  });
});

describe('a boolean that another file writes in other words', () => {
  const booleans = table('true', 'false', 'false', 'false');

  it.each([
    ['t', 'f'],
    ['Y', 'N'],
    ['1', '0'],
  ])('is equal to %s or %s, and a real difference remains', async (yes, no) => {
    const { type, keys } = await new Exports([table(yes, no, no, yes), booleans]).infer();
    expect({ type, keys }).toEqual({ type: 'boolean', keys: ['K3'] });
  });

  it('may have a null word beyond the sample', async () => {
    const { keys } = await new Exports([
      table('t', 'f', 'f', '\\N'),
      table('true', 'false', 'false', ''),
    ]).infer();
    expect(keys).toEqual([]);
  });

  it.each([
    ['in the sample', ['N', 'F', 'N', 'F']],
    ['beyond the sample', ['Y', 'N', 'N', 'F']],
    ['after empty cells', ['', '', 'N', 'F']],
  ])('stays a text if a column has both N and F %s', async (_, cells) => {
    const { type, keys } = await new Exports([booleans, table(...cells), table('Y', 'N', 'N', 'N')]).infer();
    expect(type).toBe('string');
    expect(keys).toContain('K3');
  });

  it('is not proposed if no file has booleans', async () => {
    expect((await new Exports([table('N', 'N'), table('F', 'F')]).infer()).keys).toEqual(['K0', 'K1']);
  });
});

it('gives a remedy for a stray delimiter, and says what skipping its row would lose', async () => {
  const folder = new Folder();
  onTestFinished(() => folder.remove());
  folder.write('a.csv', 'id,town\n1,Bonn\n2,Kiel\n3,Halle, Saale\n');
  const { questions } = inferSchema('x', [await readSample('a', folder.at('a.csv'), 10, [])]);
  const asked = questions.map(({ question }) => question).join('\n');
  expect(asked).toMatch(/Line 4 .* enclose it in quotes\..* not compared/);
});
