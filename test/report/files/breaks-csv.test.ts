import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { breaksCsv } from '../../../src/report/files/breaks-csv.js';
import {
  breakSortKey,
  compareKeyText,
  sortedBreaks,
  URGENCY,
} from '../../../src/report/model/break-order.js';
import type { NamedBreak, NamedSide } from '../../../src/report/model/outcome-details.js';
import { parseCsv } from '../../../src/sources/dialects/csv-parser.js';

const common: NamedBreak = {
  id: 'ff00',
  key: '1',
  keyText: '1',
  state: 'unresolved',
  field: null,
  reason: 'r',
  holders: ['a', 'b'],
  dissenters: [],
  sides: [],
  support: 2,
};
const side = (banks: string[], changes: Partial<NamedSide>): NamedSide => ({
  banks,
  holds: 'other',
  hasRecord: true,
  value: null,
  ...changes,
});
const text = (breaks: readonly NamedBreak[], style = {}): string => [...breaksCsv(breaks, style)].join('');
/** The cells of each break, by column. */
const cellsOf = (breaks: readonly NamedBreak[], style = {}): Record<string, string>[] => {
  const [head, ...rows] = [...parseCsv(text(breaks, style))].map(({ cells }) => cells);
  return rows.map((cells) => Object.fromEntries(head!.map((column, i) => [column, cells[i]!])));
};
const sides = [
  side(['a'], { holds: 'agreed', value: '7.00' }),
  side(['b'], { value: '-9.00' }),
  side(['c'], { holds: 'none', hasRecord: false }),
  side(['d'], { holds: 'hidden' }),
];

describe('breaks.csv', () => {
  it('lists unresolved breaks first, then sorts by key, and joins holders with semicolons', () => {
    const breaks: NamedBreak[] = [
      { ...common, key: '10', field: 'name' },
      { ...common, key: '9' },
      { ...common, state: 'divergent', reason: 'says "x"' },
    ];
    expect(text(breaks)).toBe(
      'key,field,state,reason,holders,support,about,agreed,dissenters,sides,key_text,bank,mine,mine_is,candidates,difference,within_tolerance\n' +
        '9,,unresolved,r,a;b,2,,,,,1,,,,,,\n' +
        '10,name,unresolved,r,a;b,2,,,,,1,,,,,,\n' +
        '1,,divergent,"says ""x""",a;b,2,,,,,1,,,,,,\n',
    );
  });

  it('names an unvouched key by its id, and gives its text in key_text if it is known', () => {
    const unvouched: NamedBreak = { ...common, key: null, state: 'unvouched', keyText: '4711' };
    expect(cellsOf([unvouched])).toMatchObject([{ key: 'ff00', key_text: '4711' }]);
    // Even one whose text is given as that of any other key.
    expect(cellsOf([{ ...unvouched, key: '4711' }])).toMatchObject([{ key: 'ff00' }]);
    expect(text([{ ...unvouched, keyText: null }])).not.toContain('4711');
  });

  it('sorts by the text of keys, even if the key column shows ids', () => {
    const unvouched = (id: string, keyText: string): NamedBreak => ({
      ...common,
      id,
      key: null,
      keyText,
      state: 'unvouched',
    });
    const shown = cellsOf([unvouched('aa', '10'), unvouched('bb', '9')]);
    expect(shown.map(({ key_text }) => key_text)).toEqual(['9', '10']);
  });

  it('shows the id of a key whose text is unknown', () =>
    expect(cellsOf([{ ...common, key: null }])).toMatchObject([{ key: 'ff00' }]));

  it('lists every side, with "none" or "hidden" in place of a missing value', () => {
    const [cells] = cellsOf([{ ...common, field: 'amount', sides }]);
    expect(cells!.sides).toBe('"7.00": a | "-9.00": b | none: c | hidden: d');
  });

  it('shows all fields of the records if no version won', () => {
    const record = [
      ['owner', 'Ada'],
      ['balance', ''],
    ] as const;
    const [cells] = cellsOf([{ ...common, sides: [side(['a'], { record })] }]);
    expect(cells!.sides).toBe('{"owner":"Ada","balance":""}: a');
  });

  it('shows a bank only its own value in the column "mine", beside the agreed one', () => {
    const each: NamedBreak = { ...common, state: 'divergent', field: 'amount', agreed: '7.00', sides };
    const own = (reportOf: string | null) => {
      const { bank, mine, mine_is, agreed } = cellsOf([each], { reportOf })[0]!;
      return [bank, mine, mine_is, agreed];
    };
    expect(own('a')).toEqual(['a', '7.00', 'agreed', '7.00']);
    expect(own('b')).toEqual(['b', '-9.00', 'other', '7.00']);
    expect(own('c')).toEqual(['c', '', 'none', '7.00']);
    expect(own('away')).toEqual(['away', '', '', '7.00']);
    expect(own(null)).toEqual(['', '', '', '7.00']);
  });

  it('lists the banks whose values are within tolerance of the agreed one', () => {
    const near = [...sides, side(['e', 'f'], { holds: 'near', value: '7.01' })];
    const each: NamedBreak = { ...common, state: 'divergent', field: 'amount', sides: near };
    expect(cellsOf([each, { ...each, sides }]).map((cells) => cells.within_tolerance)).toEqual(['e;f', '']);
  });

  it('shows the agreed record or "none", and the bank’s own record, for a break about a whole record', () => {
    const record = (qty: string) => [['qty', qty]] as const;
    const settled: NamedBreak = {
      ...common,
      state: 'divergent',
      about: 'record',
      agreedRecord: record('7'),
      sides: [side(['a'], { holds: 'agreed', record: record('7') }), side(['b'], { holds: 'hidden' })],
    };
    expect(cellsOf([settled], { reportOf: 'a' })).toMatchObject([
      { agreed: '{"qty":"7"}', mine: '{"qty":"7"}', mine_is: 'agreed', sides: 'agreed: a | hidden: b' },
    ]);
    const gone = [side(['a'], { record: record('6') }), side(['b'], { holds: 'agreed', hasRecord: false })];
    expect(cellsOf([{ ...common, state: 'divergent', about: 'existence', sides: gone }])).toMatchObject([
      { agreed: 'none', sides: '{"qty":"6"}: a | none: b' },
    ]);
    expect(cellsOf([{ ...common, sides: gone.slice(0, 1) }])).toMatchObject([{ agreed: '' }]);
  });

  it('lists candidates only for unresolved breaks, with the most votes first', () => {
    const split = [
      side(['a'], { value: '1' }),
      side(['b', 'c'], { value: '2' }),
      side(['e'], { holds: 'none', hasRecord: false }),
      side(['f'], { holds: 'empty', value: '' }),
    ];
    const [open] = cellsOf([{ ...common, field: 'amount', sides: split }]);
    expect(open!.candidates).toBe('"2": 2 | "1": 1');
    expect(cellsOf([{ ...common, state: 'divergent', sides: split }])[0]!.candidates).toBe('');
    // That there is no such key is a candidate where it is open whether it exists.
    const [exists] = cellsOf([{ ...common, about: 'existence', sides: split.slice(1, 3) }]);
    expect(exists!.candidates).toBe('"2": 2 | none: 1');
  });

  it('cannot be made to run in a spreadsheet, unless that is asked for; numbers stay numbers', () => {
    const each: NamedBreak = { ...common, field: 'amount', key: '=1+1', agreed: '-5.00', reason: '@x' };
    expect(cellsOf([each])).toMatchObject([{ key: "'=1+1", agreed: '-5.00', reason: "'@x" }]);
    expect(cellsOf([each], { isNeutral: false })).toMatchObject([{ key: '=1+1', reason: '@x' }]);
  });

  it('keeps banks apart whose names hold what separates names', () => {
    const [one] = cellsOf([{ ...common, holders: ['a;b'], sides: [side(['a;b'], { value: 'x' })] }]);
    const [two] = cellsOf([{ ...common, holders: ['a', 'b'], sides: [side(['a', 'b'], { value: 'x' })] }]);
    expect([one!.holders, two!.holders]).toEqual(['"a;b"', 'a;b']);
    expect(one!.sides).not.toBe(two!.sides);
  });
});

describe('keys', () => {
  it('are sorted numerically if they are numbers, and otherwise as text', () => {
    const sorted = ['-10', '-9.5', '-9.25', '0', '2.5', '2.25', '10', '9'].sort(compareKeyText);
    expect(sorted).toEqual(['-10', '-9.5', '-9.25', '0', '2.25', '2.5', '9', '10']);
    expect(['b', 'a', 'B'].sort(compareKeyText)).toEqual(['B', 'a', 'b']);
    // Numbers beside others: 9 < 10 by size, 10 < 1a < 9 by text, which has no order.
    for (const mixed of [
      ['9', '10', '1a'],
      ['1a', '10', '9'],
      ['10', '1a', '9'],
    ])
      expect(mixed.sort(compareKeyText)).toEqual(['9', '10', '1a']);
  });

  it('give breaks the same order in an external sort as in memory', () => {
    const key = fc.oneof(
      fc.stringMatching(/^-?[0-9]{1,3}(\.[0-9]{1,2})?$/),
      fc.string({ unit: fc.constantFrom('a', 'B', ' ', '0', '\n', '\uffff', '😀'), maxLength: 3 }),
      fc.constantFrom('9'.repeat(154), `-${'9'.repeat(154)}.${'9'.repeat(38)}`, '9'.repeat(155)),
    );
    const part = fc.record({
      keyText: key,
      state: fc.constantFrom(...URGENCY),
      field: fc.constantFrom(null, 'a', 'ab'),
    });
    fc.assert(
      fc.property(fc.array(part), (parts) => {
        const breaks = parts.map((each) => ({ ...common, ...each }));
        const byBytes = breaks.toSorted((a, b) => Buffer.compare(breakSortKey(a), breakSortKey(b)));
        expect(byBytes).toEqual(sortedBreaks(breaks));
      }),
    );
  });
});
