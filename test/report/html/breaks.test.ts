import { describe, expect, it } from 'vitest';
import { namesInShort } from '../../../src/report/html/names.js';
import { differencesOf } from '../../../src/report/model/differences.js';
import { aBreak, outside, page } from './report-page-fixture.js';
import { sampleBank, sampleReport } from './sample-report.js';

/** Returns the report of up to eight banks, which are named a, b, c and so on. */
const consortium = (banks: number) =>
  sampleReport({ banks, perBank: [...'abcdefgh'].slice(0, banks).map((id) => sampleBank(id)) });

describe('the columns of the banks', () => {
  function pageOf(banks: number, agreed: string, other: string): string {
    const sides = [
      { banks: ['a', 'c'], holds: 'agreed', hasRecord: true, value: agreed },
      { banks: ['b'], holds: 'other', hasRecord: true, value: other },
    ];
    return outside(
      page(consortium(banks), { breaks: [{ ...aBreak, field: 'amount', sides }], reportOf: 'b' }),
    );
  }
  const cellsOf = (markup: string) =>
    [...markup.matchAll(/<td class="held.*?><div>(.*?)<\/div>/g)].map(([, cell]) => cell);

  it('show what each bank holds, and mark the one that differs', () => {
    const markup = pageOf(4, '7', '<9');
    expect(markup).toMatch(/>Agreed<.*>a<.*>b \(mine\)<.*>c<.*>d</);
    expect(markup).not.toContain('>Difference<');
    expect(cellsOf(markup)).toEqual([
      '<q>7</q>',
      '<mark><q>&lt;9</q></mark>',
      '<q>7</q>',
      '<span class="soft">no input</span>',
    ]);
  });

  it('number different versions that look alike', () => {
    expect(cellsOf(pageOf(3, '***', '***')).join()).toMatch(/version 1.*version 2.*version 1/);
  });

  it.each([
    [5, 9, 5],
    [5, 10, 0],
    [7, 7, 7],
    [7, 8, 0],
    [8, 1, 0],
  ])('of %i banks with values of %i characters are %i in number', (banks, length, columns) => {
    expect(cellsOf(pageOf(banks, '7', '9'.repeat(length)))).toHaveLength(columns);
  });
});

it('the grid counts the keys of each bank and field, and shades them in proportion', () => {
  const breaks = [
    ...[...'12345678'].map((id) => ({ ...aBreak, id, field: 'amount' })),
    ...[...'123'].map((id) => ({ ...aBreak, id, field: 'city', dissenters: ['a', 'b'] })),
  ] as never;
  const differences = differencesOf({ breaks, tolerated: [], rowCounts: { all: 8, complete: 8 } });
  const [grid] = /<thead>.*?<\/table>/.exec(page(undefined, { differences }).split('id="grid"')[1]!)!;
  expect(grid.replace(/(<[^>]+>)+/g, ' ')).toBe(' Bank amount city In all b 8 3 8 a 0 3 3 ');
  expect(grid.match(/shade-\d/g)).toEqual(['shade-4', 'shade-2', 'shade-0', 'shade-2']);
});

describe('the breaks', () => {
  /** The text of "Who holds what" of one break. */
  const sidesOf = (changes: object): string => {
    const markup = outside(page(consortium(8), { breaks: [{ ...aBreak, dissenters: [], ...changes }] }));
    return /<ul class="sides">(.*?)<\/ul>/
      .exec(markup)![1]!
      .replace(/<\/?mark[^>]*>/g, '*')
      .replace(/<[^>]+>/g, ' ')
      .replace(/\s+/g, ' ')
      .trim();
  };

  it('list every side with its banks, and mark the less common one', () => {
    const sides = [
      { banks: ['a', 'b'], holds: 'other', hasRecord: true, value: '2.50' },
      { banks: ['c'], holds: 'none', hasRecord: false, value: null },
    ];
    expect(sidesOf({ field: 'amount', state: 'unresolved', sides })).toBe('2.50 : a, b *no record*: c');
  });

  it('say "another record" only if a different side also has a record', () => {
    const side = (bank: string, holds: string, hasRecord: boolean) => ({
      banks: [bank],
      holds,
      hasRecord,
      value: null,
    });
    const gone = [side('a', 'other', true), side('b', 'agreed', false)];
    expect(sidesOf({ sides: gone })).toBe('a record, hidden: a no record, as agreed: b');
    const late = [side('a', 'other', true), side('b', 'agreed', true), side('c', 'none', false)];
    expect(sidesOf({ sides: late })).toBe('another record, hidden: a the agreed record: b no record: c');
    const open = [side('a', 'other', true), side('b', 'other', true)];
    expect(sidesOf({ state: 'unresolved', sides: open })).toBe(
      '*a record, hidden*: a *another record, hidden*: b',
    );
  });

  it('are counted by state, with the number of their keys, even if the keys are masked', () => {
    const breaks = [...'112'].map((id) => ({ ...aBreak, id, key: '***', state: 'unresolved' }));
    expect(page(undefined, { breaks })).toContain('<b>3 unresolved</b>, on 2 rows');
  });

  it('count for each bank the keys on which it differs, each once', () => {
    const perBank = [sampleBank('a'), sampleBank('b', { state: 'divergent' })];
    const unresolved = { ...aBreak, key: '3', state: 'unresolved', dissenters: [] };
    const again = { ...aBreak, field: 'amount' };
    const breaks = [aBreak, again, { ...aBreak, key: '2' }, unresolved];
    const named = breaks.map((each) => ({ ...each, id: each.key })) as never;
    const differences = differencesOf({ breaks: named, tolerated: [], rowCounts: { all: 3, complete: 2 } });
    const text = outside(page(sampleReport({ perBank }), { breaks, differences }));
    expect(text).toMatch(/but was outvoted on unusually many rows; differs on 2 rows</);
    expect(text.match(/differs on/g)).toHaveLength(1);
  });

  it('show the agreed value and the largest difference, and which side is the reader’s', () => {
    const sides = [
      { banks: ['a'], holds: 'agreed', hasRecord: true, value: '7.00' },
      { banks: ['b'], holds: 'other', hasRecord: true, value: '9007.00' },
      { banks: ['c'], holds: 'hidden', hasRecord: true, value: null },
    ];
    const each = {
      ...aBreak,
      field: 'amount',
      agreed: '7.00',
      sides,
      difference: { units: 1n, text: '9000.00' },
    };
    const text = outside(
      page(consortium(8), { breaks: [each, { ...each, agreed: null, state: 'unresolved' }] }),
    );
    expect(text).toContain('<li><q>7.00</q>, as agreed');
    expect(text).toContain('data-title="Difference"><div>9,000.00<');
    expect(sidesOf({ ...each, agreed: '8.00', sides: sides.slice(1) })).toMatch(/agreed: 8.00$/);
    expect(text).toContain('<li>hidden: <span');
    expect(text).not.toContain('(mine)');
    const own = (reportOf: string) => outside(page(consortium(8), { breaks: [each], reportOf }));
    expect(own('b')).toContain('<mark><q>9007.00</q></mark> <b>(mine)</b>');
    expect(own('b')).toContain('The report of b: its own records');
    expect(own('away')).not.toContain('(mine)');
    expect(text).toContain('this run has the datasets of all banks');
  });

  it('show the id of an unvouched key, and its text if the reader knows it', () => {
    const unvouched = { ...aBreak, key: null, id: 'ff00', state: 'unvouched' };
    expect(outside(page(undefined, { breaks: [{ ...unvouched, keyText: '4711' }] }))).toContain(
      '<code>4711</code> <span class="soft word">id <code>ff00</code>',
    );
    expect(outside(page(undefined, { breaks: [{ ...unvouched, keyText: null }] }))).toContain(
      '<div><code>ff00</code></div>',
    );
  });

  it('are left out from the end if their data is too large, and are then counted by state', () => {
    const large = { ...aBreak, reason: 'r', key: 'k'.repeat(2_000_000) };
    const open = Array(100).fill({ ...aBreak, state: 'unresolved' });
    const breaks = [...open, ...Array(30).fill(large)];
    expect(outside(page(undefined, { breaks }))).toMatch(/124 of the 130.* 6 more in breaks.csv: 6 outvoted/);
  });

  it('show where long values and records differ, and unfold to the whole', () => {
    const [agreed, other] = [...'ab'].map((end) => `${'x'.repeat(300)}${end} `);
    const sides = [
      { banks: ['a'], holds: 'agreed', hasRecord: true, value: agreed },
      { banks: ['b'], holds: 'other', hasRecord: true, value: other },
    ];
    expect(sidesOf({ field: 'note', agreed, sides })).toMatch(
      /^…x+a␣ x{300}a␣ , as agreed: a …x+b␣ x{300}b␣ : b$/,
    );
    const holder = { banks: ['b'], holds: 'other', hasRecord: true, value: null, record: [['note', other]] };
    expect(sidesOf({ agreedRecord: [['note', agreed]], sides: [holder] })).toMatch(
      /^another record: …x+b␣” note “x{300}b␣” : b agreed: …x+a␣” note “x{300}a␣”$/,
    );
  });

  it('add up by bank and by field', () => {
    const differences = differencesOf({
      rowCounts: { all: 0, complete: 0 },
      tolerated: [{ id: new Uint8Array(8), field: 'amount', banks: ['a'] }],
      breaks: [{ ...aBreak, id: '1', field: 'amount', difference: { units: 5n, text: '0.05' } }] as never,
    });
    const text = outside(page(undefined, { differences }));
    expect(text).toContain('<section id="totals"');
    expect(text).toContain(
      '<td class="number" data-value="0.05">0.05<br><span class="soft">at <code>1</code>',
    );
    expect(text).toContain('Within tolerance');
    expect(outside(page(undefined, { differences: null }))).not.toContain('id="totals"');
  });

  it('are explained if there are none', () => {
    expect(page(undefined, { breaks: [] })).toContain(
      'no bank holds another record of a key than the agreed one',
    );
  });

  it('list a few banks by name, and abbreviate long lists', () => {
    const names = Array.from({ length: 100 }, (_, i) => `b${i}`);
    const short = (count: number, total: number, banks = total, scope: 'all inputs' | 'some' = 'some') =>
      namesInShort(names.slice(0, count), names.slice(count, total), banks, scope).markup.replace(
        /<[^>]+>/g,
        '',
      );
    expect(short(2, 4)).toBe('b0, b1');
    expect(short(6, 6)).toBe('b0, b1, b2, b3, b4, b5');
    expect(short(97, 100)).toBe('all but b97, b98, b99');
    expect(short(100, 100)).toBe('all 100 banks');
    expect(short(40, 100)).toBe('b0, b1, b2, b3, b4 and 35 more');
    // Banks that were no inputs hold nothing that is known: "all but" would count them.
    expect(short(88, 89, 100, 'all inputs')).toBe('all other inputs (88)');
    expect(short(89, 89, 100, 'all inputs')).toBe('all inputs (89)');
    expect(short(8, 9, 100)).toBe('b0, b1, b2, b3, b4 and 3 more');
  });
});
