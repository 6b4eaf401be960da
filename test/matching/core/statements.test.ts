// Bank statements that are corrected, repeated, late or reported twice, from their files to the book.

import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { isConcordatError } from '../../../src/crypto/encoding/error.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { matchingRules } from '../../../src/data/matching-rules/compile.js';
import { readyRules } from '../../../src/data/matching-rules/ready-rules.js';
import { Book } from '../../../src/matching/core/book/book.js';
import type { BookExport } from '../../../src/matching/core/book/types.js';
import { Random } from '../../../src/protocol/local/random.js';
import { readBook } from '../../../src/sources/book.js';
import { openSource } from '../../../src/sources/open.js';
import { Folder } from '../../cli/folder.js';

const schema = parseSchema(readyRules('nostro'));
const rules = matchingRules(schema);
const folder = new Folder();
afterAll(() => folder.remove());

/** An amount, perhaps with the bank's reference and an earlier booking day. */
type Entry = number | readonly [amount: number, reference: string, day?: number];

const partsOf = (entry: Entry): Exclude<Entry, number> => (typeof entry === 'number' ? [entry, ''] : entry);
const sumOf = (entries: readonly Entry[]): number =>
  entries.reduce<number>((sum, each) => sum + partsOf(each)[0], 0);
const markOf = (amount: number): string => (amount < 0 ? 'D' : 'C');

function mt940(
  day: number,
  opening: number,
  entries: readonly Entry[],
  number: number | string = day,
): string {
  const balance = (amount: number) => `${markOf(amount)}25090${day}EUR${Math.abs(amount)},`;
  const lines = entries
    .map(partsOf)
    .map(
      ([amount, reference, booked = day]) =>
        `:61:25090${booked}090${booked}${markOf(amount)}${Math.abs(amount)},NTRFNONREF${reference && `//${reference}`}\n`,
    );
  return `:20:S\n:25:X\n:28C:${number}\n:60F:${balance(opening)}\n${lines.join('')}:62F:${balance(opening + sumOf(entries))}\n-\n`;
}

/** Returns an intraday report of day 1, without balances. */
function bai2(...entries: readonly Entry[]): string {
  const total = 100 * sumOf(entries);
  const { length } = entries;
  return [
    '01,S,R,250901,1000,1,,,2/\n02,R,S,1,250901,,EUR,3/\n03,X,EUR/',
    ...entries
      .map(partsOf)
      .map(([amount, reference]) => `16,195,${100 * amount},V,250901,,${reference},,text`),
    `49,${total},${length + 2}/\n98,${total},1,${length + 4}/\n99,${total},1,${length + 6}/\n`,
  ].join('\n');
}

/** Returns an intraday report of day 2, with balances and one entry. */
function camt052(opening: number, amount: number): string {
  const credit = (value: number) => `<Amt Ccy="EUR">${value}</Amt><CdtDbtInd>CRDT</CdtDbtInd>`;
  const day = '<Dt>2025-09-02</Dt>';
  const balance = (code: string, value: number) =>
    `<Bal><Tp><CdOrPrtry><Cd>${code}</Cd></CdOrPrtry></Tp>${credit(value)}<Dt>${day}</Dt></Bal>`;
  return `<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.052.001.02"><BkToCstmrAcctRpt>
<GrpHdr><MsgId>M</MsgId></GrpHdr><Rpt><Id>R</Id><Acct><Id><Othr><Id>X</Id></Othr></Id></Acct>
${balance('OPBD', opening)}${balance('ITBD', opening + amount)}
<Ntry>${credit(amount)}<Sts>BOOK</Sts><BookgDt>${day}</BookgDt><ValDt>${day}</ValDt></Ntry>
</Rpt></BkToCstmrAcctRpt></Document>`;
}

const twoPages = (first: number, second: number): string =>
  mt940(1, 100, [first], '1/1').replace(':62F', ':62M') +
  mt940(1, 100 + first, [second], '1/2').replace(':60F', ':60M');

type File = string | { readonly full: string };

/** Reads files into a book, and confirms each that waits for it. The amounts are in their order of arrival. */
async function bookAfter(files: readonly File[]) {
  const book = new Book(rules, 'a');
  let confirmed = 0;
  for (const file of files) {
    const text = typeof file === 'string' ? file : file.full;
    const name = { '0': 'a.bai', '<': 'a.xml' }[text[0]!] ?? 'a.sta';
    folder.write(name, text);
    const read = await readBook(schema, await openSource(join(folder.path, name)), { counterparty: 'b' });
    const source: BookExport = {
      ...read,
      kind: text === file ? 'additions' : 'full',
      digest: read.digest(),
      day: 0,
    };
    try {
      book.import(source);
    } catch (error) {
      if (!isConcordatError(error, 'EXPORT_UNCONFIRMED')) throw error;
      confirmed++;
      book.import({ ...source, isConfirmed: true });
    }
  }
  const items = [...book.pairWith('b').open.values()].sort((a, b) => a.order - b.order);
  return {
    amounts: items.map(({ values }) => Number(values[rules.amount]) / 1000),
    confirmed,
    unexplained: Number(book.checks()[0]!.unexplained) / 1000,
  };
}

const FIRST = mt940(1, 100, [1, 2]);
const SECOND = mt940(2, 103, [4]);

it.each<[string, File[], number[], object?]>([
  [
    'a correction keeps the entries that it does not touch',
    [FIRST, mt940(1, 100, [7, 2])],
    [2, 7],
    { confirmed: 1 },
  ],
  [
    'a correction amends the entry with its reference',
    [mt940(1, 0, [[1, 'A']]), mt940(1, 0, [[1, 'A']]).replace('NONREF', 'INV')],
    [1],
    { confirmed: 1 },
  ],
  ['a correction may remove all entries', [FIRST, mt940(1, 100, [])], [], { confirmed: 1 }],
  [
    'a correction may remove a booking day',
    [mt940(2, 9, [[1, '', 1], 2]), mt940(2, 9, [2])],
    [2],
    { confirmed: 1 },
  ],
  ['a correction may come to zero', [mt940(1, 0, [5]), mt940(1, 0, [5, -5])], [5, -5]],
  [
    'a statement that came to zero may be corrected',
    [mt940(1, 0, [5, -5]), mt940(1, 0, [5, -5, 7])],
    [5, -5, 7],
  ],
  ['a correction may change all pages', [twoPages(1, 2), twoPages(3, 4)], [3, 4], { confirmed: 1 }],
  [
    'the statement after a correction has a new opening',
    [FIRST, SECOND, mt940(1, 100, [1]), mt940(2, 101, [4])],
    [1, 4],
    { confirmed: 1 },
  ],
  ['a replaced file may come back', [FIRST, mt940(1, 100, [1, 3]), FIRST], [1, 2], { confirmed: 2 }],
  ['a replaced balance may come back', [FIRST, SECOND, mt940(2, 9, [4]), SECOND], [1, 2, 4]],
  [
    'a statement without entries may be corrected',
    [mt940(1, 100, []), FIRST, mt940(1, 100, [])],
    [],
    { confirmed: 1 },
  ],
  ['a copy may have another number', [FIRST, mt940(1, 100, [1, 2], 9)], [1, 2]],
  [
    'a statement may repeat several days',
    [FIRST, SECOND, mt940(2, 100, [[1, '', 1], [2, '', 1], 4], 9), SECOND],
    [1, 2, 4],
  ],
  [
    'a double debit on the next statement of the day counts',
    [mt940(1, 9, [-2]), mt940(1, 7, [-2])],
    [-2, -2],
  ],
  [
    'the balance may come back within a day',
    [mt940(1, 0, [5]), mt940(1, 5, [-5]), mt940(1, 0, [3])],
    [5, -5, 3],
  ],
  [
    'the statements of a day may come in any order',
    [mt940(1, 1, [1], 2), mt940(1, 3, [1], 4), mt940(1, 2, [1], 3), mt940(1, 0, [1], 1)],
    [1, 1, 1, 1],
  ],
  ['a gap before the first statement shows', [mt940(5, 600, [4]), FIRST], [4, 1, 2], { unexplained: 497 }],
  ['a gap within the first file shows', [FIRST + mt940(3, 107, [8])], [1, 2, 8], { unexplained: 4 }],
  [
    'the third statement of a day may open like the first, and be corrected',
    [mt940(1, 0, [5], 1) + mt940(1, 5, [-5], 2), mt940(1, 0, [7], 3), mt940(1, 0, [7, 9], 3)],
    [5, -5, 7, 9],
  ],
  [
    'a swept day may come again under another number',
    [mt940(1, 0, [5, -5]), mt940(1, 0, [5, -5], 2)],
    [5, -5],
  ],
  [
    'one statement may stand for several',
    [mt940(1, 0, [5], 1), mt940(1, 5, [7], 2), mt940(1, 0, [5, 7, 9], 3)],
    [5, 7, 9],
  ],
  ['an earlier statement of the day may come again', [FIRST + mt940(1, 103, [4], 2), FIRST], [1, 2, 4]],
  ['a file may have a statement and its correction', [FIRST + mt940(1, 100, [1, 3])], [1, 3]],
  [
    'an entry that is booked back is new',
    [FIRST, mt940(2, 103, [[1, '', 1], -4]), mt940(3, 100, [[7, '', 1]])],
    [1, 2, 1, -4, 7],
  ],
  ['a reported entry may never be booked', [bai2(9, 2), FIRST, bai2(8)], [2, 1]],
  ['a report of today may come before the statement of yesterday', [camt052(103, 4), FIRST], [4, 1, 2]],
  ['a report with balances does not correct its statement', [FIRST, SECOND, camt052(103, 3)], [1, 2, 4]],
  ['reports with new references add up', [bai2([5, 'A']), bai2([5, 'B'], [7, 'C'])], [5, 5, 7]],
  ['reports with some other amounts add up', [bai2(1, 2), bai2(2, 3)], [1, 2, 2, 3]],
  ['cumulative reports count once', [bai2(5), bai2(5, 7), bai2(5)], [5, 7]],
  ['a statement takes over from its reports', [bai2(1), bai2(2), FIRST, bai2(2)], [1, 2]],
  ['a full export keeps the rows of additions', [SECOND, FIRST, { full: FIRST + SECOND }, SECOND], [4, 1, 2]],
  [
    'a statement that a full export has cancelled may come back',
    [FIRST, SECOND, { full: FIRST }, SECOND],
    [1, 2, 4],
  ],
  ['a full export repairs a wrong opening balance', [mt940(1, 900, [9]), { full: FIRST }, SECOND], [1, 2, 4]],
])('%s', async (_, files, amounts, more = {}) => {
  expect(await bookAfter(files)).toEqual({ amounts, confirmed: 0, unexplained: 0, ...more });
});

it('ends with the latest entries of each day, whatever versions came before, and in whatever order', async () => {
  for (let seed = 0; seed < 200; seed++) {
    const random = new Random(seed);
    const isSwept = random.chance(0.3);
    const number = random.chance(0.5) ? 1 : undefined;
    const drawDay = (): number[] => {
      const amounts = Array.from({ length: random.int(4) }, () => 1 + random.int(100_000));
      // The same fee recurs, also within a day.
      if (amounts.length > 0) amounts.push(...random.pick([[], [5], [5, 5]]));
      return isSwept && amounts.length > 0 ? [...amounts, -sumOf(amounts)] : amounts;
    };
    const days = Array.from({ length: 4 }, drawDay);
    const files: File[] = [];
    for (let version = 0; version < 3; version++) {
      days[random.int(days.length)] = drawDay();
      const texts = days.map((each, i) => mt940(i + 1, sumOf(days.slice(0, i).flat()), each, number));
      files.push(
        ...random.pick<File[]>([random.shuffle(texts), [texts.join('')], [{ full: texts.join('') }]]),
      );
      files.push(random.pick(texts));
    }
    const { amounts, unexplained } = await bookAfter(files);
    expect([amounts.sort(), unexplained], `seed ${seed}`).toEqual([days.flat().sort(), 0]);
  }
});
