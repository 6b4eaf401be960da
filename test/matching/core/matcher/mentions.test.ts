import { describe, expect, it, vi } from 'vitest';
import { toHex, uint64 } from '../../../../src/crypto/encoding/bytes.js';
import { encode } from '../../../../src/crypto/encoding/encoding.js';
import { parseSchema } from '../../../../src/data/definition/schema-json.js';
import { matchingRules } from '../../../../src/data/matching-rules/compile.js';
import { MatchingBank } from '../../../../src/matching/core/bank.js';
import { findMentions, type Mention } from '../../../../src/matching/core/matcher/mentions.js';
import { mentionsCodec, pairMessageCodec } from '../../../../src/matching/core/pair/messages.js';
import { DEFAULT_PAIR_LIMITS } from '../../../../src/matching/core/pair/session.js';
import { sharedRow } from '../../../../src/matching/core/rows.js';
import { match, readyRules } from '../../../../src/matching/index.js';
import { TwoBanks } from '../two-banks.js';

const schema = parseSchema(readyRules('nostro'));
const rules = matchingRules(schema);

/** Returns the mentions of rows without a reference that have these texts. */
function search(texts: readonly string[], references: readonly string[]): Mention[] {
  const booked = texts.map((text) => [null, 'A', 'EUR', 0n, 5n, null, null, text]);
  const first = booked.map((values) => sharedRow(rules, values, 'first'));
  const second = references.map((reference) => [null, 'A', 'EUR', 0n, 5n, reference, null, null]);
  return findMentions(rules, { first, second }, 'first', (index) => booked[index]!);
}

describe('the search of a text', () => {
  const OPEN = [
    'INV-1001',
    'V-1001',
    '2026/0417',
    'RE20260417X',
    'RF18 5390 0754',
    'A-1',
    'RENT',
    'J SMITH 1',
  ];
  const namedIn = (text: string): string =>
    search([text], OPEN).map(({ named }) => OPEN[named ?? -1] ?? 'another')[0] ?? 'nothing';

  it.each([
    ['Thank you, inv 1001.', 'INV-1001'],
    ['PAYMENTINV-1001THANKS', 'INV-1001'],
    ['INV1001, again: INV-1001, order PO-2077', 'INV-1001'],
    ['Invoice 2026/0417 of 2026-03-02', '2026/0417'],
    ['Nr.2026/0417', '2026/0417'],
    ['/ROC/re20260417x/', 'RE20260417X'],
    ['pay RF18 5390 0754', 'RF18 5390 0754'],
    ['INV-2077', 'another'],
    ['INV-1001 replaces INV-0999', 'another'],
    ['INV-1001 and 2026/0417', 'another'],
    ['INV-10012', 'nothing'],
    ['12026/0417', 'nothing'],
    ['2026/0417/2', 'nothing'],
    ['7-2026/0417', 'nothing'],
    ['A-1 RENT J SMITH 1', 'nothing'],
  ])('finds in "%s": %s', (text, expected) => {
    expect(namedIn(text)).toBe(expected);
  });

  it('ignores case and separators only at ASCII letters, on which all runtimes agree', () => {
    // Unicode 16 added the letter U+A7CB as the capital of U+0264.
    const texts = ['\ua7cb-1001', '\u0264-1001', '\ua7cb1001'];
    expect(search(texts, ['\ua7cb-1001'])).toEqual([{ row: 0, named: 0 }]);
  });

  it('ignores a reference that more than eight texts mention', () => {
    const namedBy = (length: number) => search(Array(length).fill('customer C-4711'), ['C-4711'])[0]!.named;
    expect([namedBy(8), namedBy(9)]).toEqual([0, null]);
  });

  it('answers many invented references with at most one of them, and never with a word or a part of a number', () => {
    const numbers = Array.from({ length: 10_000 }, (_, i) => `${10_000 + i}`);
    const guesses = [...numbers, 'MILLER', '12345 MILLER', 'ANNA MILLER 1'];
    const texts = ['ANNA MILLER', 'account 1234567890', 'Anna Miller 12345 Miller', '12345 and 12346'];
    expect(search(texts, guesses)).toEqual([
      { row: 2, named: guesses.indexOf('12345') },
      { row: 3, named: null },
    ]);
  });

  it('lets repeated guesses read each number, the characters joined to it and the word before, and no more', () => {
    const text = 'FROM ANNA MILLER 4711 FOR RENT OF FLAT-12/EAST WING';
    const read = Array.from(text, () => '.');
    for (let start = 0; start < text.length; start++)
      for (let end = start + 1; end <= text.length; end++)
        if (search([text], [text.slice(start, end)]).length > 0)
          read.splice(start, end - start, ...text.slice(start, end));
    expect(read.join('')).toBe('..........MILLER 4711 ............FLAT-12/EAST ....');
  });

  it('takes a bounded number of look-ups for each character, whatever the references', () => {
    const references = Array.from({ length: 3000 }, (_, i) => `${'X'.repeat(5 + (i % 25))}${i}Y`);
    const has = vi.spyOn(Set.prototype, 'has');
    search(['X'.repeat(1000)], references);
    const lookUps = has.mock.calls.length;
    has.mockRestore();
    expect(lookUps / 1000).toBeGreaterThan(1);
    expect(lookUps / 1000).toBeLessThan(35);
  });
});

describe('two banks under the ready nostro rules', () => {
  const PROPOSED = 'n1 proposed, s1 proposed';

  it.each([
    ['2026/0417', '2026/0433', 'Invoice '],
    ['RE4711A', 'RE4712A', 'Rechnung'],
    ['90001234', '90001243', 'no. '],
  ])('follow the texts that name %s and %s, against the dates', (one, other, words) => {
    const rows = `n1,-740,${one}; n2,-740,${other},1 | s1,740,,0,,${words}${other}; s2,740,,1,,${words}${one}`;
    expect(new TwoBanks().day(rows).books).toBe('n1=s2, n2=s1');
  });

  it.each([
    [
      'equal rows with different texts',
      'n1,5,INV-1001 | s1,-5,,0,,INV-2077; s2,-5,,0,,INV-1001',
      'n1=s2, s1 unpaired',
    ],
    ['a payment twice', 'n1,5,INV-1001 | s1,-5,,0,,INV-1001; s2,-5,,0,,inv 1001', 'n1=s1, s2 unpaired'],
    ['a payment in parts', 'n1,5,INV-1001 | s1,-2,,0,,INV-1001; s2,-3,,1,,INV-1001', 'n1=s1+s2'],
    ['a row with a reference of its own', 'n1,5,INV-1001 | s1,-5,E2E-7,0,,INV-1001', 'n1=s1'],
    [
      'such a row with another amount',
      'n1,5,INV-1001 | s1,-500,FEE-7,0,,INV-1001',
      'n1 unpaired, s1 unpaired',
    ],
    [
      'such a row whose reference is that of another invoice',
      'n1,5,INV-1001 | s1,-5,INV-2077,0,,replaces INV-1001',
      PROPOSED,
    ],
    ...[4, 6].map((other) => [
      `such a row if the reference is open with ${other} too`,
      `n1,5,INV-1001; n2,${other},INV-1001 | s1,-5,E2E-7,0,,INV-1001`,
      'n1=s1, n2 unpaired',
    ]),
    [
      'two references that are spelt alike',
      'n1,5,A-10001; n2,5,A10001,1 | s1,-5,,0,,A-10001',
      'n1 proposed, n2 unpaired, s1 proposed',
    ],
    ['rows that name each other', 'n1,5,INV-1001,0,,PAY-4711 | s1,-5,PAY-4711,0,,INV-1001', 'n1=s1'],
    ['a text that names another invoice too', 'n1,5,INV-1001 | s1,-5,,0,,INV-1001 INV-2077', PROPOSED],
    ['equal rows without a reference', 'n1,5 | s1,-5', PROPOSED],
  ])('decide on %s', (_, rows, books) => {
    expect(new TwoBanks().day(rows).books).toBe(books);
  });

  it('close on amount and date if a pass says so, unless a text names another reference', () => {
    const banks = new TwoBanks({ passes: [{ equal: [], window: { value_date: 2 } }] });
    banks.day('n1,5,INV-1001; n2,6,INV-1002; n3,7 | s1,-5,,0,,INV-2077; s2,-6,,0,,Thanks; s3,-7');
    expect(banks.books).toBe(`n2=s2, n3=s3, ${PROPOSED}`);
  });

  const ROWS = 'n1,5,INV-1001 | s1,-5,,0,,Anna Miller pays INV-1001';
  const mentions = (...list: Mention[]) => encode(mentionsCodec(9, 9), list);
  const HONEST = mentions({ row: 0, named: 0 });

  it('send the indexes of two rows, and nothing of the text', () => {
    const { sent } = new TwoBanks().day(ROWS).south;
    expect(sent).toContainEqual(expect.objectContaining({ payload: HONEST }));
    for (const message of sent)
      expect(Buffer.from(encode(pairMessageCodec, message)).toString('latin1')).not.toMatch(/miller|1001/i);
  });

  it('send the same bytes for all texts that give the same answer to invented references', () => {
    const transcriptFor = (text: string): string => {
      const banks = new TwoBanks();
      for (const party of [banks.north, banks.south])
        party.machine = new MatchingBank({ ...party.options, incarnation: uint64(0) });
      const { sent } = banks.day(`n1,5,10001; n2,5,10002 | s1,-5,,0,,${text}`).south;
      expect(banks.south.status).toBe('1');
      return sent.map((message) => toHex(encode(pairMessageCodec, message))).join();
    };
    // Two guesses have four answers: either guess, "several or unknown", and no mention.
    const textsByAnswer = [
      ['10001', 'Anna Miller 10001 rent'],
      ['10002', '10002 and again 10002'],
      ['10001 10002', 'Miller 77777'],
      ['', 'Anna Miller', 'account 1000100002'],
    ];
    const transcripts = textsByAnswer.map((texts) => texts.map(transcriptFor));
    expect(transcripts.map((each) => new Set(each).size)).toEqual([1, 1, 1, 1]);
    expect(new Set(transcripts.flat()).size).toBe(4);
    // Each guess takes a row of the offer.
    expect(Math.log2(DEFAULT_PAIR_LIMITS.rows + 2)).toBeCloseTo(20);
  });

  it.each([
    ['a row that the sender lacks', mentions({ row: 1, named: 0 }), 'PAIR_MALFORMED'],
    ['a row that the receiver lacks', mentions({ row: 0, named: 1 }), 'PAIR_MALFORMED'],
    ['too many rows', mentions({ row: 0, named: 0 }, { row: 1, named: 0 }), 'PAIR_MALFORMED'],
    ['other mentions than its result has', mentions(), 'PAIR_RESULT_DIFFERS'],
  ])('sign nothing if one sends %s', (_, payload, problem) => {
    const banks = new TwoBanks().read(ROWS);
    banks.deliver((message, from) => {
      if (from !== banks.south || message.type !== 'numbered' || `${message.payload}` !== `${HONEST}`)
        return true;
      banks.north.receive({ ...message, payload });
      return false;
    });
    expect(banks.north.status).toBe(`0 ${problem}`);
  });
});

it('`match` finds references in the texts of either party', () => {
  const row = (amount: string, more: object) => ({
    account: 'A',
    currency: 'EUR',
    value_date: '2026-03-02',
    amount,
    ...more,
  });
  const one = [row('-5', { owner_reference: '2026/0417' }), row('-5', { information: 'for PO77001' })];
  const other = [row('5', { owner_reference: 'PO77001' }), row('5', { information: 'Invoice 2026/0417' })];
  const pairsOf = (ours: typeof one, theirs: typeof one) =>
    match({ rules: schema, ours, theirs }).matches.map((each) => [...each.ours, ...each.theirs]);
  expect(pairsOf(one, other)).toEqual([
    [one[0], other[1]],
    [one[1], other[0]],
  ]);
  expect(pairsOf(other, one)).toEqual([
    [other[1], one[0]],
    [other[0], one[1]],
  ]);
});
