import { afterAll, describe, expect, it } from 'vitest';
import { noticeText } from '../../../../src/sources/notice.js';
import { decode } from '../../../../src/sources/readers/xlsx/decoder.js';
import type { DecoderTask } from '../../../../src/sources/sandbox/open.js';
import { SourceFile } from '../../../../src/sources/source-file.js';
import type { SourceRow } from '../../../../src/sources/source-row.js';
import { Folder } from '../../../cli/folder.js';
import { cellOf, FIRST_CUSTOM_STYLE, sheetOf, type WorkbookExtras, writeWorkbook } from '../../forms.js';

const folder = new Folder();
afterAll(() => folder.remove());

/** Decodes a sheet of one row in this process. */
async function rowOf(cells: string[], strings = '', acceptsFloats = false): Promise<SourceRow> {
  const path = writeWorkbook(folder.at('row.xlsx'), sheetOf([cells]), 0, strings);
  const file = new SourceFile(path);
  try {
    return (await decode(file, { path, skipLines: 0, acceptsFloats } as DecoderTask)).header;
  } finally {
    file.close();
  }
}

const BODIES = [
  '<t>手数料</t>',
  '<r><t>手</t></r><r><rPr><b/></rPr><t>数料</t></r>',
  '<t>手数</t><r><t>_x6599_</t></r>',
];
const PHONETICS = [
  '',
  '<rPh sb="0" eb="3"><t>テスウリョウ</t></rPh><phoneticPr fontId="1"/>',
  '<rPh sb="0" eb="1"><r><t>テ</t></r></rPh><rPh sb="1" eb="3"><r><t>スウ</t></r><t>リョウ</t></rPh>',
];
const TEXTS = BODIES.flatMap((body) => PHONETICS.flatMap((hint) => [body + hint, hint + body]));

it.each(['', '<f>Z9</f>'])('rich text is read without its phonetic runs, after %j', async (formula) => {
  const cells = TEXTS.flatMap((text, i) => [
    `<c t="s">${formula}<v>${i}</v></c>`,
    `<c t="s">${formula}<v>${i}</v><is>${text}</is></c>`,
    `<c t="str">${formula}<v>手数料</v><is>${text}</is></c>`,
    `<c t="inlineStr">${formula}<is>${text}</is></c>`,
    `<c t="inlineStr">${formula}<v>0</v><is>${text}</is></c>`,
    `<c t="inlineStr">${formula}<is>${text}</is><v>0</v></c>`,
  ]);
  const row = await rowOf(cells, TEXTS.map((text) => `<si>${text}</si>`).join(''));
  expect(row.cells).toEqual(cells.map(() => '手数料'));
  expect(row.cellErrors).toBeUndefined();
});

it.each([
  ['<c t="inlineStr"><v>47</v><is><t>47</t></is></c>', '47', false],
  ['<c t="inlineStr"><v>47</v></c>', '47', false],
  ['<c t="inlineStr"><v>47</v><is><t/></is></c>', '', false],
  ['<c t="inlineStr"><f>""</f><is><t/></is></c>', '', false],
  ['<c><v>47.5</v><is><t>47,50</t></is></c>', '47.5', true],
  ['<c t="n"><is><t>47</t></is><v>47</v></c>', '47', true],
  ['<c><f>40+7</f><v>47</v><is><r><t>4</t></r><r><t>7</t></r></is></c>', '47', true],
  ['<c t="b"><v>1</v><is><t>WAHR</t></is></c>', 'true', false],
  ['<c><v/><is><t>0047</t></is></c>', '0047', false],
  ['<c t="s"><is><t>0</t></is></c>', '0', false],
  ['<c><v>47</v><extLst><ext><t>1</t><v>2</v></ext></extLst></c>', '47', true],
])('the cell type decides which content of %s is read', async (cell, text, isTyped) => {
  const row = await rowOf([cell, '<c><v>1</v></c>'], '<si><t>shared</t></si>');
  expect(row).toEqual({ line: 1, cells: [text, '1'], typed: [isTyped, true] });
});

it('an inline text hides neither an error nor a formula without a result', async () => {
  const row = await rowOf(['<c t="e"><is><t>#N/A</t></is></c>', '<c><f>A1</f><is/></c>']);
  expect([...row.cellErrors!.values()].join()).toMatch(/an error.*yet to be computed/);
});

it('"floats": "round" accepts excess digits, but not a malformed number', async () => {
  const cells = ['<c><v>0.30000000000000004</v></c>', '<c><v>0x10</v></c>', '<c s="1"><v>45657</v></c>'];
  expect((await rowOf(cells)).cellErrors!.get(0)).toContain('"floats": "round"');
  const row = await rowOf(cells, '', true);
  expect([...row.cellErrors!.keys()]).toEqual([1]);
  expect(row.floats!.get(0)).toBe('spreadsheet');
  expect(row.floats!.has(2)).toBe(false);
});

/** Decodes a sheet with one column of cells, and returns the text or the fault of each. */
async function readColumn(cells: string[], formats: string[], settings: Partial<DecoderTask> = {}) {
  const sheet = sheetOf([cellOf('text', 'balance'), ...cells].map((cell) => [cell]));
  return readFirstColumn(writeWorkbook(folder.at('column.xlsx'), sheet, 0, '', formats), settings);
}

async function readFirstColumn(path: string, settings: Partial<DecoderTask> = {}) {
  const file = new SourceFile(path);
  try {
    const task = { path, skipLines: 0, footerRows: 0, nullWords: [], ...settings };
    const batches = (await decode(file, task as DecoderTask)).batches(new Set([0]));
    const rows: SourceRow[] = [];
    let step = await batches.next();
    for (; !step.done; step = await batches.next()) rows.push(...(step.value as SourceRow[]));
    return {
      cells: rows.map((row) => row.cellErrors?.get(0) ?? row.cells[0]),
      notices: step.value.map(noticeText),
    };
  } finally {
    file.close();
  }
}

describe('the formats of one column', () => {
  const numbers = (formats: string[], value = 500) =>
    formats.map((_, i) => `<c s="${FIRST_CUSTOM_STYLE + i}"><v>${value}</v></c>`);
  const readFormats = (formats: string[], settings = {}) => readColumn(numbers(formats), formats, settings);

  it.each([
    ['0.00" Dr"', '0.00" Cr"'],
    ['""0.00\\ \\D\\r', '""0.00\\ \\C\\r'],
    ['General" S"', 'General" H"'],
    ['"$"0.00" Dr"', '"$"0.00" Cr"'],
    ['General', '0.00" Cr"'],
    ['"$"0.00" Dr"', '0.00'],
    ['0.00" Dr";0.00" Cr"', '0.00" Cr";0.00" Dr"'],
    ['0.00', '\\-0.00'],
    ['0.00', '0.00\\-'],
    ['0.00', '\\(#,##0.00\\)'],
    ['[$€-2]0.00', '[$£-809]0.00'],
    ['0.00\\ [$CHF]', '0.00" SEK"'],
  ])('may not be both %s and %s, unless units are ignored', async (...formats) => {
    expect((await readFormats(formats)).cells).toEqual([
      '500',
      expect.stringContaining('"ignoreUnits": true'),
    ]);
    expect(await readFormats(formats, { ignoreUnits: true })).toEqual({ cells: ['500', '500'], notices: [] });
  });

  it('keep their currency across a number without one', async () => {
    const { cells } = await readFormats(['0', '"€"0', '0', '"£"0']);
    expect(cells).toEqual(['500', '500', '500', expect.stringContaining('another sign or currency')]);
  });

  it.each([
    [['_("$"* #,##0.00_);_("$"* \\(#,##0.00\\);_("$"* "-"??_);_(@_)', '"$"#,##0.00', '[$$-409]0.00'], '$'],
    [['_-* #,##0.00\\ "€"_-;\\-* #,##0.00\\ "€"_-', '_-* #,##0.00\\ _€_-', '#,##0.00\\ [$€-407]'], '€'],
    [['"$"#,##0', '"$"#,##0,"K"', '"$"0.0,,"M"'], '$'],
    [['#,##0.00" Dr";#,##0.00" Cr"'], 'Dr'],
    [['"C$"0.00'], 'C$'],
    [['"S/"0.00'], 'S'],
    [['0.0" h"'], 'h'],
    [['"€"0.00', '"€"#,##0\\,\\-', '"€"0\\.\\-'], '€'],
    [['#,##0.00;[Red]\\-#,##0.00', '#,##0.00_);[Red]\\(#,##0.00\\)', '[$-409]0.00'], null],
    [['0.00%', '0.00E+00', '# ?/?', '@', '0.0,,,"Cr"'], null],
  ])('may be General and %j, with a notice of the unit %s', async (codes, unit) => {
    const formats = ['General', ...codes, 'General'];
    const { cells, notices } = await readFormats(formats);
    expect(cells).toEqual(formats.map(() => '500'));
    expect(notices).toEqual(unit ? [expect.stringContaining(`without the "${unit}"`)] : []);
  });

  it('may show a zero with any sign', async () => {
    const formats = ['0.00" Dr"', '0', '0.00" Cr"'];
    const cells = [numbers(formats)[0]!, ...numbers(formats, 0)];
    expect((await readColumn(cells, formats)).cells).toEqual(['500', '0', '0', '0']);
  });
});

it('reads #N/A as a text, and another error only if it is a word for null', async () => {
  const cells = ['#N/A', '#DIV/0!', '#REF!'].map((name) => `<c t="e"><f>A1</f><v>${name}</v></c>`);
  expect((await readColumn(cells, [], { nullWords: ['#REF!'] })).cells).toEqual([
    '#N/A',
    expect.stringContaining('"nulls": ["#DIV/0!"]'),
    '#REF!',
  ]);
});

describe('a merged cell', () => {
  /** Reads rows that are separated by slashes. Only their first column is needed. */
  function readMerged(rows: string, range: string, settings = {}) {
    const cells = rows.split('/').map((row) => row.split(',').map((text) => cellOf('text', text || null)));
    const merges = `<mergeCells><mergeCell ref="${range}"/></mergeCells></worksheet>`;
    const sheet = sheetOf(cells).replace('</worksheet>', merges);
    return readFirstColumn(writeWorkbook(folder.at('merged.xlsx'), sheet), settings);
  }

  it.each([
    ['account,id/1001,P1/,P2/2002,P3', 'A2:A3'],
    ['account,id/1001,P1/1001,P2/,/,P3', 'A2:A5'],
    ['account,,id/1001,,P1/,,P2', 'A2:B3'],
  ])('is refused over a record without its value, in %s', async (rows, range) => {
    await expect(readMerged(rows, range)).rejects.toThrow(new RegExp(`${range} .*merge_cells=False`));
  });

  it.each([
    ['every record stores its value', 'account,id/1001,P1/1001,P2/,P3', 'A2:A3', {}],
    ['one record is two rows tall', 'account,id/1001,P1/,/,P2', 'A2:A3', {}],
    ['it is empty', 'account,id/,P1/,P2', 'A2:A3', {}],
    ['its column is not needed', 'account,memo,id/1001,rent,P1/,,P2', 'B2:B3', {}],
    ['it is in the header', 'account,id/,P1', 'A1:A2', {}],
    ['it covers only the footer', 'account,id/1001,P1/,Total', 'A2:A3', { footerRows: 1 }],
  ])('gets only a notice if %s', async (_, rows, range, settings) => {
    const { notices } = await readMerged(rows, range, settings);
    expect(notices).toEqual([expect.stringContaining(`at ${range}`)]);
  });
});

describe('a workbook', () => {
  const FORMULA = sheetOf([[cellOf('text', 'gross')], ['<c><f>100*1.19</f><v>0</v></c>']]);
  const readWith = (extras: WorkbookExtras) =>
    readFirstColumn(writeWorkbook(folder.at('book.xlsx'), FORMULA, 0, '', [], extras), { sheet: 'Book' });

  it.each(['fullCalcOnLoad="1"', 'calcMode="manual" calcOnSave="0"', 'calcCompleted="0"'])(
    'with %s has no results of formulas',
    async (calculation) => {
      expect((await readWith({ calculation })).cells).toEqual([
        expect.stringContaining('yet to be computed'),
      ]);
    },
  );

  it.each(['calcMode="manual"', 'calcOnSave="0"'])('with %s alone has results', async (calculation) => {
    expect((await readWith({ calculation })).cells).toEqual(['0']);
  });

  it('gets a notice of the other sheets that have rows, or are unreadable', async () => {
    const otherSheets = {
      Pending: sheetOf(Array.from({ length: 5000 }, () => [cellOf('text', 'P9')])),
      Blank: sheetOf([['<c s="1"/>']]),
      Fees: sheetOf([[cellOf('integer', '5')]]),
      Damaged: '<worksheet>',
    };
    expect((await readWith({ otherSheets })).notices.at(-1)).toBe(
      'only this sheet is read, and not "Pending", "Fees", "Damaged"',
    );
    expect((await readWith({ otherSheets: { Blank: otherSheets.Blank } })).notices.join()).not.toMatch(
      /only/,
    );
  });
});

describe('times', () => {
  const STYLES = { day: 1, moment: 2, time: 3 };
  const MARCH_1 = 46_447;
  const DAY_MICROSECONDS = 86_400e6;
  const serialCell = (serial: string, style = STYLES.moment) => `<c s="${style}"><v>${serial}</v></c>`;
  const isoCell = (text: string, style: number) => `<c t="d" s="${style}"><v>${text}</v></c>`;
  /** Returns the milliseconds since the start of 1 March 2027 of the text of a cell. */
  const sinceMarch1 = (cell?: string) => Date.parse(`${cell}Z`) - Date.parse('2027-03-01');
  /** Writes microseconds since the start of that day with 16 digits, as pandas does. */
  const pandasCell = (microseconds: number) =>
    serialCell((MARCH_1 + microseconds / DAY_MICROSECONDS).toPrecision(16));

  it('lose the final Z that SheetJS appends, with a notice, but keep an offset', async () => {
    const texts = ['2027-03-01T09:30:15.000Z', '2027-03-01T00:00:00.000Z', '2027-03-01T09:30:15+01:00'];
    const { cells, notices } = await readColumn(
      texts.map((text) => isoCell(text, STYLES.moment)),
      [],
    );
    expect(cells).toEqual(['2027-03-01T09:30:15.000', '2027-03-01T00:00:00.000', texts[2]]);
    expect(notices).toEqual([expect.stringContaining('"zone" must be "Z"')]);
  });

  it('in ISO 8601 are days if they are midnights that are shown as days', async () => {
    const midnight = isoCell('2027-03-01T00:00:00.000Z', STYLES.day);
    expect(await readColumn([midnight], [])).toEqual({ cells: ['2027-03-01'], notices: [] });
    const morning = isoCell('2027-03-01T09:30:00', STYLES.day);
    expect(await readColumn([morning], [])).toEqual({ cells: ['2027-03-01T09:30:00'], notices: [] });
  });

  it.each([false, true])(
    'with eight decimals or 15 digits are exact, if dropMicroseconds is %s',
    async (dropMicroseconds) => {
      const times = Array.from({ length: 500 }, (_, i) => 86_399_999 - 171_113 * i);
      for (const decimals of [8, 10]) {
        const serials = times.map((time) => serialCell((MARCH_1 + time / 86_400_000).toFixed(decimals)));
        const { cells } = await readColumn(serials, [], { dropMicroseconds });
        expect(cells.map(sinceMarch1)).toEqual(times);
      }
      const { cells } = await readColumn([serialCell('0.43090278', STYLES.time)], [], { dropMicroseconds });
      expect(cells).toEqual([expect.stringMatching(/^10:20:30(\.000)?$/)]);
    },
  );

  it('with microseconds are refused with the setting that reads them', async () => {
    const { cells } = await readColumn([pandasCell(123_456), serialCell('0.500000001', STYLES.time)], []);
    expect(cells).toEqual(Array(2).fill(expect.stringContaining('"dropMicroseconds": true')));
  });

  it('lose their microseconds as texts do, up to the 998th of a millisecond', async () => {
    const all = Array.from({ length: 5000 }, (_, i) => 123_456 + 17_000_001 * i);
    const times = all.filter((time) => time % 1000 < 999);
    const { cells } = await readColumn(times.map(pandasCell), [], { dropMicroseconds: true });
    expect(cells.map(sinceMarch1)).toEqual(times.map((time) => Math.floor(time / 1000)));
  });

  it.each([1, 5, 300])('stay on their day %i microseconds before midnight', async (early) => {
    const { cells } = await readColumn([pandasCell(DAY_MICROSECONDS - early)], [], {
      dropMicroseconds: true,
    });
    expect(cells).toEqual(['2027-03-01T23:59:59.999']);
  });
});

it('a number has one text, however it is stored', async () => {
  const stored = [
    '0',
    '-0',
    '0.0',
    '0.5',
    '-0.05',
    '.5',
    '010',
    '10',
    '1.50',
    '+7',
    '1e2',
    '999999999999999',
  ];
  const { cells } = await rowOf(stored.map((text) => `<c><v>${text}</v></c>`));
  expect(cells).toEqual(stored.map((text) => String(Number(text))));
});
