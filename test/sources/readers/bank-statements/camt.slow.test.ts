import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { zipSync } from 'fflate';
import { afterAll, describe, expect, it } from 'vitest';
import { parseSchema } from '../../../../src/data/definition/schema-json.js';
import { bankStatementSchema, defineDialect, openSource, readSource } from '../../../../src/sources/index.js';
import { noticeText } from '../../../../src/sources/notice.js';
import { camt, changeOf, dateOf, type Entry, type Layout, NAMESPACES, totalOf } from './camt-writer.js';

const folder = mkdtempSync(join(tmpdir(), 'camt-'));
afterAll(() => rmSync(folder, { recursive: true }));

type Members = Record<string, string | Buffer>;
const zip = (members: Members, level: 0 | 6 = 6): Buffer =>
  Buffer.from(
    zipSync(Object.fromEntries(Object.entries(members).map(([name, each]) => [name, Buffer.from(each)])), {
      level,
    }),
  );

function write(content: string | Buffer): string {
  const path = join(folder, content.slice(0, 2).toString() === 'PK' ? 'a.zip' : 'a.xml');
  writeFileSync(path, content);
  return path;
}

async function readPath(path: string, dialect: object = {}) {
  const source = await openSource(path, { dialect: defineDialect(dialect) });
  const rows = [];
  for await (const batch of source.batches())
    for (const { cells } of batch)
      rows.push(Object.fromEntries(source.header.cells.map((name, c) => [name, cells[c]])));
  // Every written transaction has amounts that reach no column.
  const unread = source.notices.find(({ kind }) => kind === 'unread-elements');
  const others = source.notices.filter((notice) => notice !== unread);
  return { rows, notices: others.map(noticeText).join('\n'), unread: unread?.names };
}
const read = (content: string | Buffer, dialect?: object) => readPath(write(content), dialect);

const entry = (reference: string, ...amounts: number[]): Entry => ({
  reference,
  isBooked: true,
  transactions: amounts.map((cents, i) => ({ cents, name: 'Jörg', reference: `E${i}` })),
});
/** Returns one of a series of days that each add 1.00 to the balance. */
const day = (n: number, layout?: Partial<Layout>) => camt(n, 100 * n, [entry(`R${n}`, 100)], layout);
const mt940 = (number: number, date: string, opening: number) =>
  `:20:X\n:25:1\n:28C:${number}\n:60F:C${date}EUR${opening},\n:61:${date}${date.slice(2)}C1,NTRFR${opening}\n:62F:C${date}EUR${opening + 1},\n`;
const latin1 = (text: string) => Buffer.from(text, 'latin1');
const utf16 = (text: string) => Buffer.from(text, 'utf16le');

const ENCODERS: readonly (readonly [label: string, encode: (text: string) => Buffer])[] = [
  ['UTF-8', (text) => Buffer.from(text)],
  ['utf8', (text) => Buffer.from(`\ufeff${text}`)],
  ['ISO-8859-1', latin1],
  ['latin1', latin1],
  ['ISO-8859-15', latin1],
  ['windows-1250', latin1],
  ['UTF-16', (text) => utf16(`\ufeff${text}`)],
  ['UTF-16', (text) => utf16(`\ufeff${text}`).swap16()],
  ['UTF-16LE', utf16],
  ['UTF-16BE', (text) => utf16(text).swap16()],
];

const transactions = fc.array(
  fc.record({
    cents: fc.integer({ min: -1e9, max: 1e9 }),
    name: fc.stringMatching(/^[a-cäöüß&<>"]{1,8}$/),
    reference: fc.stringMatching(/^E[0-9]{1,5}$/),
  }),
  { minLength: 1, maxLength: 3 },
);
const entries = fc.array(
  fc.record({
    reference: fc.stringMatching(/^0[A-Z0-9]{1,8}$/),
    isBooked: fc.constantFrom(true, true, false),
    transactions,
  }),
  { maxLength: 3 },
);
const deliveries = fc
  .record({
    message: fc.constantFrom('052', '053', '054'),
    hasBalances: fc.boolean(),
    splitBatches: fc.boolean(),
    isZipped: fc.boolean(),
    opening: fc.integer(),
    days: fc.array(
      fc.record({
        entries,
        version: fc.noBias(fc.integer({ min: 2, max: 13 })),
        namespace: fc.constantFrom(...NAMESPACES),
        encoder: fc.constantFrom(...ENCODERS),
      }),
      { minLength: 1, maxLength: 6 },
    ),
  })
  .map(({ message, hasBalances, splitBatches, isZipped, opening, days }) => {
    const isBalanced = message === '053' || (message === '052' && hasBalances);
    let balance = opening;
    const files = days.map(({ entries, version, namespace, encoder }, n) => {
      // The transactions of version 02 have no sign of their own.
      const written = entries.map((each) => ({
        ...each,
        transactions: each.transactions.map((transaction) =>
          version === 2
            ? { ...transaction, cents: Math.abs(transaction.cents) * (n % 2 ? -1 : 1) }
            : transaction,
        ),
      }));
      const [label, encode] = isZipped ? encoder : days[0]!.encoder;
      const text = camt(n, balance, written, { message, version, namespace, label, hasBalances: isBalanced });
      balance += changeOf(written);
      // These names do not sort by date.
      return {
        name: `${dateOf(n).slice(8)}.xml`,
        text,
        encode,
        booked: written.filter((each) => each.isBooked),
      };
    });
    const pack = (texts: string[]): Buffer =>
      isZipped
        ? zip(Object.fromEntries(files.map(({ name, encode }, n) => [name, encode(texts[n]!)])))
        : files[0]!.encode(texts.join(''));
    return { files, pack, isBalanced, isZipped, splitBatches };
  });

describe('random camt statements', () => {
  it('are read back exactly in every message, version, namespace, encoding and packing', async () => {
    await fc.assert(
      fc.asyncProperty(deliveries, async ({ files, pack, isBalanced, splitBatches }) => {
        const { rows, notices } = await read(pack(files.map(({ text }) => text)), { splitBatches });
        const expected = files.flatMap(({ booked }, n) =>
          booked.flatMap(({ reference, transactions }) =>
            (splitBatches || transactions.length === 1
              ? transactions
              : [{ cents: totalOf(transactions), name: '', reference: '' }]
            ).map((each) => [dateOf(n), reference, each.cents, each.name, each.reference].join()),
          ),
        );
        const found = rows.map(({ booked, reference, amount, debtor, owner_reference }) =>
          [booked, reference, Number(amount!.replace('.', '')) / 1000, debtor, owner_reference].join(),
        );
        expect(found).toEqual(expected);
        expect(notices).not.toMatch(/may be missing|encoding|version/);
        expect(notices.includes('without an opening and a closing balance')).toBe(!isBalanced);
      }),
      { numRuns: 80, seed: 1 },
    );
  });

  it('are refused with the place and a remedy if an entry is damaged', async () => {
    const damages = fc.constantFrom<[string | RegExp, string]>(
      ['Ccy="EUR">', 'Ccy="EUR">-'],
      ['Ccy="EUR"', 'Ccy="E"'],
      [/CRDT|DBIT/, 'C'],
      ['BOOK', 'DONE'],
      ['<Dt>2026-', '<Dt>2026-1'],
      ['</AcctSvcrRef>', ''],
      ['<BookgDt>', '<BookgDt xmlns="x">'],
    );
    await fc.assert(
      fc.asyncProperty(deliveries, damages, fc.nat(), async ({ files, pack, isZipped }, [from, to], pick) => {
        const n = pick % files.length;
        const texts = files.map(({ text }) => text);
        const lines = texts[n]!.split('\n');
        const at = lines.findIndex((line) => line.includes('BOOK'));
        fc.pre(at >= 0);
        texts[n] = lines.with(at, lines[at]!.replace(from, to)).join('\n');
        const before = isZipped ? 0 : texts.slice(0, n).join('').split('\n').length - 1;
        const path = write(pack(texts));
        await expect(readPath(path)).rejects.toMatchObject({
          detail: {
            source: isZipped ? `${path}/${files[n]!.name}` : path,
            line: before + at + 1,
            reason: expect.stringMatching(/ask the bank|fetch the file again/),
          },
        });
      }),
      { numRuns: 50, seed: 1 },
    );
  });
});

describe('camt messages', () => {
  const batch = camt(0, 0, [entry('B', 500, -200)], { version: 8 });
  const summary = '</Acct><TxsSummry><TtlNtries><NbOfNtries>2</NbOfNtries></TtlNtries></TxsSummry>';

  it.each([
    ['version 04', day(0, { version: 4 }), /^$/],
    ['the Austrian namespace', day(0, { namespace: 'ISO:%:APC:STUZZA:payments:003' }), /^$/],
    ['a future version', day(0, { version: 20 }), /version 20 is read as/],
    [
      'a report with one balance',
      day(1, { message: '052' }).replace(/<Bal>.*OPBD.*/, ''),
      /may go unnoticed/,
    ],
    ['a report between interim balances', day(1, { message: '052' }).replace('OPBD', 'ITBD'), /^$/],
    [
      'a report that starts from the closing balance of the day before',
      day(1, { message: '052' })
        .replace('OPBD', 'CLBD')
        .replace(`<Dt>${dateOf(1)}`, `<Dt>${dateOf(0)}`),
      /^$/,
    ],
    ['blank lines before the declaration', latin1(`\r\n ${day(0, { label: 'ISO-8859-1' })}`), /^$/],
    ['no declaration', day(0).replace(/.*\n/, ''), /^$/],
  ])('are read with %s', async (_, content, notice) => {
    const { rows, notices } = await read(content);
    expect(rows).toMatchObject([{ amount: '1.00000', currency: 'EUR', debtor: 'Jörg' }]);
    expect(notices).toMatch(notice);
  });

  it.each([
    [/from version 02 on/, day(0, { version: 1 })],
    [/from version 02 on/, day(0).replace('camt.053', 'pain.001')],
    [/keep only one kind/, day(0) + day(1, { message: '054' })],
    [/:8: Ntry: Sts/, `\n\n${day(0).replace('BOOK', 'DONE')}`],
    [/:6: .*both text and other elements/, day(0).replace('Jörg', 'Jö<b/>')],
    [/:6: .*both text and other elements/, day(0).replace('Jörg', '<b/>rg')],
    [/no balance/, day(0, { hasBalances: false })],
    [/closing balance is not/, day(1, { message: '052' }).replace('>2.00<', '>3.00<')],
    [/TtlNtries/, day(0, { message: '054' }).replace('</Acct>', summary)],
    [/twice/, day(0, { message: '054' }).repeat(2)],
    [/:6: the transactions do not add up.*"splitBatches"/, batch.replace('>5.00<', '>5.01<')],
    [/no amount in the currency.*"splitBatches"/, batch.replace('EUR">5.00', 'USD">5.00')],
  ])('are refused: %s', async (message, content) => {
    await expect(read(content, { splitBatches: true })).rejects.toThrow(message);
  });

  it('are refused before small elements fill the memory', async () => {
    const attributes = Array.from({ length: 257 }, (_, i) => ` a${i}=""`).join('');
    await expect(read(day(0).replace('<Ntry', `$&${attributes}`))).rejects.toThrow(/:6: .*256 attributes/);
    const balances = '<Bal/>'.repeat(10_000);
    await expect(read(day(0).replace('<Ntry>', `${balances}$&`))).rejects.toThrow(/:6: .*10000 balances/);
    const crowded = batch.replace('<NtryDtls>', `$&${'<TxDtls/>'.repeat(1_000_000)}`);
    await expect(read(crowded, { splitBatches: true })).rejects.toThrow(/1000000 .*export fewer days/);
  });

  it('keep every detail that is read from a transaction, and no other element', async () => {
    const unread = Array.from({ length: 10_001 }, (_, i) => `<a${i}/>`).join('');
    const details = `${unread}<Refs><UETR>U</UETR></Refs>
      <BkTxCd><Domn><Cd>PMNT</Cd><Fmly><Cd>RCDT</Cd><SubFmlyCd>ESCT</SubFmlyCd></Fmly></Domn></BkTxCd>
      <RltdPties><DbtrAcct><Id><IBAN>D</IBAN></Id></DbtrAcct><CdtrAcct><Id><Othr><Id>C</Id></Othr></Id></CdtrAcct>
      <Cdtr><Agt><FinInstnId><Nm>Bank</Nm></FinInstnId></Agt></Cdtr></RltdPties>
      <RmtInf><Ustrd>a</Ustrd><Ustrd>b</Ustrd><Strd><CdtrRefInf><Ref>RF</Ref></CdtrRefInf></Strd></RmtInf>`;
    const { rows } = await read(batch.replace('</TxDtls>', `${details}$&`), { splitBatches: true });
    expect(rows[0]).toMatchObject({
      uetr: 'U',
      code: 'PMNT/RCDT/ESCT',
      debtor_account: 'D',
      creditor: 'Bank',
      creditor_account: 'C',
      creditor_reference: 'RF',
      remittance: 'a b',
    });
  });

  it.each(['<NtryDtls>', '</TxDtls>'])('say that the charges before %s are not compared', async (place) => {
    const charged = await read(day(0).replace(place, '<Chrgs><Amt Ccy="EUR">0.30</Amt></Chrgs>$&'));
    const plain = await read(day(0));
    expect(charged.rows).toEqual(plain.rows);
    expect(charged.unread).toContain('Chrgs');
    expect(plain.unread).not.toContain('Chrgs');
  });

  it('say that a batch without its transactions is not split', async () => {
    const content = day(0).replace(/<TxDtls>.*<\/TxDtls>/, '<Btch><NbOfTxs>20</NbOfTxs></Btch>');
    const { rows, notices } = await read(content, { splitBatches: true });
    expect(rows).toHaveLength(1);
    expect(notices).toMatch(/stays one record \(line 6/);
  });

  it('prefer the reference of a transaction to that of its batch', async () => {
    const { rows } = await read(batch.replace('<Refs>', '$&<AcctSvcrRef>T</AcctSvcrRef>'), {
      splitBatches: true,
    });
    expect(rows.map(({ reference }) => reference)).toEqual(['T', 'B']);
  });
});

describe('the encoding of camt', () => {
  it.each([
    ['ISO-8859-2', 'Ł'],
    ['windows-1251', 'Ј'],
    ['IBM852', 'ú'],
    ['ISO-8859-1', '£'],
  ])('is the declared %s', async (label, debtor) => {
    const { rows } = await read(latin1(day(0, { label }).replace('Jörg', '\xa3')));
    expect(rows).toMatchObject([{ debtor }]);
  });

  it('is the declared one if the bytes are valid UTF-8 only by chance', async () => {
    const { rows } = await read(latin1(day(0, { label: 'ISO-8859-2' }).replace('Jörg', 'SP\xd3\xa3KA')));
    expect(rows).toMatchObject([{ debtor: 'SPÓŁKA' }]);
  });

  it.each([
    ['looks like utf-8', Buffer.from(day(0, { label: 'ISO-8859-1' })), 'utf-8'],
    ['is not written in it', Buffer.from(day(0, { label: 'UTF-16' })), 'utf-8'],
    ['not supported', latin1(day(0, { label: 'ANSI' })), 'windows-1252'],
    ['is not UTF-8', latin1(day(0)), 'windows-1252'],
  ])('is refused until the dialect corrects it: %s', async (reason, bytes, encoding) => {
    await expect(read(bytes)).rejects.toThrow(new RegExp(`a.xml:\\d+: .*${reason}.*"encoding" in a dialect`));
    const { rows, notices } = await read(bytes, { encoding });
    expect(rows).toMatchObject([{ debtor: 'Jörg' }]);
    expect(notices).toContain(`read as the dialect's ${encoding}`);
  });

  it.each([
    [Buffer.from(`\ufeff${day(0, { label: 'ISO-8859-1' })}`), null],
    [utf16(`\ufeff${day(0)}`), null],
    [Buffer.from(`\ufeff${day(0)}`), 'windows-1252'],
  ])('is that of the byte-order mark, whatever is declared: %#', async (bytes, encoding) => {
    expect((await read(bytes, { encoding })).rows).toMatchObject([{ debtor: 'Jörg' }]);
  });

  it('is refused if a later document contradicts the first', async () => {
    const mixed = latin1(day(0, { label: 'ISO-8859-1' }) + day(1, { label: 'ISO-8859-2' }));
    await expect(read(mixed)).rejects.toThrow(/a.xml:7: this document declares another encoding/);
  });
});

describe('a ZIP archive of statements', () => {
  const paged = (text: string, page: number) =>
    text.replace(
      '</GrpHdr>',
      `<MsgPgntn><PgNb>${page}</PgNb><LastPgInd>${page === 2}</LastPgInd></MsgPgntn>$&`,
    );
  const packed = zip({ 'a.xml': day(0) }, 0);

  it.each<[string, Members, RegExp]>([
    ['folders and metadata', { 'x/': '', 'x/a.XML': day(0), 'b.xml': day(1), '__MACOSX/._b.xml': '?' }, /^$/],
    ['MT940 over a new year', { '01.sta': mt940(1, '260101', 1), '31.sta': mt940(250, '251231', 0) }, /^$/],
    ['pages', { 'p10.xml': paged(day(1), 2), 'p9.xml': paged(day(0), 1) }, /^$/],
    ['a missing day', { 'a.xml': day(0), 'c.xml': day(2) }, /may be missing \(c.xml, line 4\)/],
    [
      'a missing notification',
      { 'a.xml': day(0, { message: '054' }), 'c.xml': day(2, { message: '054' }) },
      /have a gap.*\(c.xml/,
    ],
    ['another file', { 'a.xml': day(0), 'b.xml': day(1), 'b\n.pdf': '%PDF' }, /left out \(b.\.pdf/],
  ])('is read with %s', async (_, members, notice) => {
    const { rows, notices } = await read(zip(members));
    expect(rows).toHaveLength(2);
    expect(notices).toMatch(notice);
  });

  it.each([
    [/a.zip\/b.xml:4: this statement is in the file twice/, zip({ 'a.xml': day(0), 'b.xml': day(0) })],
    [/a.zip\/b.sta:6: the closing/, zip({ 'b.sta': mt940(1, '260101', 1).replace('EUR2', 'EUR3') })],
    [/a.zip\/a.xml:2: a page is missing after/, zip({ 'a.xml': paged(day(0), 1) })],
    [/a.zip\/b.xml:1: there is no statement/, zip({ 'a.xml': day(0), 'b.xml': '' })],
    [/a.xml and b.sta differ in format/, zip({ 'a.xml': day(0), 'b.sta': mt940(1, '260101', 1) })],
    [/no statement.*unpack it/, zip({ 'a.csv': 'id' })],
    [/a.zip\/a.xml: .*packed into/, zip({ 'a.xml': Buffer.alloc(2 ** 21) })],
    [/a.zip\/a.xml: .*fails its checksum/, latin1(packed.toString('latin1').replace('R0', 'R1'))],
    [/complete ZIP archive/, packed.subarray(0, -30)],
  ])('is refused: %s', async (message, content) => {
    await expect(read(content)).rejects.toThrow(message);
  });

  it('is the remedy for documents without a declaration that were joined', async () => {
    const [first, second] = [0, 1].map((n) => day(n).replace(/<\?xml.*?\?>/, '')) as [string, string];
    await expect(read(first + second)).rejects.toThrow(/joined into one: put them in a ZIP archive/);
    expect((await read(zip({ 'a.xml': first, 'b.xml': second }))).rows).toHaveLength(2);
  });

  it('is refused before unpacking if its members together exceed the limit', async () => {
    const bytes = zip({ 'a.sta': 'x', 'b.sta': 'x' });
    const header = latin1('PK\x01\x02');
    for (const at of [bytes.indexOf(header), bytes.lastIndexOf(header)])
      bytes.writeUInt32LE(2 ** 24 + 1, at + 24);
    await expect(read(bytes)).rejects.toThrow(/unpacks to more than/);
  });

  it('takes the format of its members from a description', async () => {
    const description = join(folder, 'a.source.json');
    writeFileSync(
      description,
      JSON.stringify({ from: write(zip({ 'a.txt': mt940(1, '260101', 0) })), format: 'mt940' }),
    );
    expect((await readPath(description)).rows).toHaveLength(1);
  });

  it('names the member of a row that does not fit the schema', async () => {
    const path = write(
      zip({
        'a.xml': day(0),
        'b.xml': day(1).replace('>2.00<', '>2.0001<').replace('<Ntry><Amt Ccy="EUR">1.00', '$&01'),
      }),
    );
    await expect(
      readSource(parseSchema(bankStatementSchema('statement')), await openSource(path)),
    ).rejects.toThrow(/a.zip\/b.xml:6: column "amount"/);
  });
});
