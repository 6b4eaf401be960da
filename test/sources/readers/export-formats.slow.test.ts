import { writeFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import fc from 'fast-check';
import { zipSync } from 'fflate';
import { afterAll, expect, test } from 'vitest';
import { defineSchema } from '../../../src/index.js';
import { defineDialect, openSource, readSource } from '../../../src/sources/index.js';
import { inferSchema } from '../../../src/sources/inference/infer.js';
import { readSample } from '../../../src/sources/inference/read-sample.js';
import { stemOf } from '../../../src/sources/locate.js';
import { Folder } from '../../cli/folder.js';

const folder = new Folder();
afterAll(() => folder.remove());
const schema = defineSchema({
  name: 'entries',
  version: 1,
  absence: 'vote',
  key: ['reference'],
  fields: { reference: { type: 'integer' }, amount: { type: 'decimal', scale: 2 } },
});

async function read(name: string, content: string | Uint8Array, dialect = {}) {
  writeFileSync(folder.at(name), content);
  const source = await openSource(folder.at(name), { dialect: defineDialect(dialect) });
  return (await readSource(schema, source)).dataset.toObjects().map(({ amount }) => amount);
}

const abs = (n: bigint) => (n < 0n ? -n : n);
const decimal = (n: bigint) =>
  `${n < 0n ? '-' : ''}${abs(n) / 100n}.${String(abs(n) % 100n).padStart(2, '0')}`;
const positions = { type: [1, 1], reference: [2, 6], amount: [7, 24] };
const RECORD = `600001${'12J'.padStart(18, '0')}`;
const fixed = (more = {}) => ({
  impliedDecimals: { amount: 2 },
  fixedWidth: { positions, signed: ['amount'], types: { column: 'type', read: ['6'], skip: ['1'] }, ...more },
});

function bai2(cents: bigint[]): string {
  const funds = ['', '0', 'V,250102,', 'S,1,2,3', 'D,2,0,5,1,6'];
  const entries = cents.map(
    (n, i) => `16,${n < 0n ? 495 : 195},${abs(n)},${funds[i % 5]}/\n88,${i},,a, b/c\n`,
  );
  const total = cents.reduce((sum, n) => sum + abs(n), 7n);
  const count = 2 * cents.length;
  const trailers = `49,${total},${count + 2}/\n98,${total},1,${count + 4}/\n99,${total},1,${count + 6}/\n`;
  return `01,A,B,250101,0000,1,,,2/\n02,B,A,1,250101,,USD,2/\n03,1,,010,7,,/\n${entries.join('')}${trailers}`;
}

async function expectRoundTrips(cents: bigint[]) {
  const amounts = cents.map(decimal);
  const objects = amounts.map((amount, i) => `{"reference":${i},"x":["}\\"é"],"amount":${amount}}`);
  const csv = Buffer.from(`reference,amount\n${amounts.map((amount, i) => `${i},${amount}\n`).join('')}`);
  const digits = cents.map((n, i) => `6${String(i).padStart(5, '0')}${String(abs(n)).padStart(18, '0')}`);
  const lines = digits.map((text, i) =>
    text.replace(/.$/, (last) => (cents[i]! < 0n ? '}JKLMNOPQR' : '{ABCDEFGHI')[Number(last)]!),
  );
  const zoned = digits.flatMap((text, i) =>
    [...text].map((digit, at) => Number(digit) + (at === 23 && cents[i]! < 0n ? 0xd0 : 0xf0)),
  );
  expect(await read('a.json', `[${objects.join()}]`)).toEqual(amounts);
  const wrapped = `\ufeff{"é":"]","items":[1],"data":{"items":[${objects.join()}],"next":[]}}`;
  expect(await read('a.json', wrapped, { array: 'data.items' })).toEqual(amounts);
  expect(await read('a.jsonl', objects.join('\n'))).toEqual(amounts);
  expect(await read('a.csv.gz', gzipSync(csv))).toEqual(amounts);
  expect(await read('a.csv.zip', zipSync({ 'a.csv': csv }))).toEqual(amounts);
  expect(await read('a.bai', bai2(cents))).toEqual(amounts);
  expect(await read('a.dat', ['1', ...lines].join('\r\n'), fixed())).toEqual(amounts);
  expect(await read('a.dat', Buffer.from(zoned), fixed({ ebcdic: '273', recordLength: 24 }))).toEqual(
    amounts,
  );
}

test('random amounts are read back exactly from every format', async () => {
  const cents = fc.bigInt(-(10n ** 17n), 10n ** 17n);
  await fc.assert(fc.asyncProperty(fc.array(cents, { minLength: 1 }), expectRoundTrips), {
    seed: 1,
    numRuns: 20,
  });
  await expectRoundTrips(fc.sample(cents, { seed: 1, numRuns: 6000 }));
});

test.each(['49,', '49,12,', '98,', '98,12,', '98,12,1,', '99,', '99,12,', '99,12,1,'])(
  'BAI2 checks the figure after %s',
  async (start) => {
    await expect(read('a.bai', bai2([5n]).replace(`\n${start}`, `\n${start}1`))).rejects.toThrow(
      /differs from/,
    );
  },
);

test.each([
  ['a.json', '[{"a":1}', /line 1: .*cut short/, {}],
  ['a.json', '{}\n{"a":1,"a":2}', /line 2: .*twice/, {}],
  ['a.json', '{}', /fixedWidth/, fixed()],
  ['a.dat', '1\n7\n', /record 2: .*unknown/, fixed()],
  ['a.dat', '60000112', /record 1: it is cut short/, fixed()],
  ['a.dat', '60000112\n', /cut short by the end of its line/, fixed()],
  ['a.dat', '6'.repeat(48), /goes on after byte 24/, fixed()],
  ['a.dat', `${RECORD}\n${RECORD}\n`, /record 1: .*line end within/, fixed({ recordLength: 50 })],
  ['a.dat', RECORD, /digit with a sign/, fixed({ signed: [] })],
  ['a.json', '{"data":{}}', /no array "data"/, { array: 'data' }],
  ['a.json', '{"data":[{"reference":1,"amount":1}', /cut short/, { array: 'data' }],
  ['a.json', '{"data":[],"next":', /not one complete object/, { array: 'data' }],
  ['a.json', '{"data":[]}\n{"data":[]}', /joined to another/, { array: 'data' }],
  ['a.json', '[{"a":1}]\n[{"a":2}]', /line 2: .*joined into one/, {}],
  ['a.json', '[{"a":1}]\n,', /line 2: byte 11 is unexpected/, {}],
  ['a.jsonl', '\ufeff{"a":1}\n\ufeff{"a":2}', /line 2: .*joined into one/, {}],
  ['a.json', '{"data":[],"data":[]}', /not one complete object/, { array: 'data' }],
  ['a.json', `{"data":[],"x":${'['.repeat(50_000)}`, /nested too deeply/, { array: 'data' }],
  ['a.json', '{\n"data":[\n{"reference":1,"amount":"x"}]}', /a.json:3: /, { array: 'data' }],
  ['a.csv', 'reference,amount', /"array" does not apply/, { array: 'data' }],
  ['a.json', '{"data":[]}', /wraps the records/, {}],
  ['a.json', '{"reference":1,"amount":1}{"reference":2,"amount":{}}', /is a JSON object/, {}],
  ['a.bai.gz', gzipSync(bai2([5n])), /unpack the file/, {}],
  ['a.csv.gz', gzipSync(Buffer.alloc(2 ** 21)), /unpacks to more/, {}],
])('a faulty %s is refused (%#)', async (name, content, message, dialect) => {
  await expect(read(name, content, dialect)).rejects.toThrow(message);
});

test('a record that is padded by characters does not lose a digit', async () => {
  const fixedWidth = { positions: { reference: [1, 1], name: [2, 4], amount: [5, 8], filler: [9, 10] } };
  await expect(read('a.dat', '1Léa  45  ', { fixedWidth })).rejects.toThrow('may be shifted');
  expect(await read('a.dat', '1Zé  45  ', { fixedWidth })).toEqual(['45.00']);
  await expect(read('a.dat', '1Léa  45\n', { fixedWidth })).rejects.toThrow('may be shifted');
});

test.each(['END', '1', 'TOTAL'.repeat(9)])(
  'the footer %s has its own layout, and costs no record',
  async (footer) => {
    expect(await read('a.dat', `${RECORD}\n${footer}\n`, { ...fixed(), footerRows: 1 })).toEqual(['-1.21']);
  },
);

test('the end-of-file mark of DOS is skipped', async () => {
  expect(await read('a.dat', `${RECORD}\r\n\u001a`, fixed())).toEqual(['-1.21']);
  expect(await read('a.bai', `${bai2([5n])}\u001a`)).toEqual(['0.05']);
});

test('inference proposes the members of a nested object, and not the object', async () => {
  writeFileSync(folder.at('west.jsonl'), '{"id":1,"sum":{"value":2}}\n{"id":2,"sum":null}');
  const { fields } = inferSchema('entries', [await readSample('west', folder.at('west.jsonl'), 10)]);
  expect(Object.keys(fields)).toEqual(['id', 'sum_value']);
});

test('inference follows the positions and implied decimals of a dialect', async () => {
  writeFileSync(folder.at('east.txt'), `6${'12J'.padStart(23, '0')}\n`);
  writeFileSync(folder.at('east.dialect.json'), JSON.stringify(fixed()));
  const { fields } = inferSchema('entries', [await readSample('east', folder.at('east.txt'), 10)]);
  expect(fields.amount).toMatchObject({ type: 'decimal', scale: 2 });
});

test('a packed table is named after its bank', () => {
  expect(stemOf('north.csv.gz')).toBe('north');
});
