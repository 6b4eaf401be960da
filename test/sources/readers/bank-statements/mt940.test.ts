import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { noticeText } from '../../../../src/sources/notice.js';
import {
  bankStatementTable,
  Diagnostics,
} from '../../../../src/sources/readers/bank-statements/bank-statement.js';
import { MT940_TEXTS, parseMt940 } from '../../../../src/sources/readers/bank-statements/mt940.js';

function read(text: string) {
  const diagnostics = new Diagnostics('a.sta');
  const { info, rows } = bankStatementTable('mt940', parseMt940(text, diagnostics), MT940_TEXTS, diagnostics);
  return {
    rows: rows.map(({ cells }) => Object.fromEntries(info.header.cells.map((name, c) => [name, cells[c]]))),
    notices: diagnostics.notices.map(noticeText).join('\n'),
  };
}

function refusalOf(text: string): { line: number; reason: string } {
  try {
    read(text);
  } catch (error) {
    return (error as { detail: { line: number; reason: string } }).detail;
  }
  throw new Error('the statement was accepted');
}

/** Returns a statement whose balance rises by 25. 8 June 2026 is a Monday. */
const statement = (entry: string, opening = '260608', closing = '260609') =>
  `:20:X\n:25:42\n:28C:1\n:60F:C${opening}EUR5,\n:61:${entry}\n:62F:C${closing}EUR30,\n-\n`;
const HEAD = '2606090609C25,';

describe('an MT940 entry without an entry date', () => {
  it.each([
    ['valued back', '260529', '260608', '260609', '2026-06-09', /daily statement/],
    ['valued on the opening day', '260608', '260608', '260609', '2026-06-09', /daily statement/],
    ['valued forward', '260611', '260609', '260609', '2026-06-09', /daily statement/],
    ['after a weekend', '260606', '260605', '260608', '2026-06-08', /daily statement/],
    ['within three weekdays', '260609', '260608', '260611', '2026-06-09', /value date, which may be wrong/],
    ['valued before a month', '260520', '260531', '260630', '2026-06-30', /last of.*may be wrong/],
    ['between undated balances', '260520', '000000', '000000', '2026-05-20', /may be wrong/],
  ])('is dated with a notice when %s', (_, value, opening, closing, booked, notice) => {
    const { rows, notices } = read(statement(`${value}C25,NTRFA`, opening, closing));
    expect(rows).toMatchObject([{ booked }]);
    expect(notices).toMatch(notice);
  });

  it('is dated by the period of all pages', () => {
    const first = statement('260603C25,NTRFA', '260531', '260630').replace(':62F:', ':62M:');
    const second = ':25:42\n:60M:C260630EUR30,\n:61:260617C1,NTRFB\n:62F:C260630EUR31,\n';
    expect(read(first + second).rows).toMatchObject([{ booked: '2026-06-03' }, { booked: '2026-06-17' }]);
  });
});

describe('MT940 text', () => {
  it.each(['20', '21', '25', '28', '28C', '64'])('continues on a line that begins with :%s:', (tag) => {
    const { rows } = read(statement(`${HEAD}NTRFA\nat 08\n:${tag}:01\n:86:at 09\n:${tag}:02 till\n 4`));
    expect(rows).toMatchObject([{ details: `at 08:${tag}:01`, information: `at 09:${tag}:02 till 4` }]);
  });

  it('continues in a remark after the closing balance', () => {
    const text = statement(`${HEAD}NTRFA`).replace('-\n', ':86:printed at 17\n:25:09\n');
    expect(read(text).rows).toMatchObject([{ account: '42' }]);
  });

  it.each([
    '2606090609CR\n25,N123A',
    '2606090609CR 25,N123A',
    '26060\n90609C25,N123A',
    '2606090609C2\n5,N123A',
  ])('may have a break or space in field 61: %j', (entry) => {
    expect(read(statement(entry)).rows).toMatchObject([{ amount: '25.00000', reference: 'A', details: '' }]);
  });

  it('gives a notice if the type may be the beginning of a reference', () => {
    expect(read(statement(`${HEAD}INV20815`)).notices).toMatch(/reference has lost four characters/);
    expect(read(statement(`${HEAD}NTRF0815`)).notices).toBe('');
  });

  it('keeps @@ in a file with ordinary line ends', () => {
    const { rows } = read(statement(`${HEAD}NTRFA\n:86:a@@:60F:b`));
    expect(rows).toMatchObject([{ information: 'a@@:60F:b' }]);
  });

  it.each([
    ['N123815             Mira Holt', '815', 'Mira Holt'],
    ['N123INV 815         Mira Holt\nLeeds', 'INV 815', 'Mira Holt Leeds'],
    ['N123815             Mira//Holt', '815', 'Mira//Holt'],
    ['N123                Mira Holt', 'NONREF', 'Mira Holt'],
    ['N123Mira Holt and Sons', 'NONREF', 'Mira Holt and Sons'],
    ['N123NONREF Mira', 'NONREF', 'Mira'],
    ['N123815 Mira Holt and Sons', '815', 'Mira Holt and Sons'],
    ['N1231234567890123456Holt', '1234567890123456', 'Holt'],
    ['N123NL00BANK0123456789 Mira Holt', 'NL00BANK0123456789', 'Mira Holt'],
    ['N123815//B7              Mira Holt', 'B7', 'Mira Holt'],
    ['N123815//1234567890123456Mira Holt', '1234567890123456', 'Mira Holt'],
    ['N123815             //B7', 'B7', ''],
    ['N123815//1234567890123456AB7', '1234567890123456AB7', ''],
    ['\nNORA HOLT', 'NONREF', 'NORA HOLT'],
  ])('after a reference goes to the details alone: %j', (rest, reference, expected) => {
    const { rows, notices } = read(statement(HEAD + rest));
    const { details, ...unmasked } = rows[0]!;
    expect([unmasked.reference, details]).toEqual([reference, expected]);
    expect(JSON.stringify(unmasked) + notices).not.toMatch(/Mira|Holt|NORA/i);
  });
});

describe('MT940 amounts without a comma', () => {
  const whole = statement('2606090609C25NTRFA');

  it('are read if the balances show their unit, or the currency has no other', () => {
    for (const text of [whole, whole.replaceAll(',', '').replaceAll('EUR', 'JPY')])
      expect(read(text).rows).toMatchObject([{ amount: '25.00000' }]);
  });

  it.each([
    [whole.replaceAll(',', ''), /units or cents/],
    [statement(`${HEAD}NTRFA\n:61:2606090609C700NTRFB\n:61:2606090609D700NTRFC`), /units or cents/],
    [whole.replace('C25N', 'C2500N'), /closing balance is not/],
  ])('are refused if they could be cents', (text, reason) => {
    expect(refusalOf(text).reason).toMatch(reason);
  });
});

const gap = fc.constantFrom('', '', ' ', '\n');
const token = fc.stringMatching(/^[A-Z]{0,3}[0-9]{1,13}$/);
const entries = fc.record({
  cents: fc.oneof(
    fc.integer({ min: 1, max: 1e11 }),
    fc.integer({ min: 1, max: 999 }).map((n) => n * 100),
  ),
  mark: fc.constantFrom('C', 'D', 'RC', 'RD'),
  valueDay: fc.integer({ min: 10, max: 28 }),
  entryDate: fc.constantFrom('0616', '', '    '),
  funds: fc.constantFrom('', 'R'),
  form: fc.constantFrom('plain', 'padded', 'short'),
  code: fc.constantFrom('NTRF', 'N051', 'FCHG', ''),
  gaps: fc.tuple(gap, gap, gap, gap, gap),
  owner: fc.oneof(token, fc.constant('NONREF')),
  bank: fc.oneof(token, fc.constant('')),
  name: fc.constantFrom('', 'Holt', 'Mira Holt', 'HOLT & SONS'),
  isNameInline: fc.boolean(),
  narrative: fc.array(fc.constantFrom('Holt 12', ':28:15', ':20:', ':25:59 x', '-', '?20rent'), {
    maxLength: 4,
  }),
});
const statements = fc.record({
  entries: fc.array(entries, { minLength: 1, maxLength: 5 }),
  opening: fc.integer({ min: -1e9, max: 1e9 }),
  lineEnd: fc.constantFrom('\n', '\r\n', '\r', '@@', '@@\r\n'),
  hasBlocks: fc.boolean(),
});
type Drawn<T> = T extends fc.Arbitrary<infer Value> ? Value : never;
type Entry = Drawn<typeof entries>;

const signed = ({ cents, mark }: Entry) => (mark === 'D' || mark === 'RC' ? -cents : cents);

function writeAmount(cents: number, form: Entry['form']): string {
  const plain = (Math.abs(cents) / 100).toFixed(2).replace('.', ',');
  if (form === 'short') return plain.replace(/,00$|0$/, '').replace(/^0,/, ',');
  return form === 'padded' ? plain.padStart(20, '0') : plain;
}

function writeEntry(entry: Entry): string {
  const { code, owner, bank, name, gaps, narrative } = entry;
  const head = [`2606${entry.valueDay}`, entry.entryDate, entry.mark, entry.funds];
  const amount = writeAmount(entry.cents, entry.form);
  const type = code ? gaps[4] + code : owner === 'NONREF' ? '' : '    ';
  const last = bank || owner;
  const named = entry.isNameInline ? last.padEnd(16) + name : `${last}\n${name}`;
  const references = bank ? `${owner}//${named}` : named;
  const start = head.map((part, i) => part + gaps[i]).join('');
  return `:61:${start}${amount}${type}${references}\n:86:${['text', ...narrative].join('\n')}`;
}

function write({ entries, opening, lineEnd, hasBlocks }: Drawn<typeof statements>): string {
  const balance = (cents: number, day: string) =>
    `${cents < 0 ? 'D' : 'C'}${day}EUR${writeAmount(cents, 'padded')}`;
  const closing = entries.reduce((sum, entry) => sum + signed(entry), opening);
  const lines = [
    `${hasBlocks ? '{1:F01TEST}{2:I940TEST}{4:\n' : ''}:20:X\n:25:42\n:28C:1`,
    `:60F:${balance(opening, '260615')}`,
    ...entries.map(writeEntry),
    `:62F:${balance(closing, '260616')}`,
    hasBlocks ? '-}' : '-',
  ];
  return lines.join('\n').replaceAll('\n', lineEnd);
}

/** Statements in which the amounts without a comma, if there are any, do not cancel out. */
const sound = statements.filter(({ entries }) => {
  const whole = entries.filter(({ cents, form }) => form === 'short' && cents % 100 === 0);
  return whole.length === 0 || whole.reduce((sum, entry) => sum + signed(entry), 0) !== 0;
});

describe('random MT940 statements', () => {
  it('are read back exactly in every accepted variant', () => {
    const property = fc.property(sound, (drawn) => {
      const { rows, notices } = read(write(drawn));
      expect(rows).toMatchObject(
        drawn.entries.map((entry) => ({
          amount: `${(signed(entry) / 100).toFixed(2)}000`,
          booked: '2026-06-16',
          value_date: `2026-06-${entry.valueDay}`,
          reversal: String(entry.mark.startsWith('R')),
          reference: entry.bank || entry.owner,
          owner_reference: entry.owner.replace('NONREF', ''),
          code: entry.code,
          details: entry.name,
          information: `text${entry.narrative.join('')}`,
        })),
      );
      expect(notices.includes('no entry date')).toBe(drawn.entries.some((e) => e.entryDate !== '0616'));
      expect(notices).not.toMatch(/Holt/i);
    });
    fc.assert(property, { numRuns: 500, seed: 1 });
  });

  it.each<[string, (text: string) => string, RegExp]>([
    ['a lost entry', (text) => text.replace(':61:', ':86:'), /^:62F:/],
    ['a changed balance', (text) => text.replace('EUR0', 'EUR1'), /^:6[02]F:/],
    ['a lost mark', (text) => text.replace(/(:61:[^CD]*)[CD]/, '$1?'), /^:61:/],
    ['an impossible date', (text) => text.replace(':61:2606', ':61:2613'), /^:61:/],
    ['a thousands separator', (text) => text.replace(',', '.000,'), /^:60F:/],
    ['a lost account', (text) => text.replace(':25:42', ''), /^:20:/],
    ['a lost end', (text) => text.slice(0, text.indexOf(':62F:')), /^:20:/],
  ])('with %s are refused with the line and the remedy, and without a name', (_, damage, place) => {
    const property = fc.property(sound, (drawn) => {
      const text = damage(write(drawn));
      const { line, reason } = refusalOf(text);
      expect(text.split(drawn.lineEnd)[line - 1]).toMatch(place);
      expect(reason).toMatch(/export the statement again/);
      expect(reason).not.toMatch(/Holt/i);
    });
    fc.assert(property, { numRuns: 40, seed: 1 });
  });
});
