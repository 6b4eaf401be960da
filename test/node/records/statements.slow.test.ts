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
