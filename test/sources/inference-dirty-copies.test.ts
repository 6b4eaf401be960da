import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { inferSchema } from '../../src/sources/inference/infer.js';
import { readSample } from '../../src/sources/inference/read-sample.js';

const folder = mkdtempSync(join(tmpdir(), 'concordat-dirty-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Infers from the first five rows of tables whose lines are separated by spaces. */
async function infer(tables: readonly string[], dialect = {}) {
  const samples = tables.map((table, i) => {
    writeFileSync(join(folder, `b${i}.csv`), `${table.replaceAll(' ', '\n')}\n`);
    writeFileSync(join(folder, `b${i}.dialect.json`), JSON.stringify(dialect));
    return readSample(`b${i}`, join(folder, `b${i}.csv`), 5);
  });
  const proposed = inferSchema('table', await Promise.all(samples));
  return { ...proposed, asked: proposed.questions.map(({ question }) => question).join('\n') };
}

it('inference asks about a doubled backslash beyond the sample and the first chunk', async () => {
  const rows = Array.from({ length: 9000 }, (_, i) => `${i},Maple`).join(' ');
  const { asked } = await infer([`id,name ${rows} 9000,DOM\\\\user`]);
  expect(asked).toMatch(/look like escapes.*line 9002/);
});

describe('the inferred key', () => {
  const CLEAN = 'id,name 1,Ash 2,Elm 4,Oak';

  it.each([
    [`${CLEAN} 2,Ash`, 'b0 repeats the id of line 3 in line 5'],
    [`${CLEAN} 2,Elm`, 'b0 repeats the id of line 3 in line 5'],
    [`${CLEAN} ,Fir`, 'b0 has no id in line 5'],
    [`${CLEAN} N/A,Fir`, 'b0 has no id in line 5'],
  ])('is that of most copies beside %s, whose fault is named', async (dirty, fault) => {
    const { key, fields, asked } = await infer([dirty, CLEAN, CLEAN]);
    expect(key).toEqual(['id']);
    expect(fields.id).toEqual({ type: 'integer', leadingZeros: 'refuse', columns: ['id'] });
    expect(asked).toContain(fault);
  });

  it('is not that of most copies if one lacks its column, which a question names', async () => {
    const { key, asked } = await infer(['ref,name 7,Ash 8,Elm', CLEAN, CLEAN]);
    expect(key).toEqual(['name']);
    expect(asked).toContain('b0 has no readable column for id');
  });

  it('fits both of two copies, and the line that widened it is named', async () => {
    const { key, asked } = await infer([CLEAN, `${CLEAN} 2,Ash`]);
    expect(key).toEqual(['id', 'name']);
    expect(asked).toContain('suggest the key id, but b1 repeats the id of line 3 in line 5');
  });

  it('is not narrowed by copies with fewer than two rows', async () => {
    expect((await infer(['id,name', 'id,name 1,Ash', `${CLEAN} 2,Ash`])).key).toEqual(['id', 'name']);
  });

  it('is empty if most copies have none', async () => {
    const { key, asked } = await infer([CLEAN, `${CLEAN} 2,Elm`, `${CLEAN} 2,Elm`]);
    expect(key).toEqual([]);
    expect(asked).toContain('No key was found');
  });

  it.each([[['ref', 'id', 'id']], [['id', 'ref']]])(
    'joins a column that the banks call %j, and asks',
    async (names) => {
      const { key, fields, asked } = await infer(names.map((name) => CLEAN.replace('id', name)));
      expect(key).toEqual(['id']);
      expect(fields.id!.columns).toEqual(['id', 'ref']);
      expect(fields.ref).toBeUndefined();
      expect(asked).toContain('"ref" has mostly the same values');
      expect(asked).not.toContain('does not read');
    },
  );

  it('leaves renamed columns outside it apart', async () => {
    const { fields } = await infer([CLEAN, CLEAN.replace('name', 'tree')]);
    expect(Object.keys(fields)).toEqual(['id', 'name', 'tree']);
  });
});

it.each([
  ['AAAANO22,Ash BBBBLV22,Elm', true],
  ['Ash,Oslo Elm,Riga Oak,Oslo', true],
  ['Ash,1.5 Elm,2', true],
  ['BIC,line1 AAA,Ash BBB,Elm', false],
])('inference asks whether %s begins with data, until columns are declared: %s', async (table, asks) => {
  expect((await infer([table])).asked.includes('first row looks')).toBe(asks);
  expect((await infer([table], { columns: ['a', 'b'] })).asked).not.toContain('first row looks');
});

it.each([
  ['a,x,1 Total:,x,1', true],
  ['a,x,0.1 b,x,0.2 c,x,0.4 Razem,x,0.7', true],
  ['a,x,1 b,x,1 c,x,1 d,x,1 e,x,1 f,x,1 TOTAL,x,6', true],
  ['a,x,1 b,x,1 c,x,1 d,x,1 e,x,1 f,x,1 Razem,,6', true],
  ['a,x,1 b,x,2 c,TotalEnergies,3', false],
  ['a,total,5 b,total,5 c,total,5', false],
  ['a,x,5 b,x,5 c,,5', false],
])('inference asks whether %s ends with a total, until a footer is declared: %s', async (rows, asks) => {
  const tables = [`id,name,v ${rows}`];
  expect((await infer(tables)).asked.includes('like a total')).toBe(asks);
  expect((await infer(tables, { footerRows: 1 })).asked).not.toContain('like a total');
});

it.each([
  ['tariff', '4.1 4.10', 'string', true],
  ['tariff', '4.1 4.11 4.2 4.3 4.4 4.5 4.10', 'string', true],
  ['tariff', '4.2 4.10', 'decimal', true],
  ['tariff', '4.20 4.10', 'decimal', false],
  ['tariff', '4.0 4.1 4.25', 'decimal', false],
  ['balance', '4.1 4.10', 'decimal', false],
])('inference takes a %s of %s for a %s, and asks about codes: %s', async (name, cells, type, asks) => {
  const { fields, asked } = await infer([`${name} ${cells}`]);
  expect([fields[name]!.type, asked.includes('a code')]).toEqual([type, asks]);
});

describe('files of different publishers', () => {
  it.each([
    ['bank_name', 'Bank-Name', 2],
    ['fee_usd', 'Fee(USD)', 2],
    ['société', 'Societe', 2],
    ['fee($)', 'fee[$]', 2],
    ['fee($)', 'fee(€)', 3],
    ['Cert', 'CERT#', 2],
    ["owner's", 'owner’s', 2],
    ['fee', 'fee%', 3],
    ['T+1', 'T-1', 3],
    ['名前', '住所', 3],
    ['дебет_usd', 'кредит_usd', 3],
    [`${'long_'.repeat(12)}debit`, `${'long_'.repeat(12)}credit`, 3],
  ])('with the headers %s and %s have %i fields', async (one, other, count) => {
    const { fields } = await infer([`id,${one} 1,Ash 2,Elm`, `id,${other} 1,Ash 2,Elm`]);
    expect(Object.keys(fields)).toHaveLength(count);
  });

  it('keep two columns apart that one file has under like headers', async () => {
    expect(Object.keys((await infer(['id,a_b,a-b 1,x,y 2,x,y'])).fields)).toEqual(['id', 'a_b', 'a_b_2']);
  });

  it.each(['kind = head', 'kind != branch', 'size > 5', 'day >= 2026-01-02', 'open = true'])(
    'are sampled where %s',
    async (condition) => {
      const table =
        'code,kind,size,day,open 1,head,10,2026-01-02,Y 1,branch,2,2026-01-01,N 2,head,10,2026-01-02,Y';
      expect((await infer([table], { where: [condition] })).key).toEqual(['code']);
    },
  );

  it('raise a question if a condition needs the schema', async () => {
    expect((await infer(['id,name 1,Ash'], { where: ['kind = head'] })).asked).toContain(
      '"where" may exclude',
    );
  });

  it('keep their types below an underlined header', async () => {
    expect((await infer(['id,balance ---,--- 1,5.25'])).fields.balance).toMatchObject({ type: 'decimal' });
  });

  it.each([
    ['Created\ton\tMonday,,', true],
    ['W3,,', false],
  ])('that end in %j raise a question about a footer: %s', async (last, isAsked) => {
    const { asked } = await infer([`code,name,seats N1,North,4 S2,South,7 ${last}`]);
    expect(asked.includes('footerRows')).toBe(isAsked);
  });
});
