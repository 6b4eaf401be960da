import { readFileSync } from 'node:fs';
import fc from 'fast-check';
import { afterAll, describe, expect, it } from 'vitest';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { isConcordatError } from '../../../src/errors/error.js';
import { defineDialect } from '../../../src/sources/dialects/define-dialect.js';
import { bankStatementSchema, openSource, readSource } from '../../../src/sources/index.js';
import { noticeText } from '../../../src/sources/notice.js';
import { concordat, ROOT, refusal } from '../built.js';
import { Folder } from '../folder.js';

const FILES = ['owner.sta', 'custodian.xml', 'servicer.xml', 'auditor.csv'].map(
  (name) => `${ROOT}/examples/statements/${name}`,
);
const [MT, OLD, NEW, TABLE] = FILES.map((file) => readFileSync(file, 'utf8')) as [
  string,
  string,
  string,
  string,
];
const folder = new Folder();
afterAll(() => folder.remove());

const open = (text: string) => openSource(folder.write(text.includes('</') ? 'a.xml' : 'a.sta', text));
async function read(text: string) {
  const source = await open(text);
  const rows = [];
  for await (const batch of source.batches())
    for (const { cells } of batch)
      rows.push(Object.fromEntries(source.header.cells.map((name, c) => [name, cells[c]])));
  return { rows, notices: source.notices.map(noticeText).join('\n') };
}
async function records(name: string, text: string) {
  const { dataset } = await readSource(parseSchema(bankStatementSchema(name)), await open(text));
  return dataset.entries.map(({ values }) => values);
}
const bare = (entry: string, closing = 'C260302EUR1,') =>
  `:20:X\n:25:1\n:28C:1\n:60F:C260301EUR0,\n:61:${entry}\n:62F:${closing}\n`;
/** Returns a bank statement of an account that is swept, so that its balances reveal nothing. */
const swept = (number: string, day: string, [opens, closes] = 'FF') =>
  `:20:X\n:25:1\n:28C:${number}\n:60${opens}:C26${day}EUR0,\n:61:26${day}${day}C5,NTRFX\n:61:26${day}${day}D5,NCMZY\n:62${closes}:C26${day}EUR0,\n`;
const paged = (text: string, page: number, isLast: boolean) =>
  text.replace('</GrpHdr>', `<MsgPgntn><PgNb>${page}</PgNb><LastPgInd>${isLast}</LastPgInd></MsgPgntn>$&`);

describe('account statements', () => {
  it('are the same dataset as MT940, camt.053 .02 and .08, and a table written by hand', async () => {
    await concordat(folder.path, 'schema', 'ready', 'statement', '--out', 's.json');
    const run = await concordat(
      folder.path,
      'reconcile',
      '--schema',
      's.json',
      '--statistics',
      'none',
      '--json',
      ...FILES,
    );
    // Only the first record has the summaries, in the last three columns, on which the table abstains.
    expect(JSON.parse(run.stdout)).toMatchObject({ isClean: true, keys: { total: 5, unanimous: 4 } });
    expect(folder.text('out/reconciled.csv').replace(/(,\w*){3}$/gm, '')).toBe(TABLE);
    const cut = folder.write('cut.sta', MT.replace('D0,25', 'D0,26'));
    expect(
      refusal(await concordat(folder.path, 'reconcile', '--schema', 's.json', '--skip-bad-rows', cut), 2),
    ).toContain('cut.sta:19: the closing balance');
  });

  it('fit each ready schema', async () => {
    expect(await records('statement-by-amount', MT)).toEqual(await records('statement-by-amount', NEW));
    expect(await records('statement-by-amount', MT)).toHaveLength(5);
    expect(await records('camt053', OLD)).toEqual(await records('camt053', NEW));
    expect((await read(NEW)).rows[0]).toMatchObject({
      debtor: 'Harbour Tools & Sons',
      remittance: 'invoice 1, paid in full',
      owner_reference: 'INV-1',
    });
    expect((await records('mt940', MT)).join()).toContain('T16:20:05');
    await expect(records('mt940', bare('260301C1,0001NTRFX', 'C260302EUR1,0001'))).rejects.toMatchObject({
      code: 'CSV_ROW_INVALID',
    });
  });

  it.each([
    [
      'a value date far back',
      bare('2504010302C1,NINTX'),
      { booked: '2026-03-02', value_date: '2025-04-01' },
      /^$/,
    ],
    ['an entry date outside the period', bare('2512310101C1,NINTX'), { booked: '2026-01-01' }, /^$/],
    ['30 February', bare('2602300301CR1,N024NONREF'), { value_date: '2026-02-28' }, /360 days/],
    [
      'spaces for the entry date',
      bare('260301    C000000000001,00NOV NONREF   \nmore'),
      { booked: '2026-03-02', code: 'NOV', reference: 'NONREF', details: 'more' },
      /no entry date/,
    ],
    [
      'long references',
      bare('2603010301C1,NTRF12345678901234567890/1//O/2'),
      { owner_reference: '12345678901234567890/1', reference: 'O/2' },
      /^$/,
    ],
    [
      'lines around it',
      `:940:\n\u0001${bare('2603010301C1,S   X')}:86:totals\n-XXX\u0003`.replaceAll('\n', '\r\n'),
      { information: '', reference: 'X' },
      /^$/,
    ],
    [
      'days in a row, and numbers that begin anew',
      swept('9', '0301') + swept('10', '0302') + swept('1', '0303'),
      {},
      /^$/,
    ],
    [
      'a day missing between equal balances',
      swept('1', '0301') + swept('3', '0303'),
      {},
      /have a gap.*line 11/,
    ],
    ['the same entries in two', swept('1', '0301') + swept('2', '0301'), {}, /overlap \(line 12, and 1 more/],
    ['a gap', bare('2603010301C1,NTRFX') + bare('2603020302C1,NTRFY'), {}, /may be missing \(line 10/],
    [
      '18 digits',
      NEW.replace('>1234.567', '>9999999991234.56701').replace('>1099.568', '>9999999991099.56801'),
      { amount: '9999999991234.56701' },
      /^$/,
    ],
    [
      'prefixes and an envelope',
      `<Envelope>${NEW.replace(/.*\n/, '')
        .replace(/<(\/?)/g, '<$1c:')
        .replace('xmlns', 'xmlns:c')}</Envelope>`,
      { amount: '1234.56700' },
      /^$/,
    ],
    ['a batch', NEW.replace(/<TxDtls>.*<\/TxDtls>/s, '$&$&'), { debtor: '' }, /batch/],
    [
      'a pending entry',
      OLD.replace(
        '<Ntry>',
        '<Ntry><Amt Ccy="KWD">9</Amt><CdtDbtInd>DBIT</CdtDbtInd><Sts>PDNG</Sts></Ntry>$&',
      ),
      { amount: '1234.56700' },
      /not booked/,
    ],
    [
      'two pages',
      paged(OLD.replace('CLBD', 'ITBD'), 1, false) +
        paged(
          OLD.replace('PRCD', 'ITBD')
            .replace('1099.568', '2299.136')
            .replace('100</Amt><CdtDbtInd>DBIT', '1099.568</Amt><CdtDbtInd>CRDT'),
          2,
          true,
        ),
      {},
      /^$/,
    ],
  ])('are read with %s', async (_, text, first, notice) => {
    const { rows, notices } = await read(text);
    expect(rows[0]).toMatchObject(first);
    expect(notices).toMatch(notice);
  });

  it.each([
    ['closing balance is not', MT.replace('RCD', 'RDD')],
    ['closing balance is not', MT.replace(/.*RD0,001.*\n/, '')],
    ['closing balance is not', NEW.replace('0.001<', '0.00101<')],
    ['TtlNtries', NEW.replace('>5<', '>7<')],
    ['TtlDbtNtries', NEW.replace('>35<', '>36<')],
    ['missing after', MT.slice(0, MT.indexOf('-}'))],
    ['missing before', MT.slice(MT.indexOf('-}'))],
    ['missing before', MT.replace(':60M:C260102KWD1100', ':60M:C260102KWD1101').replace('1099', '1100')],
    ['missing after', paged(NEW, 1, false)],
    ['missing before', paged(NEW, 2, true)],
    ['no closing balance', MT.slice(0, MT.indexOf(':62F:'))],
    ['no closing balance', `${MT}:61:260301C1,NTRFX`],
    ['begin its line', MT + MT.replaceAll('\n', '@@')],
    ['twice', MT + MT],
    ['twice', NEW + NEW.replace('<Id>1<', '<Id>1-COPY<')],
    ['missing before', swept('1/1', '0301', 'FM') + swept('1/3', '0302', 'MF')],
    ['twice', NEW + NEW],
    ['Amt is there twice', NEW.replace('<Ntry>', '$&<Amt>1</Amt>')],
    ['two currencies', bare('260301C1,NTRFX', 'C260302USD1,')],
    ['not in the currency', NEW.replace('KWD">34', 'USD">34')],
    [':61: is not', MT.replace('1234,567', '1.234,567')],
    ['value date is not a date', bare('260231C1,NTRFX')],
    ['entry date is neither within', bare('2603010229C1,NTRFX')],
    ['MT942', MT.replace(':60F:', ':34F:')],
    ['no statement', 'Harbour'],
    ['unsigned', NEW.replace('>1234', '>-1234')],
    ['ValDt is not a date', NEW.replace('<Dt>2025-12-31', '<Dt>2025-12-32')],
    ['Sts is none', OLD.replace('BOOK', 'Harbour')],
    ['no balance', NEW.replace('OPBD', 'OPAV')],
    ['namespace', NEW.replace('053', '052')],
    ['namespace', NEW.replace('<Ntry>', '<Ntry xmlns="x">')],
    ['document type', NEW.replace('<Document', '<!DOCTYPE Document>$&')],
    ['well-formed', NEW.replace('</Document>', '')],
    ['deeper', NEW.replace('<Ntry>', '<a>'.repeat(40))],
  ])('are refused with a line and without their content: %s', async (reason, text) => {
    const error = await open(text).catch((thrown) => thrown);
    expect(error.detail).toMatchObject({ line: expect.any(Number), reason: expect.stringContaining(reason) });
    expect(error.detail.reason).not.toMatch(/1234|1099|Harbour/);
  });

  it.each(FILES.slice(0, 2))('are refused with a layout option that does not apply to them', async (file) => {
    await expect(openSource(file, { dialect: defineDialect({ footerRows: 1 }) })).rejects.toThrow(
      /does not apply/,
    );
  });

  it('with a piece cut out are refused, or have all their amounts', async () => {
    const amounts = async (text: string) => (await read(text)).rows.map(({ amount }) => amount);
    await fc.assert(
      fc.asyncProperty(
        fc.constantFrom(MT, NEW),
        fc.noBias(fc.nat()),
        fc.nat(40),
        async (text, place, length) => {
          const at = place % text.length;
          const got = await amounts(text.slice(0, at) + text.slice(at + length)).catch((error) => error);
          if (!isConcordatError(got)) expect(got).toEqual(await amounts(text));
        },
      ),
      { numRuns: 200, seed: 1 },
    );
  });
});
