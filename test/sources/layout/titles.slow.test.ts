import { describe, expect, it, onTestFinished } from 'vitest';
import { readSamples } from '../../../src/sources/inference/read-sample.js';
import { Folder } from '../../cli/folder.js';
import { byInference, byKey, bySchema, inferred, withUnreadLines } from './ways.js';

/** Writes one file for each text, all with the same dialect. */
function save(texts: string | string[], dialect?: object): string[] {
  const folder = new Folder();
  onTestFinished(() => folder.remove());
  return [texts].flat().map((text, i) => {
    if (dialect) folder.write(`bank-${i}.dialect.json`, dialect);
    return folder.write(`bank-${i}.csv`, text);
  });
}

const fields = {
  ref: { type: 'string' },
  amount: { type: 'decimal', scale: 2 },
  booked: { type: 'date', optional: true },
  note: { type: 'string', optional: true },
};
const schema = { name: 'payments', version: 1, absence: 'vote', key: ['ref'], fields };
const HEADER = 'ref,amount,booked,note\n';
const RECORDS = 'tx-1,7.00,2026-03-02,rent\ntx-2,8.00,2026-03-03,fee\n';
const TABLE = HEADER + RECORDS;

const WAYS = [
  (files: string[]) => bySchema(files, schema),
  (files: string[]) => byKey(files, 'ref'),
  byInference,
];

describe('above the header', () => {
  it.each([
    'Payments,,,\n',
    '2026-03-31,,,\n',
    'Statement for account 10000001\n',
    'Report Q3 2026 (no. 17),,,\n',
    '"As of March 31, 2026"\n',
    'Umsätze März 2026,,,\n',
    'Q3 2026\n',
    'MAY 2026\n',
    '2026年3月\n',
    '"March, 2026"\n',
    'Period,1 March 2026,31-MAR-26\nGedruckt,31. März 2026\nPrinted,"March 31, 2026 6:05 PM"\n',
    'Printed,2026-03-31 18:05 UTC\n',
    'Ledger 4.2\n',
    'Konto 1234.56.78901\n',
    'Stand 31.03.26 18:05:00.25\n',
    '# Exported: 2026-03-31T18:05:00Z\n',
    'Period,1.3.2026,31.3.2026\nPrinted,2026-03-31 18:05\n',
  ])('%j is a title, which the other file may lack', async (above) => {
    for (const read of WAYS) {
      const tables = await read(save([above + TABLE, TABLE]));
      expect(tables[0]).toEqual(tables[1]);
      expect(withUnreadLines(tables)).toEqual([]);
    }
  });

  it.each([
    ['Total debits,941.20\n', 'Total debits,941.21\n'],
    ['期初余额：,5000\n', '期初余额：,5001\n'],
    ['Balance on 31.03.2026: 75.00\n', 'Balance on 31.03.2026: 975.00\n'],
    ['"Balance: 975.00"\n', '"Balance: 1,075.00"\n'],
    ['余额5.00元\n', '余额6.00元\n'],
    ['Balance £75\n', 'Balance £975\n'],
    ['Balance: 950.000 KWD\n', 'Balance: 150.000 KWD\n'],
    ['Balance: BHD 950.000\n', 'Balance: BHD 150.000\n'],
    ['Amounts in,£\n', 'Amounts in,¥\n'],
    ['Fuel,2000\n', 'Fuel,2026\n'],
    ['Fuel,55.00,\n', 'Fuel,,55.00\n'],
    [',,,-55.00\n', ',,,-9000.00\n'],
    ['55\n', '9000\n'],
    ['55.00 zł\n', '9000.00 zł\n'],
    [',,,55 EUR\n', ',,,9000 EUR\n'],
    ['JPY 2000\n', 'JPY 2026\n'],
    ['R$ 55\n', 'R$ 9000\n'],
    ['55円\n', '9000円\n'],
    ['55.00 EUR CR\n', '55.00 EUR DR\n'],
    ['Fuel,55:00\n', 'Fuel,90:00\n'],
    ['"payment-0, 5.00, 2026-03-01"\n', '"payment-0, 9.00, 2026-03-01"\n'],
    ['Currency,EUR\n', 'Currency,USD\n'],
    ['Ada;Bern\n', 'Ada;Rome\n'],
    ['tx-0;5.00;2026-03-01;fee\n', 'tx-0;9.00;2026-03-01;fee\n'],
    ['Pending\n2026-03-05,Fuel,55 zł\n', 'Pending\n2026-03-06,Fuel,55 zł\n'],
    ['ref,city\nAda,Bern\n', 'ref,city\nAda,Rome\n'],
  ])('%j is unread, which counts beside %j until "skipLines" passes over it', async (above, other) => {
    const differing = [above + TABLE, other + TABLE];
    const skipLines = above.split('\n').length - 1;
    for (const read of WAYS) {
      const tables = await read(save(differing));
      expect(tables).toEqual(await read(save([TABLE, TABLE])));
      expect(withUnreadLines(tables)).toEqual(['bank-0', 'bank-1']);
      expect(withUnreadLines(await read(save([above + TABLE, TABLE])))).toEqual(['bank-0']);
      expect(withUnreadLines(await read(save([above + TABLE, above + TABLE])))).toEqual([]);
      expect(withUnreadLines(await read(save(differing, { skipLines })))).toEqual([]);
    }
  });

  it.each(['1001,5.00,,\n', 'Balance,1234.00,,\n'])(
    '%j is refused whatever the records are, and is unread if all fields are texts',
    async (above) => {
      for (const records of ['', RECORDS, `${RECORDS}FEE,1.00,,\n`]) {
        const text = above + HEADER + records;
        await expect(bySchema(save(text), schema)).rejects.toThrow(
          /csv:1: .*above the header.*"skipLines": 1 /,
        );
        expect(withUnreadLines(await byKey(save([text, TABLE]), 'ref'))).toEqual(['bank-0']);
      }
    },
  );

  it('a line that fills every column is refused, even if all fields are texts', async () => {
    const files = save(`1001,5.00,2026-03-01,fee\n${TABLE}`);
    for (const read of WAYS) await expect(read(files)).rejects.toThrow('line 1 reads as a record');
  });

  it.each([
    ['Ada\n', 'name\nBo\n'],
    ['Ada,2026-03-01,\n', 'name,day,note\nBo,2026-03-02,x\n'],
  ])('%j is no title if the fields accept it', async (above, table) => {
    expect(withUnreadLines(await byKey(save([above + table, table]), 'name'))).toEqual(['bank-0']);
  });
});

describe('a label that names the key', () => {
  const table = 'Account,Name,Opened,Balance\n1,Ada,2026-01-01,5.00\n2,Bo,2026-01-02,6.00\n';

  it.each([
    ['Account,Current,EUR\nPeriod,March\n\n', table],
    ['Account,Current,EUR,\n', table],
    ['Account,(All),,\n,,,\n', 'Account,2024,2025,2026\nCash,1,2,3\n'],
    ['Account,(All)\nRegion,(All)\n\nSum of amount,Year\n', 'Account,2024,2025\nCash,1,2\n'],
    ['Account,Current,EUR\n', table.replaceAll(',', ';')],
    ['Account,Current,EUR\n', 'Account,Name,Balance\n1,Ada,5.00\n'],
    ['Account,Current,EUR\n\n', 'Name,Account,Balance\nAda,1,5.00\n'],
  ])('is not the header: %j above %j', async (above, below) => {
    expect(await byKey(save(above + below), 'Account')).toEqual(await byKey(save(below), 'Account'));
  });

  it.each([
    [
      'Account,Kind,Limit\nCash,Account,none\nBank,Loan,5.00\n',
      { Account: 'Cash', Kind: 'Account', Limit: 'none' },
    ],
    ['Account,Value,\nAccount,7,x\n', expect.objectContaining({ Value: '7' })],
    ['Account,Value\nAccount,Main\nLimit,5.00\n', { Account: 'Account', Value: 'Main' }],
  ])('is the header if a record below it has that name as a value: %j', async (text, record) => {
    expect((await byKey(save(text), 'Account'))[0]).toContainEqual(record);
  });

  it('is refused with the remedy if it is wider than the table', async () => {
    const files = save('Account,Current,EUR\nAccount,Balance\n1,5.00\n');
    await expect(byKey(files, 'Account')).rejects.toThrow('is the header, declare "skipLines": 1 ');
  });

  it('is unread with the rows of its own that follow it', async () => {
    const joined = `Account,Name,City\nMain,Ada,Bern\n${table}`;
    expect(withUnreadLines(await byKey(save([joined, table]), 'Account'))).toEqual(['bank-0']);
  });
});

describe('a "skipLines" that misses the header is named', () => {
  it.each([
    ['a record', TABLE, 1],
    ['a title', `Payments\nMarch\n${TABLE}`, 1],
    ['the end of the file', HEADER, 1],
  ])('if it reaches %s', async (_, text, skipLines) => {
    for (const read of WAYS.slice(0, 2)) {
      await expect(read(save(text, { skipLines }))).rejects.toThrow(/"skipLines": 1\b.* correct or remove/);
      await expect(read(save(text))).resolves.toHaveLength(1);
    }
  });

  it('if it reaches a label that names one field, but not if the true header lacks one', async () => {
    const read = (text: string) => bySchema(save(text, { skipLines: 1 }), schema);
    await expect(read(`Payments\nref,March\n${TABLE}`)).rejects.toThrow('"skipLines": 1');
    await expect(read('Payments\nref,note\n')).rejects.toThrow(/^(?!.*skipLines).*no column for "amount"/);
  });
});

it('inference asks nothing about a heading that "where" excludes', async () => {
  const files = save(`${HEADER}Booked\n${RECORDS}`, { where: ['ref != Booked'] });
  const samples = await readSamples(['north'], files, 100, {});
  expect(samples[0]!.rows.map(({ line }) => line)).toEqual([3, 4]);
  expect(await byInference(files)).toEqual(await byInference(save(TABLE)));
});

describe('"skipLines" with "columns"', () => {
  const dialect = { skipLines: 2, columns: Object.keys(fields) };
  const header = 'No,Sum,Day,Text\n';

  it.each([
    ['the first record', header + RECORDS],
    ['the only record', `${header}tx-1,7.00,,\n`],
    ['the only record, between semicolons', 'No;Sum;Day;Text\ntx-1;7.00;;\n'],
  ])('is refused if it reaches %s', async (_, text) => {
    for (const read of WAYS) {
      await expect(read(save(text, dialect))).rejects.toThrow(
        /csv:2: .*reads as a record.*"skipLines".* 1\./,
      );
      expect(await read(save(`Payments\n${text}`, dialect))).toEqual(
        await read(save(text, { ...dialect, skipLines: 1 })),
      );
    }
  });

  it.each([`tx-0,5.00,,\n${header}`, 'Payments\nHDR,2 rows,2026-03-31,\n'])(
    'is believed for %j',
    async (above) => {
      for (const read of WAYS) expect((await read(save(above + RECORDS, dialect)))[0]).toHaveLength(2);
    },
  );

  it('takes no skipped record for the header, whose repeats are passed over', async () => {
    const files = save(`${RECORDS.split('\n')[0]}\nPayments\n${RECORDS}`, dialect);
    for (const read of WAYS) expect((await read(files))[0]).toHaveLength(2);
  });

  it('is believed for a header that fits only fields of text', async () => {
    const optional = { ...schema, fields: { ...fields, amount: { ...fields.amount, optional: true } } };
    expect((await bySchema(save(`Payments\nNo,,,Text\n${RECORDS}`, dialect), optional))[0]).toHaveLength(2);
  });

  it('reads a file whose control line fits the fields, once "where" excludes that line', async () => {
    const text = `Payments\nHDR,2,2026-03-31,\n${RECORDS}`;
    await expect(bySchema(save(text, dialect), schema)).rejects.toThrow('exclude it with "where"');
    const excluding = { ...dialect, skipLines: 1, where: ['ref != HDR'] };
    expect((await bySchema(save(text, excluding), schema))[0]).toHaveLength(2);
  });
});

describe('inference keeps the header', () => {
  it.each([
    ['ref;payee;amount\nR1;Ada;12,50;\nR2;Bo;7,00;\nR3;Cy;1,00;\n', ['ref', 'payee', 'amount']],
    ['ref;amount\nR1;12,50;x\nR2;7,00;y\nR3;1,00;z\n', ['ref', 'amount']],
    ['ref;payee;note\nR1;Ada\nR2;Bo\nR3;Cy;rent\n', ['ref', 'payee', 'note']],
    ['ref;payee\nR1\nR2\nR3\n', ['ref', 'payee']],
    ['name,city\nAda,Bern,x\nBo,Rome,y\n', ['name', 'city']],
  ])('of the uneven %j, and the first uneven row is named', async (text, names) => {
    const files = save(text);
    expect(Object.keys((await inferred(files)).fields)).toEqual(names);
    await expect(byInference(files, [names[0]!])).rejects.toThrow(/csv:2: the row has .*the header has/);
  });

  it('that may be a title above words, and names the setting that passes over it', async () => {
    const table = 'name,city,note\nAda,Bern,x\n';
    const titled = `Currency,EUR\n${table}`;
    await expect(byInference(save(titled))).rejects.toThrow('is the header, declare "skipLines": 1 ');
    expect(await byInference(save(titled, { skipLines: 1 }))).toEqual(await byInference(save(table)));
  });

  it.each([',name,limit', 'id,,limit'])('%j above a record without numbers', async (header) => {
    const [records] = await byInference(save(`${header}\nAB,Ada,none\nCD,Bo,500\nEF,Cy,700\n`));
    expect(records!.map(({ limit }) => limit).sort()).toEqual(['', '500', '700']);
  });

  it('below a label and a balance that is as wide', async () => {
    const above = 'Period,March\nBalance,119.90,EUR\n\n';
    const table = 'id,payee,sum\nC1,Kim,12.50\nC2,Lee,7.00\n';
    expect(await byInference(save(above + table))).toEqual(await byInference(save(table)));
  });

  it('that sorting has moved, and refuses the records above it', async () => {
    for (const text of [TABLE, HEADER].map((rest) => `1001,5.00,2026-03-01,fee\n${rest}`)) {
      await expect(byInference(save(text.replaceAll(',', ';')))).rejects.toThrow('header in line 2');
    }
  });

  it('or else pairs no columns whose first cells differ', async () => {
    const [north, south] = await byInference(
      save([`tx-0,5.00,2026-03-01,x\n${RECORDS}`, `tx-9,5.00,2026-03-01,x\n${RECORDS}`]),
    );
    expect(north).not.toEqual(south);
  });

  it('that another file shows, and refuses the records above it', async () => {
    await expect(byInference(save([`1001,5,2026-03-01,fee\n${TABLE}`, TABLE]))).rejects.toThrow(
      /bank-0\.csv:1: .*above the header in line 2/,
    );
  });

  it('of a file beside one that has none', async () => {
    expect((await inferred(save([TABLE, RECORDS]))).fields).toHaveProperty('ref');
  });
});
