// Nodes see only their own statements, so the ready schemas must carry what a dry run finds by comparing files.
import { expect, it, onTestFinished } from 'vitest';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { openSource, readSource } from '../../../src/sources/index.js';
import {
  bankStatementSchema,
  newerSchemaNotice,
} from '../../../src/sources/readers/bank-statements/schemas.js';
import { Folder } from '../../cli/folder.js';
import { TableCluster } from '../bank/table-cluster.js';

const BUSY =
  ':20:S\n:25:111\n:28C:4\n:60F:C300303EUR100,\n:61:3003040304D60,NTRFNONREF//B1\n:62F:C300304EUR40,\n-\n';
const quiet = (balance: number, day = 4): string =>
  `:20:S\n:25:222\n:28C:${day}\n:60F:C300303EUR${balance},\n:62F:C30030${day}EUR${balance},\n-\n`;
const LEDGER = 'account,currency,booked,reference,amount,value_date,reversal,day_opening_balance\n';

it('nodes compare the balance of an account without entries, on which a ledger abstains', async () => {
  const schema = parseSchema(bankStatementSchema('statement'));
  const config = { minRows: 0 };
  const cluster = new TableCluster({ banks: 'abc', schema, config });
  const nights = [
    {
      a: BUSY + quiet(5000),
      b: quiet(5000, 5) + BUSY,
      c: `${LEDGER}111,EUR,2030-03-04,B1,-60,,,\n`,
      isClean: true,
    },
    {
      a: BUSY + quiet(5000),
      b: BUSY + quiet(9),
      c: `${LEDGER}111,EUR,2030-03-04,B1,-60,,,\n`,
      isClean: false,
    },
    { a: quiet(5000), b: quiet(5000, 5), c: LEDGER, isClean: true },
    { a: quiet(5000), b: quiet(9), c: LEDGER, isClean: false },
  ];
  const fileOf = (bank: string) => (bank === 'c' ? 'data.csv' : 'data.sta');
  for (const bank of 'abc') {
    cluster
      .node(bank)
      .write('node.json', { ...cluster.json(bank, 'node.json'), data: { source: fileOf(bank) } });
  }
  await cluster.start('abc');

  for (const [epoch, { isClean, ...files }] of nights.entries()) {
    for (const [bank, text] of Object.entries(files)) cluster.node(bank).write(fileOf(bank), text);
    await cluster.until('abc', (bank) => cluster.node(bank).handle!.status().epoch === epoch);
    for (const bank of 'abc') await cluster.node(bank).handle!.requestEpoch();
    await cluster.until('abc', (bank) => cluster.about(bank, epoch));
    expect(await cluster.node('a').handle!.result(epoch), `night ${epoch}`).toMatchObject({
      isClean,
      notCompared: [],
    });
  }
});

const VALUE_DATE = '<ValDt><Dt>2030-03-04</Dt></ValDt>';
const money = (amount: number, side = 'CRDT') =>
  `<Amt Ccy="EUR">${amount}</Amt><CdtDbtInd>${side}</CdtDbtInd>`;
const balanceOf = (code: string, amount: number) =>
  `<Bal><Tp><CdOrPrtry><Cd>${code}</Cd></CdOrPrtry></Tp>${money(amount)}</Bal>`;
const CAMT = [
  '<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.053.001.02"><BkToCstmrStmt><Stmt>',
  `<Acct><Id><IBAN>111</IBAN></Id></Acct>${balanceOf('OPBD', 100)}${balanceOf('CLBD', 40)}`,
  `<Ntry>${money(60, 'DBIT')}<Sts>BOOK</Sts><BookgDt><Dt>2030-03-04</Dt></BookgDt>${VALUE_DATE}`,
  '<AcctSvcrRef>B1</AcctSvcrRef></Ntry></Stmt></BkToCstmrStmt></Document>',
].join('');
const UNDATED = CAMT.replace(VALUE_DATE, '');

it.each([
  ['one camt file and two of MT940', [CAMT, BUSY, BUSY], true],
  ['two camt files and one of MT940', [CAMT, CAMT, BUSY], true],
  ['one camt file and three of MT940', [CAMT, BUSY, BUSY, BUSY], true],
  ['three camt files and one of MT940', [CAMT, CAMT, CAMT, BUSY], true],
  ['two camt files, of which one has lost its value dates', [CAMT, UNDATED], false],
  ['four camt files, of which one has lost its value dates', [CAMT, CAMT, CAMT, UNDATED], false],
])('nodes judge %s', async (_, texts, isClean) => {
  const banks = 'abcd'.slice(0, texts.length);
  const cluster = new TableCluster({ banks, schema: parseSchema(bankStatementSchema('statement')) });
  for (const [i, text] of texts.entries()) {
    const [bank, source] = [banks[i]!, text === BUSY ? 'data.sta' : 'data.xml'];
    cluster.node(bank).write('node.json', { ...cluster.json(bank, 'node.json'), data: { source } });
    cluster.node(bank).write(source, text);
  }
  await cluster.start(banks);
  for (const bank of banks) await cluster.node(bank).handle!.requestEpoch();
  await cluster.until(banks, (bank) => cluster.about(bank, 0));
  expect(await cluster.node('a').handle!.result(0)).toMatchObject({ isClean });
});

it('programs that offer the datasets of a day without entries compare its balances', async () => {
  const schema = parseSchema(bankStatementSchema('statement'));
  const folder = new Folder();
  onTestFinished(() => folder.remove());
  const datasetOf = async (balance: number) =>
    (await readSource(schema, await openSource(folder.write('a.sta', quiet(balance))))).dataset;
  const [usual, other] = [await datasetOf(5000), await datasetOf(9)];
  const cluster = new TableCluster({
    banks: 'ab',
    schema,
    records: (bank, { epoch }) => (bank === 'b' && epoch === 1 ? other : usual),
  });
  await cluster.start('ab');

  for (const [epoch, isClean] of [true, false].entries()) {
    await cluster.until('ab', (bank) => cluster.node(bank).handle!.status().epoch === epoch);
    for (const bank of 'ab') await cluster.node(bank).handle!.requestEpoch();
    await cluster.until('ab', (bank) => cluster.about(bank, epoch));
    expect(await cluster.node('a').handle!.result(epoch)).toMatchObject({ isClean });
  }
});

it('a signed schema that lacks the newer fields gets a notice that names them and their version', () => {
  const { fields, ...current } = bankStatementSchema('camt053');
  const { quiet_balances: _, ...fewer } = fields as Record<string, object>;
  const noticeFor = (change: object) =>
    newerSchemaNotice(parseSchema({ ...current, fields: fewer, ...change }));
  expect(noticeFor({ version: 3 })).toMatch(/lacks quiet_balances,.*Version 4.*schema ready camt053/);
  expect(noticeFor({ version: 7 })).toContain('a version above 7');
  expect([noticeFor({ fields }), noticeFor({ name: 'payments' })]).toEqual([null, null]);
});
