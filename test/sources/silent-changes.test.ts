/** Files that were once read with a wrong value and no word of it, or were refused although they are sound. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterAll, describe, expect, it } from 'vitest';
import { parseSchema } from '../../src/data/definition/schema-json.js';
import type { Schema } from '../../src/data/schema/schema.js';
import { bankStatementSchema, defineDialect, openSource, readSource } from '../../src/sources/index.js';
import { inferSchema } from '../../src/sources/inference/infer.js';
import { readSample } from '../../src/sources/inference/read-sample.js';

const folder = mkdtempSync(join(tmpdir(), 'concordat-silent-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function read(schema: Schema, name: string, text: string, dialect = {}) {
  writeFileSync(join(folder, name), text);
  const source = await openSource(join(folder, name), { schema, dialect: defineDialect(dialect) });
  const { dataset, notices } = await readSource(schema, source);
  return { dataset, rows: dataset.toObjects(), said: notices.join('\n') };
}

const schemaOf = (fields: object, more = {}) =>
  parseSchema({
    name: 'x',
    version: 1,
    absence: 'vote',
    key: ['id'],
    fields: { id: { type: 'string' }, ...fields },
    ...more,
  });
const PARTIES = schemaOf({
  land: { type: 'string', optional: true },
  rate: { type: 'decimal', scale: 10, optional: true },
});
const parties = (rows: string, dialect = {}) => read(PARTIES, 'a.csv', `id,land,rate\n${rows}`, dialect);
const STATEMENT = parseSchema(bankStatementSchema('statement'));

const mt940 = (entries: readonly string[], closing: string, currency = 'EUR'): string =>
  [
    `:20:S\n:25:1\n:28C:1/1\n:60F:C260504${currency}0,`,
    ...entries.map((entry) => `:61:2605050505C${entry}`),
    `:62F:C260505${currency}${closing}`,
  ].join('\n');

describe('numbered rows', () => {
  it.each(['statement', 'statement-by-amount', 'mt940'])(
    'removing an entry changes one key of %s',
    async (name) => {
      const schema = parseSchema(bankStatementSchema(name));
      const recordsOf = async (entries: [number, string][]) => {
        const total = entries.reduce((sum, [amount]) => sum + amount, 0);
        const text = mt940(
          entries.map(([amount, reference]) => `${amount},NTRF${reference}`),
          `${total},`,
        );
        // Another entry carries the balance and the summaries once the lowest is removed.
        const { rows } = await read(schema, 'a.sta', text);
        const isOfEntry = ([field]: [string, unknown]) =>
          !/^(day_opening_balance|quiet_|undated_)/.test(field);
        return rows.map((row) => Object.entries(row).filter(isOfEntry).join());
      };
      const anyEntry = fc.tuple(fc.integer({ min: 1, max: 4 }), fc.constantFrom('NONREF', 'BATCH7'));
      const property = fc.asyncProperty(
        fc.array(anyEntry, { minLength: 1 }),
        fc.nat(),
        async (entries, at) => {
          const all = await recordsOf(entries);
          const rest = await recordsOf(entries.toSpliced(at % entries.length, 1));
          expect(rest).toHaveLength(entries.length - 1);
          expect(all).toEqual(expect.arrayContaining(rest));
        },
      );
      await fc.assert(property, { seed: 1, numRuns: 30 });
    },
  );

  it('must be equal in required fields, and get a notice if optional ones differ', async () => {
    const numbered = (optional: boolean) =>
      schemaOf(
        { n: { type: 'integer' }, v: { type: 'string', optional } },
        { key: ['id', 'n'], occurrence: 'n' },
      );
    await expect(read(numbered(false), 'a.csv', 'id,v\n1,p\n1,q')).rejects.toThrow(
      /differ in "v".*add it to the key/,
    );
    expect((await read(numbered(true), 'a.csv', 'id,v\n1,p\n1,q')).said).toContain(
      'only optional fields differ',
    );
  });
});

describe('a dialect', () => {
  const camt = (time: string): string => `<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.054.001.02">
    <BkToCstmrDbtCdtNtfctn><Ntfctn><Acct><Id><IBAN>1</IBAN></Id></Acct>
    <Ntry><Amt Ccy="EUR">1</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts>BOOK</Sts>
    <BookgDt><DtTm>${time}</DtTm></BookgDt><ValDt><DtTm>${time}</DtTm></ValDt></Ntry>
    </Ntfctn></BkToCstmrDbtCdtNtfctn></Document>`;

  it.each([
    ['2026-01-14T23:00:00.000Z', 'Europe/Paris', '2026-01-15'],
    ['2026-07-14T22:00:00.1234567Z', 'Europe/Paris', '2026-07-15'],
    ['2026-01-15T02:00:00+01:00', 'America/Chicago', '2026-01-14'],
    ['2026-01-14T23:30:00', 'Asia/Tokyo', '2026-01-14'],
    ['2026-01-14T23:00:00Z', null, '2026-01-14'],
  ])('dates %s of camt in %s', async (time, zone, day) => {
    const { rows, said } = await read(STATEMENT, 'a.xml', camt(time), { zone });
    expect(rows).toMatchObject([{ booked: day, value_date: day }]);
    expect(said.includes('declare the "zone"')).toBe(zone === null);
  });

  it.each([
    ['a.xml', { delimiter: ';' }],
    ['a.sta', { splitBatches: true }],
    ['a.bai', { footerRows: 1 }],
    ['a.csv', { splitBatches: true }],
    ['a.csv', { ignoreUnits: true }],
    ['a.json', { quote: null }],
    ['a.parquet', { encoding: 'ibm850' }],
    ['a.xlsx', { escape: '\\' }],
  ])('is refused by the reader of %s, which would ignore %o', async (name, dialect) => {
    await expect(read(PARTIES, name, 'id', dialect)).rejects.toThrow(
      `"${Object.keys(dialect)}" does not apply`,
    );
  });
});

describe('a null word', () => {
  it.each([
    [['NA'], '1,"NA",NA\n2,NA,"NA"', ['NA', null]],
    [{ rate: ['NA'], '*': ['-'] }, '1,NA,NA\n2,-,-', ['NA', null]],
    [{ land: ['NA'] }, '1,"NA",\n2,NA,', [null, null]],
  ])('of %j erases only what it is declared for', async (nulls, text, lands) => {
    expect((await parties(text, { nulls })).rows).toMatchObject(lands.map((land) => ({ land, rate: null })));
  });

  it('that is kept for its quotes gets a notice', async () => {
    expect((await parties('"1","?",""', { nulls: ['?'] })).said).toMatch(
      /"land": "\?" in line 2 .*if it is quoted/,
    );
  });

  it('spares a JSON text, unless it is declared for the field', async () => {
    const rowsWith = async (nulls: object) =>
      (await read(PARTIES, 'a.json', '{"id":"1","land":"NA","rate":"NA"}', { nulls })).rows;
    expect(await rowsWith(['NA'])).toMatchObject([{ land: 'NA', rate: null }]);
    expect(await rowsWith({ land: ['NA'], '*': ['NA'] })).toMatchObject([{ land: null }]);
  });

  it('of an unknown field is refused', async () => {
    await expect(parties('', { nulls: { lnd: ['NA'] } })).rejects.toThrow('"lnd", which is not a field');
  });
});

it.each([
  ['1,"Oak,1\n2,Elm,2\n3,Pipe 5",3', {}, true],
  ['1,"Oak,1\r\n2,Pipe 5",2', {}, true],
  ['1,"Oak Lane 1\nElmton, Kent",1', {}, false],
])('stray quotes get a notice, and an address does not: %j', async (text, dialect, isSaid) => {
  expect((await parties(text, dialect)).said.includes('look like records, in line 2')).toBe(isSaid);
});

describe('a second header', () => {
  it.each(['id,land,rate', '\ufeff"id","land","rate"', 'ID,LAND,RATE', 'Id, Land, Rate '])(
    '%j is skipped',
    async (header) => {
      const { rows, said } = await parties(`1,a,1\n${header}\n2,b,2`);
      expect(rows).toHaveLength(2);
      expect(said).toContain('repeats the header is passed over, in line 3');
    },
  );

  it.each(['Nr,Staat\n"open\n--,--\n1,a\nNr,Staat\n2,b', 'Title\nID,Land\nkey,code\n1,a\nID,Land\n2,b'])(
    'is skipped if the dialect skips the first: %j',
    async (text) => {
      const dialect = { skipLines: 3, columns: ['id', 'land'], constants: { rate: '' } };
      const { rows } = await read(PARTIES, 'a.csv', text, dialect);
      expect(rows.map(({ id }) => id)).toEqual(['1', '2']);
    },
  );

  it('in another order is refused', async () => {
    await expect(parties('1,a,1\nland,id,rate\nb,2,2')).rejects.toThrow('another order');
  });
});

it.each([
  ['NO NO', 'string', true],
  ['true NO', 'string', true],
  ['Yes no', 'boolean', true],
  ['true FALSE', 'boolean', false],
  ['0E-10 1.50 1.2345678E7', 'decimal', true],
  ['1.23E+11 1.50', 'string', true],
])('inference takes %s for a %s, with a question: %s', async (cells, type, asks) => {
  const file = join(folder, 'b.csv');
  writeFileSync(file, ['id,v', ...cells.split(' ').map((cell, i) => `k${i},${cell}`), 'id,v'].join('\n'));
  const { fields, questions } = inferSchema('x', [await readSample('b', file, 10)]);
  expect([fields.v!.type, questions.some(({ about }) => about === 'fields.v')]).toEqual([type, asks]);
});

describe('a number as programs print it', () => {
  it.each([
    ['0E-10', 'refuse', '0.0000000000'],
    ['-2.500E-7', 'refuse', '-0.0000002500'],
    ['1.23456789E7', 'refuse', '12345678.9000000000'],
    ['1E+3', 'refuse', '1000.0000000000'],
    ['5e-05', 'round', '0.0000500000'],
    ['0.30000000000000004', 'round', '0.3000000000'],
  ])('%s is exact', async (text, floats, rate) => {
    expect(await parties(`1,a,${text}`, { floats })).toMatchObject({ rows: [{ rate }], said: '' });
  });

  it.each(['1.23E+11', '1.23457e+06', '1.5E-10', '7E2', '1E+999'])('%s is refused', async (text) => {
    await expect(parties(`1,a,${text}`, { floats: 'round' })).rejects.toThrow(':2: column "rate"');
  });

  it('is exact in JSON, which may also be empty', async () => {
    expect((await read(PARTIES, 'a.json', '{"id":"1","rate":25e-2}')).rows).toMatchObject([
      { rate: '0.2500000000' },
    ]);
    expect((await read(PARTIES, 'a.json', '[]')).rows).toEqual([]);
  });
});

describe('MT940', () => {
  it.each([
    ['12,50 NINTP//R', '12,50'],
    ['12,50  NCOMP//R', '12,50'],
    ['12,50\nNDIVP//R', '12,50'],
    ['0000012.50NMSCR', '0000012.50'],
    ['12.5 FRTIR', '12,50'],
  ])('reads the entry %j', async (entry, closing) => {
    const { rows } = await read(STATEMENT, 'a.sta', mt940([entry], closing));
    expect(rows).toMatchObject([{ amount: '12.500', reference: 'R' }]);
  });

  it('refuses a point that may separate thousands', async () => {
    const inCurrency = (currency: string) =>
      read(STATEMENT, 'a.sta', mt940(['1.500NMSCR'], '1.500', currency));
    await expect(inCurrency('EUR')).rejects.toThrow('may separate thousands');
    expect((await inCurrency('KWD')).rows).toMatchObject([{ amount: '1.500' }]);
  });
});

it.each([
  ['last.csv', 'id\n1\nx\n', true],
  ['last.jsonl', '{"id":"1"}\n{"id":"x"}\n', false],
])('a bad last row is called a footer only if its format can have one: %s', async (name, text, isAdvised) => {
  const schema = schemaOf({ id: { type: 'integer' } });
  writeFileSync(join(folder, name), text);
  const { badRows } = await readSource(schema, await openSource(join(folder, name)), { skipBadRows: true });
  expect(badRows.map(({ reason }) => reason.includes('footerRows'))).toEqual([isAdvised]);
});
